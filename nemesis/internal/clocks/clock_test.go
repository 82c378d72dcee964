package clocks

import (
	"context"
	"math"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
	"rift/harness/need"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/faulttest"
	"rift/nemesis/internal/proc"
	"rift/nemesis/vdso"
)

// needClocks skips a test that skews clocks where that is not possible.
func needClocks(t *testing.T) {
	t.Helper()
	need.Root(t, "skewing the clocks of other processes")
	need.Machine(t, vdso.Able())
}

// readNode reads the clocks of a node's first process, independently of the fault.
func readNode(t *testing.T, c fault.Cluster, node string) vdso.Reading {
	t.Helper()
	h, up := c.Host(node)
	if !up {
		t.Fatalf("%s is down", node)
	}
	p, err := vdso.Attach(h.PID)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	r, err := p.Read()
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func clockFault(t *testing.T, target string, args ...string) fault.Fault {
	t.Helper()
	p := history.PlannedFault{Target: target, Args: make(map[string]string)}
	for _, a := range args {
		name, value, _ := strings.Cut(a, "=")
		p.Args[name] = value
	}
	return faulttest.MakeFault(t, Kind, p)
}

func TestClockSkewsOnlyItsTargets(t *testing.T) {
	needClocks(t)
	for _, target := range []struct {
		name  string
		nodes int
	}{{fault.Leader, 1}, {fault.Minority, 1}, {fault.Majority, 2}, {fault.All, 3}} {
		t.Run(target.name, func(t *testing.T) {
			c := faulttest.NewProcessCluster(t, 3)
			f := clockFault(t, target.name, "skew=bump", "offset=-1h0m0s")
			e := faulttest.Inject(t, f, c)
			if !e.Proven || len(e.Nodes) != target.nodes {
				t.Fatalf("inject: %+v, want %d nodes proven", e, target.nodes)
			}
			for _, node := range c.Nodes() {
				off := readNode(t, c, node).Wall.Abs()
				if skewed := slices.Contains(e.Nodes, node); skewed != (off > 19*time.Minute) || !skewed && off > time.Second {
					t.Errorf("%s, skewed %t, is off by %v", node, skewed, off)
				}
				if ms, measured := e.Measures[node+"_wall_ms"]; measured && math.Abs(ms) < 19*60e3 {
					t.Errorf("the evidence says that %s is off by %v ms", node, ms)
				}
			}
			if healed := faulttest.Heal(t, f, c); !healed.Proven || !slices.Equal(healed.Nodes, e.Nodes) {
				t.Errorf("heal: %+v", healed)
			}
			for _, node := range c.Nodes() {
				if r := readNode(t, c, node); r.Wall.Abs() > r.Error+offsetTolerance {
					t.Errorf("healed, %s is off by %v", node, r.Wall)
				}
			}
		})
	}
}

func TestClockProvesEachSkew(t *testing.T) {
	needClocks(t)
	c := faulttest.NewProcessCluster(t, 1)
	for _, s := range []struct {
		args string
		saw  string
	}{
		{"skew=bump offset=20ms", `^skewed n1; n1: its wall clock is off by \+[\d.]+ms \(± .*\)$`},
		{"skew=drift rate=1.5", `its wall clock runs at rate 1\.[3-6]\d+ \(± .*\) and is off by \+\S+$`},
		{"skew=drift rate=0.5", `its wall clock runs at rate 0\.[4-6]\d+ \(± .*\) and is off by -\S+$`},
		{"skew=strobe amplitude=1s half-period=10ms", `its wall clock was off by \+1s in \d+ readings, and by -1s in \d+$`},
		{"skew=slow rate=0.5", `its monotonic clock runs at rate 0\.[4-6]\d+ \(± .*\) and is off by -\S+$`},
	} {
		t.Run(s.args, func(t *testing.T) {
			f := clockFault(t, fault.All, strings.Fields(s.args)...)
			if e := faulttest.Inject(t, f, c); !e.Proven || !regexp.MustCompile(s.saw).MatchString(e.Summary) {
				t.Errorf("inject: %+v", e)
			}
			if healed := faulttest.Heal(t, f, c); !healed.Proven {
				t.Errorf("heal: %+v", healed)
			}
		})
	}
}

// All processes of a node are skewed, not only the first.
func TestClockSkewsChildren(t *testing.T) {
	needClocks(t)
	c := faulttest.NewProcessCluster(t, 1)
	f := clockFault(t, fault.All, "skew=bump", "offset=1h")
	faulttest.Inject(t, f, c)
	h, _ := c.Host("n1")
	pids, err := proc.Family(h.PID)
	if err != nil || len(pids) != 2 {
		t.Fatalf("family: %v, %v", pids, err)
	}
	for _, pid := range pids {
		if skewed, err := vdso.Skewed(pid); !skewed || err != nil {
			t.Errorf("process %d: skewed %t, %v", pid, skewed, err)
		}
	}
	faulttest.Heal(t, f, c)
}

func TestClockIsReapplied(t *testing.T) {
	needClocks(t)
	c := faulttest.NewProcessCluster(t, 2)
	f := clockFault(t, fault.Leader, "skew=drift", "rate=0.5")
	if e := faulttest.Inject(t, f, c); !e.Proven {
		t.Fatalf("inject: %+v", e)
	}
	if err := c.Kill(t.Context(), c.Leads); err != nil {
		t.Fatal(err)
	}
	if err := c.Start(t.Context(), c.Leads); err != nil {
		t.Fatal(err)
	}
	if r := readNode(t, c, c.Leads); r.Wall.Abs() > r.Error+offsetTolerance {
		t.Fatalf("after a restart the clock is off by %v", r.Wall)
	}
	e, reapplied, err := f.(fault.Reapplier).Reapply(t.Context(), c, c.Leads)
	if err != nil || !reapplied || !e.Proven {
		t.Errorf("reapply: %+v, %t, %v", e, reapplied, err)
	}
	// Measuring the first process took at least readInterval, in which its clock drifted. The
	// second process continues from there.
	if r := readNode(t, c, c.Leads); r.Wall > -readInterval/2 {
		t.Errorf("the drift started again from 0 after the restart: %v", r.Wall)
	}
	if _, reapplied, err := f.(fault.Reapplier).Reapply(t.Context(), c, "n1"); reapplied || err != nil {
		t.Errorf("reapply on a node that was not skewed: %t, %v", reapplied, err)
	}
	if healed := faulttest.Heal(t, f, c); !healed.Proven {
		t.Errorf("heal: %+v", healed)
	}
}

func TestClockWhenNodesAreDown(t *testing.T) {
	needClocks(t)
	c := faulttest.NewProcessCluster(t, 1)
	f := clockFault(t, fault.All, "skew=bump", "offset=1h")
	if e := faulttest.Heal(t, f, c); !e.Skipped {
		t.Errorf("heal before inject: %+v", e)
	}
	faulttest.Inject(t, f, c)
	if err := c.Kill(t.Context(), "n1"); err != nil {
		t.Fatal(err)
	}
	if e := faulttest.Heal(t, f, c); !e.Proven {
		t.Errorf("heal of a node that is down: %+v", e)
	}
	if e := faulttest.Inject(t, clockFault(t, fault.All, "skew=bump", "offset=1h"), c); !e.Skipped {
		t.Errorf("inject while every node is down: %+v", e)
	}
}

// A process whose clocks are right must not prove any skew.
func TestRightClockProvesNoSkew(t *testing.T) {
	needClocks(t)
	c := faulttest.NewProcessCluster(t, 1)
	h, _ := c.Host("n1")
	p, err := vdso.Attach(h.PID)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	for _, s := range []skew{
		{how: bump, offset: time.Second},
		{how: drift, rate: 1.1},
		{how: strobe, offset: time.Second, half: 10 * time.Millisecond},
		{how: slow, rate: 0.9},
		{how: drift, rate: 0.9, clock: bothClocks},
		{how: scheduled, points: []point{{offset: time.Hour}, {at: time.Second, kind: ramp}}},
	} {
		course, err := s.course()
		if err != nil {
			t.Fatal(err)
		}
		began, err := vdso.Now()
		if err != nil {
			t.Fatal(err)
		}
		if proof, err := course[0].prove(ctx, p, began); err != nil || proof.Proven {
			t.Errorf("%s of a right clock: %+v, %v", s.how, proof, err)
		}
	}
}

func TestClockRefusesBadArguments(t *testing.T) {
	for _, c := range []struct{ args, want string }{
		{"", `invalid clock argument skew "": must be one of bump, drift, schedule, slow, strobe`},
		{"skew=melt", `invalid clock argument skew "melt"`},
		{"skew=bump", `invalid clock argument offset "": must be a duration`},
		{"skew=bump offset=1s rate=2", `invalid clock bump argument "rate": must be offset`},
		{"skew=bump offset=1ms", `invalid clock argument offset "1ms": must be a duration of at least 2ms in either direction`},
		{"skew=bump offset=900000h", "invalid Wall.Offset 900000h0m0s"},
		{"skew=drift rate=x", `invalid clock argument rate "x"`},
		{"skew=drift rate=1.001", `invalid clock argument rate "1.001": must be a number that differs from 1 by at least 0.01`},
		{"skew=drift rate=1000", "invalid Wall.Rate 1000"},
		{"skew=slow rate=2", "invalid Monotonic.Rate 2: must be at most 1"},
		{"skew=strobe amplitude=1s", `invalid clock argument half-period "": must be a duration`},
		{"skew=strobe amplitude=-1s half-period=1s", "invalid Wall.Strobe.Amplitude -1s"},
		{"skew=drift rate=2 clock=both", "invalid Monotonic.Rate 2: must be at most 1"},
		{"skew=drift rate=2 clock=sun", `invalid clock argument clock "sun": must be one of wall, monotonic, both`},
		{"skew=bump offset=1s clock=both", `invalid clock bump argument "clock"`},
		{"skew=schedule", `invalid clock argument schedule "": has 0 points, but must have 1 to 100`},
		{"skew=schedule schedule=0s:+1s clock=monotonic", "a monotonic clock cannot jump or be set"},
		{"skew=schedule schedule=0s:x2 clock=both", "invalid Monotonic.Rate 2: must be at most 1"},
		{"skew=bump colour=red", `invalid clock argument "colour"`},
	} {
		p := history.PlannedFault{Kind: "clock", Target: fault.One, Args: make(map[string]string)}
		for _, a := range strings.Fields(c.args) {
			name, value, _ := strings.Cut(a, "=")
			p.Args[name] = value
		}
		if _, err := Kind.New(p); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: %v, want %q", c.args, err, c.want)
		}
	}
}

