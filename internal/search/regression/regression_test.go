package regression

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rift/harness/history"
)

func TestRead(t *testing.T) {
	for text, mention := range map[string]string{
		`{"test":{"system":"node","workload":"set"}}`: "",
		`{"test":{"system":"node"}}`:                  `invalid test (system "node", workload ""): must name both`,
		`{"test":`:                                    "unexpected end of JSON input",
	} {
		path := filepath.Join(t.TempDir(), "case.json")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		c, err := Read(path)
		if mention == "" && (err != nil || c.Test.Workload != "set") {
			t.Errorf("%s: %+v, %v", text, c, err)
		}
		if mention != "" && (err == nil || !strings.Contains(err.Error(), mention) || !strings.Contains(err.Error(), path)) {
			t.Errorf("%s: %v, want %q", text, err, mention)
		}
	}
}

func TestDefaultName(t *testing.T) {
	for want, test := range map[string]history.Test{
		"set-7":                  {Workload: "set", Seed: 7},
		"lost-ack-7":             {Workload: "set", Seed: 7, Bugs: []string{"lost-ack"}},
		"lost-ack-forget-vote-7": {Workload: "set", Seed: 7, Bugs: []string{"lost-ack", "forget-vote"}},
	} {
		if got := (AdoptOptions{}).forTest(test).Name; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestACaseIsReplacedOnlyByForce(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "old.json"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name    string
		force   bool
		refused string
	}{
		{"new", false, ""},
		{"old", true, ""},
		{"old", false, "already exists"},
		{"a/b", true, "must be a name without slashes"},
		{"..", true, "must be a name without slashes"},
	} {
		path, err := AdoptOptions{Name: c.name, Into: dir, Force: c.force}.path()
		if c.refused == "" && (err != nil || path != filepath.Join(dir, c.name+".json")) {
			t.Errorf("%s: %s, %v", c.name, path, err)
		}
		if c.refused != "" && (err == nil || !strings.Contains(err.Error(), c.refused)) {
			t.Errorf("%s: %v, want %q", c.name, err, c.refused)
		}
	}
}
