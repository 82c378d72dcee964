package processes

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/faulttest"
)

// versions is a cluster whose nodes can run another copy of their program, which ends with another
// byte.
type versions struct {
	*faulttest.ProcessCluster
	other string
}

func newVersions(t *testing.T, nodes int) versions {
	b, err := os.ReadFile(os.Args[0])
	faulttest.Check(t, err)
	other := filepath.Join(t.TempDir(), "other")
	faulttest.Check(t, os.WriteFile(other, append(b, 0), 0o755))
	return versions{faulttest.NewProcessCluster(t, nodes), other}
}

func (versions) NextVersion(string) string { return "next" }

func (v versions) Upgrade(_ context.Context, node, version string) error {
	if _, up := v.Host(node); up {
		return errors.New("it runs")
	}
	v.Run(node, map[string]string{"": "", "next": v.other}[version])
	return nil
}

func TestUpgradeGoesThereAndBack(t *testing.T) {
	c := newVersions(t, 3)
	f := faulttest.MakeFault(t, Upgrade, history.PlannedFault{Target: fault.All})
	told := make(chan history.Evidence, 3)
	f.(fault.Reporter).Report(func(_ string, _ time.Duration, e history.Evidence, _ error) { told <- e })
	own, _ := c.Host("n1")
	before := versionOf(own)
	first := faulttest.Inject(t, f, c)
	upgraded := slices.Clone(first.Nodes)
	for range 2 {
		e := <-told
		if !e.Proven {
			t.Errorf("a further node: %+v", e)
		}
		upgraded = append(upgraded, e.Nodes...)
	}
	if slices.Sort(upgraded); !first.Proven || !slices.Equal(upgraded, c.Nodes()) {
		t.Errorf("inject: %+v; upgraded %v", first, upgraded)
	}
	for _, node := range c.Nodes() {
		if h, up := c.Host(node); !up || versionOf(h) == before {
			t.Errorf("%s runs %s, as before", node, versionOf(h))
		}
	}
	if e := faulttest.Heal(t, f, c); !e.Proven || !slices.Equal(e.Nodes, c.Nodes()) || c.Board().Taken() != nil {
		t.Errorf("heal: %+v, board %v", e, c.Board().Taken())
	}
	for _, node := range c.Nodes() {
		if h, up := c.Host(node); !up || versionOf(h) != before {
			t.Errorf("after the heal %s runs %s, not its own version", node, versionOf(h))
		}
	}
}

func TestUpgradeStays(t *testing.T) {
	c := newVersions(t, 1)
	f := faulttest.MakeFault(t, Upgrade, history.PlannedFault{Target: fault.One, Args: map[string]string{"then": "stay"}})
	faulttest.Inject(t, f, c)
	h, _ := c.Host("n1")
	if e := faulttest.Heal(t, f, c); !e.Proven || !strings.Contains(e.Summary, "stays on n1") {
		t.Errorf("heal: %+v", e)
	}
	if after, up := c.Host("n1"); !up || after.PID != h.PID || !c.Board().Free("n1") {
		t.Errorf("process %d became %d", h.PID, after.PID)
	}
}

func TestUpgradeToTheSameProgramIsNotProven(t *testing.T) {
	c := newVersions(t, 1)
	f := faulttest.MakeFault(t, Upgrade, history.PlannedFault{Target: fault.One, Args: map[string]string{"to": "own"}})
	if e := faulttest.Inject(t, f, c); e.Proven {
		t.Errorf("inject: %+v", e)
	}
	faulttest.Heal(t, f, c)
}

func TestUpgradeNeedsAVersion(t *testing.T) {
	for version, mention := range map[string]string{"": "--upgrade", "./nowhere": "nowhere", "store:2": ""} {
		for _, s := range []fault.Setting{{Test: history.Test{Upgrade: version}}, {Planned: history.PlannedFault{Args: map[string]string{"to": version}}}} {
			if err := Upgrade.Fits(s); (err == nil) != (mention == "") || err != nil && !strings.Contains(err.Error(), mention) {
				t.Errorf("version %q: %v", version, err)
			}
		}
	}
}

func TestUpgradeFinishesWithTheNodesThatWereHeld(t *testing.T) {
	c := newVersions(t, 3)
	const other = 99
	faulttest.Check(t, c.Board().Claim("n2", other, "paused"))
	f := faulttest.MakeFault(t, Upgrade, history.PlannedFault{Target: "n1,n2,n3", Args: map[string]string{"then": "finish", "wait": "1h"}})
	faulttest.Inject(t, f, c)
	c.Board().Release("n2", other)
	if e := faulttest.Heal(t, f, c); !e.Proven || !slices.Equal(e.Nodes, c.Nodes()) || c.Board().Taken() != nil {
		t.Errorf("heal: %+v, board %v", e, c.Board().Taken())
	}
}

func TestTheVersionOfAScriptIsNotItsInterpreter(t *testing.T) {
	var all []version
	for _, name := range []string{"old", "new"} {
		script := filepath.Join(t.TempDir(), name)
		faulttest.Check(t, os.WriteFile(script, []byte("#!/bin/sh\necho "+name+"; read line\n"), 0o644))
		cmd := exec.CommandContext(t.Context(), "/bin/sh", script)
		in, _ := cmd.StdinPipe()
		out, _ := cmd.StdoutPipe()
		faulttest.Check(t, cmd.Start())
		_, _ = out.Read(make([]byte, 1))
		all = append(all, versionOf(fault.Host{PID: cmd.Process.Pid}))
		in.Close()
		_ = cmd.Wait()
	}
	if all[0] == all[1] || all[0].program == "" {
		t.Errorf("the versions are %s", all)
	}
}