// Every drawn skew, and every share of it, is valid and stays the same when it is formatted and
// parsed again.
func TestDrawnSkewsAreValid(t *testing.T) {
	r := faulttest.Random()
	drawn := make(map[string]int)
	hours := 0
	for range 3000 {
		p := Kind.Draw(r, fault.NodeTargets)
		if _, err := Kind.New(p); err != nil {
			t.Fatalf("drew %+v: %v", p, err)
		}
		s, err := parseSkew(p.Args)
		if err != nil {
			t.Fatal(err)
		}
		drawn[s.how]++
		if s.offset.Abs() >= time.Hour {
			hours++
		}
		for _, factor := range drawShares(5, r) {
			share := s.share(factor)
			if again, err := parseSkew(share.args()); err != nil || !reflect.DeepEqual(again, share) {
				t.Fatalf("the share %+v of %+v is %+v, %v", share, s, again, err)
			}
		}
	}
	for how := range argsOf {
		if drawn[how] < 400 {
			t.Errorf("%s was drawn %d times of 3000", how, drawn[how])
		}
	}
	if hours < 50 {
		t.Errorf("%d of 3000 skews are of hours, at least 50 expected", hours)
	}
}

// No two shares are nearly the same, for any number of nodes, and none is nearly 0.
func TestSharesDiffer(t *testing.T) {
	r := faulttest.Random()
	for n := range 10 {
		for range 100 {
			list := drawShares(n, r)
			if n > 0 && list[0] != 1 {
				t.Fatalf("the first of %d nodes gets %v of the skew", n, list[0])
			}
			for i, a := range list {
				if math.Abs(a) < 1.0/3-0.01 || math.Abs(a) > 1.04 {
					t.Fatalf("of %d nodes one gets %v", n, a)
				}
				for _, b := range list[:i] {
					// A strobe has no opposite direction, so the absolute values must differ.
					if difference := math.Abs(math.Abs(a) - math.Abs(b)); difference < 1.0/3/float64(n) {
						t.Fatalf("of %d nodes two get %v and %v", n, a, b)
					}
				}
			}
		}
	}
}

// After each kind of skew, the clocks of all nodes differ from each other. The differences must
// exceed the time that it takes to read a clock, which is tens of milliseconds on a busy machine.
func TestClocksOfNodesDiffer(t *testing.T) {
	needClocks(t)
	for _, args := range []string{
		"skew=bump offset=5s", "skew=drift rate=1.5", "skew=strobe amplitude=5s half-period=1h", "skew=slow rate=0.5", "skew=drift rate=0.7 clock=both",
	} {
		t.Run(args, func(t *testing.T) {
			c := faulttest.NewProcessCluster(t, 3)
			f := clockFault(t, fault.All, strings.Fields(args)...)
			e := faulttest.Inject(t, f, c)
			if !e.Proven || e.Measures["nearest_ms"] <= 0 || e.Measures["apart_ms"] < e.Measures["nearest_ms"] || e.Applied <= 0 {
				t.Errorf("inject: %+v", e)
			}
			if healed := faulttest.Heal(t, f, c); !healed.Proven || healed.Applied <= 0 {
				t.Errorf("heal: %+v", healed)
			}
		})
	}
}
