package failures

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/history"
	"rift/harness/need"
	"rift/harness/sim/native"
	"rift/internal/history/difference"
)

const unluckySystem = `program: ./kv
run: [$DATA, $MISTAKE, $UNUSED]
port: 8080
nodes: 1
max-nodes: 1
durable: true
recovery: 5s
http: {read: GET /$KEY, write: {put: /$KEY, body: $VALUE}}
options:
  mistake: {default: none, vary: [none, unsynced]}
  unused: {default: "1", vary: 1..9}
`

// unluckyRun returns a project whose latest run is a violation of testdata/unlucky.c, with a plan
// and a few writes.
func unluckyRun(t *testing.T, mistake, plan string, writes int) project {
	t.Helper()
	need.Full(t)
	need.Machine(t, native.Able(t.Context()))
	p := project{t: t, dir: t.TempDir()}
	cc := exec.CommandContext(t.Context(), need.Program(t, "cc"), "-g", "-o", filepath.Join(p.dir, "kv"), "testdata/unlucky.c")
	if out, err := cc.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	var ops strings.Builder
	for i := range writes {
		fmt.Fprintf(&ops, `{"client":0,"at":"%dms","f":"write","key":"d%d","value":1}`+"\n", 10*i+10, i)
	}
	p.write("kv.yaml", unluckySystem)
	p.write("plan", plan)
	p.write("ops", ops.String())
	var out string
	for seed := 1; seed <= 30; seed++ {
		var code int
		args := fmt.Sprintf("sim kv.yaml -w durability -c 1 --plan plan --ops ops --time 100ms --holds none --set unused=2 --set mistake=%s --seed %d", mistake, seed)
		if code, out = p.rift(strings.Fields(args)...); code == e2e.ExitInvalid {
			return p
		} else if code != e2e.ExitValid && code != e2e.ExitUnknown {
			break
		}
	}
	t.Fatalf("no seed fails; the last:\n%s", out)
	return p
}

// compared returns the comparison of a project's latest run, and its report.
func (p project) compared() (*difference.Comparison, string) {
	p.t.Helper()
	dir := filepath.Join(p.dir, "store", "latest")
	c := difference.Load(dir)
	if c == nil {
		p.t.Fatal("the run has no comparison")
	}
	return c, e2e.Read(p.t, filepath.Join(dir, history.ReportFile))
}

func TestTheFunctionThatOnlyFailingSiblingsRunComesFirst(t *testing.T) {
	t.Parallel()
	const first = "put (unlucky.c:40)"
	p := unluckyRun(t, "branch", "", 2)
	out := p.expect(e2e.ExitInvalid, "took a branch in "+first, "replay", "store/latest", "--branches", "1")
	if c, report := p.compared(); c.Differences[0].Subject() != first || !strings.Contains(report, first) {
		t.Errorf("%s is not first, or not in the report:\n%s", first, out)
	}
}

func TestSiblingsThatRunTheSameCodeNameNoSuspect(t *testing.T) {
	t.Parallel()
	p := unluckyRun(t, "data", "", 2)
	out := p.expect(e2e.ExitInvalid, "", "replay", "store/latest", "--branches", "1")
	if c, report := p.compared(); len(c.Differences) > 0 || !strings.Contains(report, "No function, log line or file call separates them.") {
		t.Errorf("something separates the runs, or too few were compared:\n%s", out)
	}
}

func TestShrinkingNamesAnUnsyncedWriteAndTheOptionBehindIt(t *testing.T) {
	t.Parallel()
	const option, write = "It needs --set mistake=unsynced", "write log, not synced before the power failure, in append (unlucky.c:34)"
	p := unluckyRun(t, "unsynced", "at 0s after write:log nth 2 power all loss=all for 10ms\n", 2)
	out := p.expect(e2e.ExitInvalid, "1. "+option, "shrink", "store/latest", "--seeds", "1")
	c, report := p.compared()
	if len(c.Differences) == 0 || !strings.Contains(c.Differences[0].String(), write) || !strings.Contains(c.Summary(), "a kill in place of the power fault") {
		t.Errorf("the write is not first, or a kill did not pass:\n%s", out)
	}
	if len(c.Options) != 1 || !strings.Contains(report, option) {
		t.Errorf("the report has the options %q", c.Options)
	}
	p.expect(e2e.ExitValid, write, "report", "store/latest")
}
