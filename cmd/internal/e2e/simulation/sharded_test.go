package simulation

import (
	"regexp"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/need"
	"rift/harness/system"
)

// simulateSharded runs simulated tests of the sharded system.
func simulateSharded(t *testing.T, args ...string) (code int, out string) {
	t.Helper()
	return e2e.Output(t, append([]string{"sim", "--system", "sharded", "--store", t.TempDir()}, args...)...)
}

func TestShardsSurviveAPowerFailureDuringAMove(t *testing.T) {
	need.Full(t)
	code, out := simulateSharded(t, "--seed", "1", "--time", "8s", "--nemesis", "reshard:move,power:source/leader@freeze")
	hit := regexp.MustCompile(`[1-9]\d* other faults? began during a move`)
	if code != e2e.ExitValid || !hit.MatchString(strings.Join(strings.Fields(out), " ")) {
		t.Errorf("exit code %d:\n%s", code, out)
	}
}

func TestPlantedBugsOfShardsAreFound(t *testing.T) {
	need.Full(t)
	for _, b := range (system.Sharded{}).Bugs() {
		code, out := simulateSharded(t, "--bug", b.Name, "--nemesis", strings.Join(b.Nemesis, ","),
			"--seeds", "1..20", "--jobs", "1", "--time", "6s", "--rate", "70", "--set", "replicas=1")
		if code != e2e.ExitInvalid || !strings.Contains(out, b.Checker+" (") {
			t.Errorf("%s: exit code %d, want a violation from %s:\n%s", b.Name, code, b.Checker, out)
		}
	}
}
