package e2e

import (
	"strings"
	"testing"

	"rift/harness"
	"rift/harness/need"
)

// NeedCluster marks a test that needs real nodes. Such tests mostly wait, so they run in parallel.
func NeedCluster(t *testing.T) {
	t.Helper()
	need.Asked(t, !testing.Short(), "-short leaves out what needs real nodes")
	need.Root(t, "a cluster of real nodes")
	engine, err := harness.DockerEngine(t.Context())
	need.Machine(t, err)
	engine.Close()
	t.Parallel()
}

// CheckKept requires a run without violations in which every kind of fault took effect. It
// tolerates too few successful operations, which can happen on a busy machine. The evidence checker
// reports that first only if nothing else is missing.
func CheckKept(t *testing.T, code int, out, errOut string) {
	t.Helper()
	if code != ExitValid && (code != ExitUnknown || !strings.Contains(out, "The run is inconclusive: only ")) {
		t.Fatalf("exit %d\n%s\n%s", code, out, errOut)
	}
}
