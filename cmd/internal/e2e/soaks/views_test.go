package soaks

import (
	"os"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/need"
)

func TestARunIsValidOnlyIfItsViewsAndLogsHaveWhatTheFileDeclares(t *testing.T) {
	need.Full(t)
	t.Parallel()
	file := standbyStore(t, true)
	original, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		text, says string
		exit       int
	}{
		{string(original) + "invariants: true\n", "The invariants of the nodes' protocol held", e2e.ExitValid},
		{strings.Replace(string(original), ".term", ".epoch", 1), "The nodes' views had no usable term. Compare the paths", e2e.ExitUnknown},
		{string(original) + `invariants: {leader: 'won (?P<term>\d+)'}`, "matches invariants.leader. Compare the pattern", e2e.ExitUnknown},
	} {
		if err := os.WriteFile(file, []byte(c.text), 0o644); err != nil {
			t.Fatal(err)
		}
		e2e.Expect(t, c.exit, c.says, "sim", file, "-w", "durability", "--set", "mode=waits", "--nemesis", "none", "--holds", "none",
			"--time", "2s", "--rate", "60", "--seed", "1", "--store", t.TempDir())
	}
}
