//go:build linux

package resources

import (
	"context"
	"errors"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"rift/harness/history"
	"rift/harness/need"
	"rift/nemesis/cgroup"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/faulttest"
)

// limitFaults are faults that leave nodes less than they need.
func limitFaults(t *testing.T, target string) map[string]fault.Fault {
	return map[string]fault.Fault{
		"cpu":    faulttest.MakeFault(t, CPU, history.PlannedFault{Target: target, Args: map[string]string{"share": "0.02"}}),
		"memory": faulttest.MakeFault(t, Memory, history.PlannedFault{Target: target, Args: map[string]string{"headroom": "16"}}),
		"files":  faulttest.MakeFault(t, Files, history.PlannedFault{Target: target, Args: map[string]string{"spare": "1"}}),
	}
}

// limits are what a node may use.
type limits struct {
	cpu    cgroup.CPULimit
	memory int64
	files  unix.Rlimit
}

func limitsOf(t *testing.T, c *faulttest.ProcessCluster, node string) (l limits) {
	t.Helper()
	h, up := c.Host(node)
	var err error
	if l.cpu, err = c.Group(node).CPULimit(); err != nil {
		t.Fatal(err)
	}
	if l.memory, err = c.Group(node).MemoryLimit(); err != nil {
		t.Fatal(err)
	}
	if up {
		faulttest.Check(t, unix.Prlimit(h.PID, unix.RLIMIT_NOFILE, nil, &l.files))
	}
	return l
}

func TestLimitsAreFeltAndLifted(t *testing.T) {
	need.Full(t)
	c := faulttest.NewGroupCluster(t, 3)
	before := limitsOf(t, c, "n2")
	for name, f := range limitFaults(t, fault.Leader) {
		t.Run(name, func(t *testing.T) {
			e := faulttest.Inject(t, f, c)
			if !e.Proven || len(e.Nodes) != 1 || e.Nodes[0] != c.Leads || e.Applied <= 0 || c.Board().Taken() != nil {
				t.Errorf("inject: %+v, board %v", e, c.Board().Taken())
			}
			if limitsOf(t, c, "n2") == before {
				t.Error("no limit of the node was lowered")
			}
			if others := limitsOf(t, c, "n1"); others.cpu != before.cpu || others.memory != before.memory || others.files != before.files {
				t.Errorf("a node that was not hit has %+v", others)
			}
			faulttest.Check(t, c.Kill(t.Context(), "n2"))
			faulttest.Check(t, c.Start(t.Context(), "n2"))
			e, hit, err := f.(fault.Reapplier).Reapply(t.Context(), c, "n2")
			if err != nil || !hit || !e.Proven {
				t.Errorf("reapply: %+v, hit %t, error %v", e, hit, err)
			}
			if _, hit, err := f.(fault.Reapplier).Reapply(t.Context(), c, "n1"); err != nil || hit {
				t.Errorf("reapply on a node that was not hit: %t, error %v", hit, err)
			}
			if e := faulttest.Heal(t, f, c); !e.Proven {
				t.Errorf("heal: %+v", e)
			}
			if after := limitsOf(t, c, "n2"); after != before {
				t.Errorf("after the heal the node has %+v, before it had %+v", after, before)
			}
		})
	}
}

func TestLimitsThatWereThereBeforeComeBack(t *testing.T) {
	c := faulttest.NewGroupCluster(t, 1)
	faulttest.Check(t, c.Group("n1").SetCPULimit(cgroup.CPULimit{Quota: 80e6, Period: 100e6}))
	faulttest.Check(t, c.Group("n1").SetMemoryLimit(200*mebibyte))
	before := limitsOf(t, c, "n1")
	for name, f := range limitFaults(t, fault.All) {
		if e := faulttest.Inject(t, f, c); !e.Proven {
			t.Errorf("%s: inject: %+v", name, e)
		}
		if e := faulttest.Heal(t, f, c); !e.Proven || limitsOf(t, c, "n1") != before {
			t.Errorf("%s: heal: %+v, the node has %+v, before it had %+v", name, e, limitsOf(t, c, "n1"), before)
		}
	}
}

