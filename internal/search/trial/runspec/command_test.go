package runspec

import (
	"strings"
	"testing"

	"rift/harness/history"
)

func TestTheCommandThatRepeatsARunIsQuoted(t *testing.T) {
	got := Command(history.Test{
		Workload: "set", System: "node", Name: "my test", Options: map[string]string{"a": "it's"}, Nemesis: []string{"kill:leader+one"}, Cluster: "local", Seed: 7,
	}, "", "p")
	for _, want := range []string{"--name 'my test'", `--set 'a=it'\''s'`, "--nemesis kill:leader+one", "--seed 7"} {
		if !strings.Contains(got, want) {
			t.Errorf("%s lacks %s", got, want)
		}
	}
}
