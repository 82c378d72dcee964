package failures

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"rift/cmd/internal/e2e"
	"rift/harness/history"
	"rift/harness/need"
	"rift/harness/sim/native"
	"rift/internal/history/logline"
)

// overflowProject returns a project with a failed run of testdata/overflow.c, and its output.
func overflowProject(t *testing.T, args string) (project, string) {
	t.Helper()
	need.Machine(t, native.Able(t.Context()))
	dir := e2e.Shared(t, "overflow "+args, func(dir string) {
		p := project{t: t, dir: dir}
		cc := exec.CommandContext(t.Context(), need.Program(t, "cc"), "-g", "-pthread", "-o", filepath.Join(dir, "kv"), e2e.Testdata("overflow.c"))
		if out, err := cc.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		p.write("kv.yaml", "program: ./kv\nrun: "+args+"\nport: 8080\nnodes: 1\nhttp: {read: GET /$KEY, write: {put: /$KEY, body: $VALUE}}\n")
		p.write("output", p.expect(e2e.ExitInvalid, "", strings.Fields("sim kv.yaml --time 1s --rate 40 --seed 1 --holds none")...))
	})
	return project{t: t, dir: dir, run: "store/latest"}, e2e.Read(t, filepath.Join(dir, "output"))
}

// gdb runs some commands in the debugger of a replay, and returns all output.
func (p project) gdb(flags string, commands ...string) string {
	p.t.Helper()
	need.Program(p.t, "gdb")
	args := append(strings.Fields("replay "+p.run+" --debug "+flags), "--", "-nx", "-batch")
	for _, c := range commands {
		args = append(args, "-ex", c)
	}
	return p.expect(e2e.ExitValid, "the replay was byte-identical to the run", args...)
}

func TestACrashHasAStackAndACore(t *testing.T) {
	need.Full(t)
	p, out := overflowProject(t, "[]")
	e2e.InOrder(t, out, `n1 got SIGSEGV in report \(overflow.c:18\), called from main \(overflow.c:41\)\.`)
	run, err := history.Load(filepath.Join(p.dir, p.run))
	if err != nil {
		t.Fatal(err)
	}
	if line, crash := logline.Read(run)[0].Lines[0], run.Stacks[0].Time; !line.Timed || (crash-line.At).Abs() > time.Millisecond {
		t.Errorf("the line before the crash at %s is %+v", crash, line)
	}
	printed := regexp.MustCompile(`(?m)^ +(gdb .*)$`).FindStringSubmatch(p.expect(e2e.ExitValid, "gdb", "replay", p.run, "--stop-at", "violation"))
	need.Program(t, "gdb")
	core, err := exec.CommandContext(t.Context(), "sh", "-c", printed[1]+" -nx -batch -ex backtrace").CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, core)
	}
	e2e.InOrder(t, string(core), `#0 .*report .*overflow.c:18`)
}

func TestAHangHasTheStacksOfAllThreads(t *testing.T) {
	p, _ := overflowProject(t, "[deadlock]")
	out := p.expect(e2e.ExitValid, "", "report", p.run)
	e2e.InOrder(t, out, `deadlocked`, `called from main \(overflow.c:40\)`, `called from tidy \(overflow.c:23\)`)
	p.expect(e2e.ExitValid, "gdb", "replay", p.run, "--stop-at", "violation")
}

func TestTheDebuggerGoesBackToAWrite(t *testing.T) {
	need.Full(t)
	p, _ := overflowProject(t, "[]")
	out := p.gdb("", "info threads", "print state.sum", "watch state.sum", "reverse-continue", "print request", "set var total = 7",
		"delete", "up", "break report", "continue", "print request", "continue", "continue")
	e2e.InOrder(t, out, `report \(\) at .*overflow.c:18`, `\n +2 +Thread`, `\(long \*\) 0x4`,
		`Old value = \(long \*\) 0x4`, `remember \(request=4\) at .*overflow.c:15`, `Cannot access memory`,
		`Breakpoint 2, report`, `SIGSEGV`, `No more reverse-execution history|end of recorded`)
}

func TestTheDebuggerStepsFromAnyTime(t *testing.T) {
	need.Full(t)
	p, _ := overflowProject(t, "[]")
	out := p.gdb("--stop-at 3ms", "watch state.sum", "continue", "delete", "finish", "next", "next", "next", "next", "next", "next", "step",
		"break tidy", "reverse-continue", "delete", "reverse-continue")
	e2e.InOrder(t, out, `New value = \(long \*\) 0x4`, `main \(`, `accept\(`, `close\(connection\)`, `remember \(request=5\)`, `Breakpoint 2, tidy`, `No more reverse-execution history|beginning of recorded`)
}
