package nodes

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/history"
	"rift/harness/need"
	"rift/harness/sim/native"
)

// takeEffect runs a plan, and checks that its one fault of each kind took effect.
func takeEffect(t *testing.T, plan []string, args ...string) {
	t.Helper()
	code, out, errOut := e2e.Rift(t, append([]string{
		"run", "--cluster", "local", "--rate", "60", "--seed", "1", "--store", t.TempDir(), "--plan", onePlan(t, strings.Join(plan, "\n")),
	}, args...)...)
	for _, line := range plan {
		kind := strings.Fields(line)[2]
		if code == e2e.ExitInvalid || !regexp.MustCompile(fmt.Sprintf(`(?m)^  %s +1 +1$`, kind)).MatchString(out) {
			t.Fatalf("%s: exit %d\n%s\n%s", kind, code, out, errOut)
		}
	}
}

func TestTheAdminOperationsOfEtcd(t *testing.T) {
	need.Full(t)
	takeEffect(t, []string{
		"at 1s snapshot one for 200ms", "at 1500ms defragment all for 200ms", "at 2s compact leader for 200ms",
		"at 2500ms compact-future one for 200ms", "at 3s transfer any for 1s", "at 6s membership replace for 4s",
	}, "--system", "etcd", "--bin", unpacked(t, "etcd", "etcd"), "--nodes", "3", "--time", "20s")
}

func TestTheAdminOperationsOfRedis(t *testing.T) {
	need.Full(t)
	takeEffect(t, []string{"at 1s snapshot one for 200ms", "at 2s rewrite one for 200ms"},
		"--system", "redis", "--bin", unpacked(t, "redis", "redis-server"), "--time", "3s")
}

func TestAMemberOfEtcdIsExpelledWhileItRuns(t *testing.T) {
	need.Full(t)
	need.Machine(t, native.Able(t.Context()))
	store := t.TempDir()
	code, out, errOut := e2e.Rift(t, "sim", "etcd", "--bin", unpacked(t, "etcd", "etcd"), "--nodes", "3", "--set", "requests=varied", "-w", "values",
		"--plan", onePlan(t, "at 6s membership expel for 3s"), "--time", "12s", "--rate", "20", "--seed", "1", "--store", store)
	unaware := slices.ContainsFunc(history.LoadRecords(filepath.Join(store, "latest")).Evidence, func(e history.Evidence) bool {
		return e.Step == history.StepInject && e.Proven && e.Measures["voters_after"] == 2
	})
	if code != e2e.ExitValid || !unaware {
		t.Errorf("exit %d\n%s\n%s", code, out, errOut)
	}
}
