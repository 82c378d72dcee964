package simulation

import (
	"fmt"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/need"
)

// Without the trace, only the views show that the nodes forget their terms. Which seeds do that
// changes with each build of the node, so the test looks for them.
func TestViewsShowForgottenTerms(t *testing.T) {
	need.Full(t)
	const wanted, lastSeed = 4, 100
	found := 0
	for seed := 1; found < wanted && seed <= lastSeed; seed++ {
		args := strings.Fields(fmt.Sprint("sim --set trace=no --workload set --nemesis kill,partition --time 15s --rate 30 --seed ", seed))
		args = append(args, "--store", t.TempDir())
		code, out, _ := e2e.Rift(t, append(args, "--bug", "forget-vote")...)
		if code == e2e.ExitInvalid && strings.Contains(out, "reported that it was the leader in term") {
			t.Logf("seed %d shows it", seed)
			found++
			e2e.Expect(t, e2e.ExitValid, "invariants", args...)
		}
	}
	if found < wanted {
		t.Errorf("only %d of %d seeds show a forgotten term, want %d", found, lastSeed, wanted)
	}
}
