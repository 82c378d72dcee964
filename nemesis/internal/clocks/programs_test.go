package clocks

import (
	"fmt"
	"os"
	"sort"
	"strconv"
	"testing"
	"time"

	"rift/harness/history"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/faulttest"
	"rift/nemesis/internal/proc"
	"rift/nemesis/procevents"
	"rift/nemesis/vdso"
)

// reportQueue has the steps that a fault has reported.
type reportQueue chan history.Evidence

func collectReports(f fault.Fault) reportQueue {
	all := make(reportQueue, 1000)
	f.(fault.Reporter).Report(func(step string, took time.Duration, e history.Evidence, err error) {
		e.Step, e.Took = step, took
		if err != nil {
			e.Error = err.Error()
		}
		all <- e
	})
	return all
}

// next waits for the next report.
func (q reportQueue) next(t testing.TB) history.Evidence {
	t.Helper()
	select {
	case e := <-q:
		return e
	case <-time.After(30 * time.Second):
		t.Fatal("the fault has reported nothing")
		return history.Evidence{}
	}
}

// unavailable replaces procevents.Listen, as if the kernel did not report execs.
func unavailable() (*procevents.Listener, error) { return nil, procevents.ErrUnavailable }

// The fault finds by itself a program that has replaced the node's, and a child. It skews them, and
// Heal sets their clocks right.
func TestClockSkewsNewPrograms(t *testing.T) {
	needClocks(t)
	for _, source := range []struct {
		name   string
		listen func() (*procevents.Listener, error)
	}{{"reported", procevents.Listen}, {"scanned", unavailable}} {
		t.Run(source.name, func(t *testing.T) {
			c := faulttest.NewProgramCluster(t, 1, "clock")
			f := clockFault(t, fault.All, "skew=bump", "offset=1h").(*clock)
			f.listen = source.listen
			reports := collectReports(f)
			if e := faulttest.Inject(t, f, c); !e.Proven {
				t.Fatalf("inject: %+v", e)
			}
			checkOffset(t, c, time.Hour)
			if answer := c.Ask("n1", "exec"); answer != "ready" {
				t.Fatalf("the program could not replace itself: %s", answer)
			}
			checkReapplied(t, reports)
			checkOffset(t, c, time.Hour)

			child, err := strconv.Atoi(c.Ask("n1", "child"))
			if err != nil {
				t.Fatal(err)
			}
			checkReapplied(t, reports)
			if off := viewOf(t, child).Wall.Offset; off != time.Hour {
				t.Errorf("the clock of a child is off by %v", off)
			}
			if healed := faulttest.Heal(t, f, c); !healed.Proven {
				t.Errorf("heal: %+v", healed)
			}
			checkOffset(t, c, 0)
			if off := viewOf(t, child).Wall.Offset; off != 0 {
				t.Errorf("the clock of a healed child is off by %v", off)
			}
		})
	}
}

// checkOffset asks the program for the time, and fails unless its wall clock has the given offset.
func checkOffset(t *testing.T, c *faulttest.ProcessCluster, offset time.Duration) {
	t.Helper()
	before := time.Now()
	answer, err := strconv.ParseInt(c.Ask("n1", "now"), 10, 64)
	after := time.Now()
	if err != nil {
		t.Fatal(err)
	}
	if now := time.Unix(0, answer).Add(-offset); now.Before(before) || now.After(after) {
		t.Errorf("the program's time is %v, want %v to %v", time.Unix(0, answer), before.Add(offset), after.Add(offset))
	}
}

