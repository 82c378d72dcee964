package systemfile

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

func TestADesignMustFitTheNodes(t *testing.T) {
	const plain, roles = "program: /bin/true\n", "roles:\n  store: {nodes: 2, program: /bin/true}\n  arbiter: {nodes: 1, program: /bin/true, port: 1}\n"
	for text, want := range map[string]string{
		plain:                            "{false [] }",
		plain + "failover: false":        "{true [] }",
		plain + "witnesses: n3":          "{false [n3] }",
		plain + "majority-serves: false": "{false [] other}",
		plain + "majority-serves: true\nrecovery: 5s":                  "{false [] majority}",
		roles + "witnesses: [arbiter]":                                 "{false [arbiter] } store",
		roles + "witnesses: [n2]\nclients: store":                      "{false [n2] } store",
		plain + "majority-serves: true":                                "recovery: missing",
		plain + "witnesses: [n4]":                                      `witnesses: invalid value "n4"`,
		roles + "witnesses: [arbitre]":                                 `did you mean "arbiter"`,
		plain + "witnesses: [n1, n2, n3]":                              "must leave at least one node",
		roles + "witnesses: [store]\nclients: store":                   "must leave at least one node",
		plain + "failover: false\nmajority-serves: true\nrecovery: 5s": "conflicts with failover: false",
	} {
		path := filepath.Join(t.TempDir(), "kv.yaml")
		writeFile(t, path, "redis: {}\n"+text+"\n")
		f, err := Read(path)
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(f.Design, " ", f.Clients)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}