func TestLimitsOutliveTheirNode(t *testing.T) {
	for name, f := range limitFaults(t, fault.All) {
		t.Run(name, func(t *testing.T) {
			c := faulttest.NewGroupCluster(t, 1)
			before := limitsOf(t, c, "n1")
			faulttest.Inject(t, f, c)
			faulttest.Check(t, c.Kill(t.Context(), "n1"))
			noStart := errors.New("no start today")
			if _, err := f.Heal(t.Context(), faulttest.Unstartable{ProcessCluster: c, Err: noStart}); !errors.Is(err, noStart) || c.Board().Taken() != nil {
				t.Errorf("heal: %v, board %v", err, c.Board().Taken())
			}
			if e := faulttest.Heal(t, f, c); !e.Proven || e.Measures["n1_started_ms"] <= 0 {
				t.Errorf("heal: %+v, want the node started again", e)
			}
			if after := limitsOf(t, c, "n1"); after != before {
				t.Errorf("after the heal the node has %+v, before it had %+v", after, before)
			}
		})
	}
}

func TestLimitsGoWithTheirGroup(t *testing.T) {
	for _, name := range []string{"cpu", "memory"} {
		c := faulttest.NewGroupCluster(t, 1)
		f := limitFaults(t, fault.All)[name]
		faulttest.Inject(t, f, c)
		if _, err := c.Group("n1").Clear(t.Context()); err != nil {
			t.Fatal(err)
		}
		faulttest.Check(t, c.Kill(t.Context(), "n1"))
		faulttest.Check(t, c.Group("n1").Remove(t.Context()))
		c.Groups = "" // the node is started without
		if e := faulttest.Heal(t, f, c); !e.Proven {
			t.Errorf("%s: heal: %+v", name, e)
		}
		c.Groups = "/nemesis-test-gone"
	}
}

func TestLimitsRefuseBadPlans(t *testing.T) {
	for _, test := range []struct {
		kind      fault.Kind
		arg, want string
		values    []string
	}{
		{CPU, "share", "a number from 0.02 to 0.5", []string{"", "0.01", "0.6", "NaN", "half"}},
		{Memory, "headroom", "a number from 1 to 256", []string{"", "0", "257", "8MiB"}},
		{Files, "spare", "an integer from 0 to 64", []string{"", "-1", "65", "1.5"}},
	} {
		for _, value := range test.values {
			p := history.PlannedFault{Kind: test.kind.Name, Target: fault.All, Args: map[string]string{test.arg: value}}
			_, err := test.kind.New(p)
			if want := "invalid " + test.kind.Name + " argument " + test.arg + ` "` + value + `": must be ` + test.want; err == nil || err.Error() != want {
				t.Errorf("%v, want %s", err, want)
			}
		}
	}
}

func TestAProbeEndsWithItsContext(t *testing.T) {
	c := faulttest.NewGroupCluster(t, 1)
	ctx, cancel := context.WithCancel(t.Context())
	looks := 0
	status, err := groupProbe{c.Group("n1"), []cgroup.Controller{cgroup.CPU}, 0}.run(ctx, func() bool {
		if looks++; looks == 3 {
			cancel()
		}
		return false
	})
	if status != -1 || err != nil {
		t.Errorf("status %d, error %v", status, err)
	}
	gone, err := cgroup.Open("/nemesis-test-nowhere")
	faulttest.Check(t, err)
	if _, err := (groupProbe{gone, []cgroup.Controller{cgroup.CPU}, 1}).run(t.Context(), func() bool { return false }); err == nil {
		t.Error("a probe ran in a group that does not exist")
	}
}

func TestLimitsOfGroupsNeedOne(t *testing.T) {
	c := faulttest.NewProcessCluster(t, 1)
	for _, k := range []fault.Kind{CPU, Memory} {
		if err := k.Able(c); err == nil || !strings.Contains(err.Error(), "n1 has no cgroup of its own") {
			t.Errorf("%s: %v", k.Name, err)
		}
	}
}
