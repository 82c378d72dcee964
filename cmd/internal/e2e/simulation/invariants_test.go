package simulation

import (
	"fmt"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/need"
)

// Without the trace, only the views show that the nodes forget their terms. No client notices.
func TestViewsShowForgottenTerms(t *testing.T) {
	need.Full(t)
	for _, seed := range []int{11, 14, 18, 20} {
		args := strings.Fields(fmt.Sprint("sim --set trace=no --workload set --nemesis kill,partition --time 15s --rate 30 --seed ", seed))
		args = append(args, "--store", t.TempDir())
		e2e.Expect(t, e2e.ExitValid, "invariants", args...)
		e2e.Expect(t, e2e.ExitInvalid, "reported that it was the leader in term", append(args, "--bug", "forget-vote")...)
	}
}