func viewOf(t *testing.T, pid int) vdso.View {
	t.Helper()
	w, err := vdso.NewWatch(pid)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	v, err := w.Look()
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func checkReapplied(t testing.TB, reports reportQueue) {
	t.Helper()
	if e := reports.next(t); e.Step != history.StepReapply || !e.Proven || e.Error != "" || e.Applied <= 0 || e.Measures["n1_exec_to_skewed_ms"] <= 0 {
		t.Errorf("a new program: %+v", e)
	}
}

// A restarted node is skewed as soon as its exec is reported. Reapply then does not change its
// clocks, and the restart is reported only once.
func TestRestartIsReportedOnce(t *testing.T) {
	needClocks(t)
	c := faulttest.NewProgramCluster(t, 1, "clock")
	f := clockFault(t, fault.All, "skew=drift", "rate=0.5", "clock=both").(*clock)
	reports := collectReports(f)
	faulttest.Inject(t, f, c)
	if err := c.Kill(t.Context(), "n1"); err != nil {
		t.Fatal(err)
	}
	if err := c.Start(t.Context(), "n1"); err != nil {
		t.Fatal(err)
	}
	h, _ := c.Host("n1")
	// The children of a test share its control group and namespaces, so the fault cannot find their
	// node by itself.
	now, err := vdso.Now()
	if err != nil {
		t.Fatal(err)
	}
	f.skewers[nil].Value().skewProgram(t.Context(), "n1", procevents.Exec{PID: h.PID, At: now})
	before := viewOf(t, h.PID)
	e, reapplied, err := f.Reapply(t.Context(), c, "n1")
	if err != nil || !reapplied || !e.Proven || e.Measures["n1_exec_to_skewed_ms"] <= 0 {
		t.Errorf("reapply: %+v, %t, %v", e, reapplied, err)
	}
	after := viewOf(t, h.PID)
	for _, clock := range [][2]vdso.Course{{before.Wall, after.Wall}, {before.Monotonic, after.Monotonic}} {
		// both clocks have the rate 0.5
		if moved := clock[1].Offset - clock[0].Offset + (after.At-before.At)/2; moved.Abs() > time.Microsecond {
			t.Errorf("skewing the process twice has moved a clock by %v", moved)
		}
	}
	faulttest.Heal(t, f, c)
	select {
	case e := <-reports:
		t.Errorf("the restart was reported twice: %+v", e)
	default:
	}
}

func TestNodeOfProcess(t *testing.T) {
	c := faulttest.NewProcessCluster(t, 2)
	var o owners
	for _, node := range c.Nodes() {
		h, _ := c.Host(node)
		o.add(h)
		pids, err := proc.Family(h.PID)
		if err != nil {
			t.Fatal(err)
		}
		for _, pid := range pids {
			if got := o.nodeOf(pid); got != node {
				t.Errorf("the node of process %d is %q, want %q", pid, got, node)
			}
		}
	}
	for _, pid := range []int{os.Getpid(), os.Getppid(), 1, 1 << 22} {
		if got := o.nodeOf(pid); got != "" {
			t.Errorf("the node of process %d is %s, want none", pid, got)
		}
	}
}

// BenchmarkReapply measures the time from an exec until the clocks of the new program are skewed.
func BenchmarkReapply(b *testing.B) {
	c := faulttest.NewProgramCluster(b, 1, "clock")
	f, err := Kind.New(history.PlannedFault{Kind: "clock", Target: fault.All, Args: map[string]string{"skew": bump, "offset": "1h"}})
	if err != nil {
		b.Fatal(err)
	}
	reports := collectReports(f)
	if _, err := f.Inject(b.Context(), c, faulttest.Random()); err != nil {
		b.Fatal(err)
	}
	var delays []float64
	for b.Loop() {
		c.Ask("n1", "exec")
		delays = append(delays, reports.next(b).Measures["n1_exec_to_skewed_ms"])
	}
	if _, err := f.Heal(b.Context(), c); err != nil {
		b.Fatal(err)
	}
	sort.Float64s(delays)
	for _, percent := range []int{50, 99} {
		b.ReportMetric(delays[len(delays)*percent/100], fmt.Sprintf("p%d-ms", percent))
	}
}

// BenchmarkClock measures the time until a skew is in force and the time until it is healed,
// without the time for proving them.
func BenchmarkClock(b *testing.B) {
	c := faulttest.NewProgramCluster(b, 3, "clock")
	var apply, heal time.Duration
	for b.Loop() {
		f, err := Kind.New(history.PlannedFault{Kind: "clock", Target: fault.All, Args: map[string]string{"skew": bump, "offset": "1h"}})
		if err != nil {
			b.Fatal(err)
		}
		injected, err := f.Inject(b.Context(), c, faulttest.Random())
		if err != nil {
			b.Fatal(err)
		}
		healed, err := f.Heal(b.Context(), c)
		if err != nil {
			b.Fatal(err)
		}
		apply, heal = apply+injected.Applied, heal+healed.Applied
	}
	b.ReportMetric(apply.Seconds()*1e3/float64(b.N), "apply-ms")
	b.ReportMetric(heal.Seconds()*1e3/float64(b.N), "heal-ms")
}

// Until its exec, the child of a vfork has the memory of its parent, with skewed clocks.
func TestScanFindsAChildThatItSawBeforeTheExec(t *testing.T) {
	needClocks(t)
	c := faulttest.NewProgramCluster(t, 2, "clock")
	parent, _ := c.Host("n1")
	child, _ := c.Host("n2")
	if _, err := attach(parent.PID, func(p *vdso.Process) (fault.Proof, error) {
		return fault.Proof{}, p.Set(vdso.Skew{Wall: vdso.Clock{Offset: time.Hour}})
	}); err != nil {
		t.Fatal(err)
	}
	s := newScanner()
	defer s.close()
	if s.isUnchanged(parent.PID) {
		t.Fatal("the parent counts as unchanged")
	}
	s.watched[child.PID] = s.watched[parent.PID]
	if !s.isUnchanged(child.PID) {
		t.Error("the child counts as skewed")
	}
}

func TestAgentSkewsNewProgramsAndHealsWithoutHarness(t *testing.T) {
	needClocks(t)
	c := faulttest.NewProgramCluster(t, 1, "clock")
	agent := faulttest.ThroughAgent(t, c)
	f := clockFault(t, fault.All, "skew=bump", "offset=1h")
	reports := collectReports(f)
	faulttest.Inject(t, f, agent)
	checkOffset(t, c, time.Hour)
	c.Ask("n1", "exec")
	checkReapplied(t, reports)
	checkOffset(t, c, time.Hour)
	agent.Abandon()
	checkOffset(t, c, 0)
}
