//go:build linux

package harness

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
	"rift/harness/internal/hosttest"
	"rift/harness/internal/sparetime"
	"rift/internal/base/sched"
)

// onceSystem has nodes that say their names, and of which n1 does not start a second time.
type onceSystem struct {
	echoSystem
	program string
}

func (s onceSystem) Launch(n Node, _ []Node, _ history.Test) (Launch, error) {
	l := Launch{Program: s.program, Args: []string{n.Name}}
	if n.Name == "n1" {
		l.Args = append(l.Args, filepath.Join(n.Data, "started"))
	}
	return l, nil
}

func (onceSystem) Survives(history.Test) (within time.Duration, kinds []string) {
	return sparetime.Interval, []string{"kill"}
}

func (onceSystem) Form(ctx context.Context, all []Node) error {
	for _, n := range all {
		for {
			_, err := nameOf(ctx, n)
			if err == nil {
				break
			}
			if !sched.Sleep(ctx, 10*time.Millisecond) {
				return err
			}
		}
	}
	return nil
}

func (onceSystem) View(ctx context.Context, n Node) (history.View, error) {
	_, err := nameOf(ctx, n)
	return history.View{State: "follower"}, err
}

func (onceSystem) Open(_ context.Context, n Node, _ history.Test) (Client, error) {
	return clientFunc(func(ctx context.Context, _ history.Op) (json.RawMessage, error) {
		name, err := nameOf(ctx, n)
		if err != nil {
			return nil, errors.Join(err, ErrDidNotHappen)
		}
		return json.Marshal(name)
	}), nil
}

// nameOf is what a node answers.
func nameOf(ctx context.Context, n Node) (string, error) {
	c, err := (&net.Dialer{}).DialContext(ctx, "tcp4", hosttest.Addr(n).String())
	if err != nil {
		return "", err
	}
	defer c.Close()
	said, err := io.ReadAll(c)
	return strings.TrimSpace(string(said)), err
}

// TestANodeThatDoesNotStartAgain: the run ends, names the node, quotes it, and reads from the
// others.
func TestANodeThatDoesNotStartAgain(t *testing.T) {
	t.Parallel()
	hosts, o := newHosts(t, "local")
	const length = time.Second
	read := gen.Op{F: "read", Key: "name"}
	err := Run(t.Context(), Spec{
		Test:   history.Test{Nodes: 3, Concurrency: 3, Time: history.Duration(length), OpTimeout: history.Duration(time.Second)},
		Plan:   history.Plan{Faults: []history.PlannedFault{{ID: 1, Kind: "kill", Target: "n1", At: history.Duration(length / 4), For: history.Duration(length / 4)}}},
		Main:   gen.Func(func(int) gen.Op { return read }),
		Final:  func([]string) gen.Generator { return gen.EachNode(gen.UntilOK(3, read)) },
		System: onceSystem{program: hosttest.Echo(t)}, Hosts: hosts, Tag: o.Tag, Dir: o.Dir, Log: o.Log,
	})
	if err != nil {
		t.Fatal(err)
	}
	run, err := history.Load(o.Dir)
	if err != nil {
		t.Fatal(err)
	}
	checkNoRestart(t, run)
	quiesce := run.Phases[slices.IndexFunc(run.Phases, func(p history.Phase) bool { return p.Name == history.QuiescePhase })]
	if missing := quiesce.Recovery.Missing; !strings.Contains(missing, "n1 has exited: the disk is not mine") {
		t.Errorf("what kept the cluster from serving is %q; want the last line of n1", missing)
	}
	final := run.Phases[slices.IndexFunc(run.Phases, func(p history.Phase) bool { return p.Name == history.FinalPhase })]
	answered := make(map[string]bool)
	for _, op := range run.History {
		if op.Type == history.OK && op.Time >= final.Start {
			answered[op.Node] = true
		}
	}
	if !answered["n2"] || !answered["n3"] || answered["n1"] || final.Note != "" {
		t.Errorf("the final phase read from %v, and notes %q; want n2 and n3", answered, final.Note)
	}
}

// checkNoRestart judges a run after which n1 is down.
func checkNoRestart(t *testing.T, run *history.Run) {
	t.Helper()
	r := checker.Recovery{
		Phases: run.Phases, Evidence: run.Evidence, Within: time.Duration(run.Test.Recovery), Survives: run.Test.Survives, Logs: run.Logs,
	}.Check(t.Context(), nil)
	if len(r.Anomalies) != 1 || r.Anomalies[0].Node != "n1" || !slices.Contains(r.Anomalies[0].Steps, "n1: the disk is not mine") {
		t.Errorf("the recovery is %+v; want n1 with what it wrote", r)
	}
	// A busy machine excuses the node. So does any OOM kill, which tests of memory faults cause.
	excused := strings.Contains(r.Summary, "the machine was busy") || strings.Contains(r.Summary, "ran low on memory")
	if (r.Verdict == checker.Invalid) == excused {
		t.Errorf("the verdict is %s: %s", r.Verdict, r.Summary)
	}
}
