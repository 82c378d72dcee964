//go:build linux

package harness

import (
	"context"
	"errors"
	"os"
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
)

// stuckSystem has nodes that do not form a cluster a second time until one of them is promoted.
type stuckSystem struct {
	onceSystem
	positions map[string]string // scripts, by node
	writable  bool
	promoted  string // the name of that node, as its script has written it
	recovery  time.Duration
	forms     int
}

func (s *stuckSystem) Launch(n Node, _ []Node, _ history.Test) (Launch, error) {
	return Launch{Program: s.program, Args: []string{n.Name}}, nil
}

func (s *stuckSystem) Form(ctx context.Context, all []Node) error {
	s.forms++
	s.promoted = ""
	for _, n := range all {
		name, _ := os.ReadFile(filepath.Join(n.Data, "promoted")) // only that node has the file
		s.promoted += string(name)
	}
	if s.promoted == "" && s.forms > 1 {
		return errors.New("no majority")
	}
	return s.onceSystem.Form(ctx, all)
}

func (s *stuckSystem) Survives(history.Test) (time.Duration, []string) { return s.recovery, nil }
func (s *stuckSystem) OperatorAfter() time.Duration                    { return 100 * time.Millisecond }
func (s *stuckSystem) Writable(context.Context, []Node) bool           { return s.writable }

func (s *stuckSystem) OperatorScripts(n Node, _ []Node, _ history.Test) (position, promote string, err error) {
	return s.positions[n.Name], "echo " + n.Name + " >" + filepath.Join(n.Data, "promoted"), nil
}

func TestTheOperatorPromotesTheMostAdvancedNode(t *testing.T) {
	t.Parallel()
	const brokenThenStuck = "[ ! -e ASKED ] || exec sleep 1000; : >ASKED; echo broken" // the second attempt runs out of time
	for name, tc := range map[string]struct {
		n3             string
		writable       bool
		promoted, want string
	}{
		"all positions":   {"echo -1", false, "n2\n", "restarted the cluster from n2 (n1 at 9, n2 at 10, n3 at -1)"},
		"no position":     {brokenThenStuck, false, "", `invalid position "broken" of n3`},
		"a writable node": {"echo -1", true, "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			hosts, o := newHosts(t, "local")
			n3 := strings.ReplaceAll(tc.n3, "ASKED", filepath.Join(o.Dir, "asked"))
			s := &stuckSystem{
				onceSystem: onceSystem{program: hosttest.Echo(t)}, writable: tc.writable,
				positions: map[string]string{"n1": "echo 9", "n2": "echo reading; echo 10", "n3": n3}, recovery: time.Second,
			}
			const length = history.Duration(400 * time.Millisecond)
			// The main phase ends with its one read, and without a fault no operator is called.
			afterFault := func(int) gen.Op {
				for len(history.LoadRecords(o.Dir).Evidence) == 0 && t.Context().Err() == nil {
					time.Sleep(10 * time.Millisecond)
				}
				return gen.Op{F: "read", Key: "name"}
			}
			test := history.Test{Nodes: 3, Concurrency: 1, Time: history.Duration(time.Minute), OpTimeout: length}
			ctx := t.Context()
			if tc.promoted == "" { // it never recovers, so a busy machine need not prolong the wait
				ctx, s.recovery = sparetime.Virtual(ctx), formTime/2
			}
			if err := Run(ctx, Spec{
				Test:   test,
				Plan:   history.Plan{Faults: []history.PlannedFault{{ID: 1, Kind: "kill", Target: "n1", For: length / 4}}},
				Main:   gen.Limit(1, gen.Func(afterFault)),
				System: s, Hosts: hosts, Tag: o.Tag, Dir: o.Dir, Log: o.Log,
			}); err != nil {
				t.Fatal(err)
			}
			run, err := history.Load(o.Dir)
			if err != nil {
				t.Fatal(err)
			}
			if s.promoted != tc.promoted {
				t.Errorf("promoted %q, want %q", s.promoted, tc.promoted)
			}
			steppedIn := slices.ContainsFunc(run.Phases, func(p history.Phase) bool { return p.Name == history.OperatorPhase })
			r := checker.Recovery{Phases: run.Phases}.Check(t.Context(), nil)
			if steppedIn == tc.writable || !strings.Contains(r.Summary, tc.want) || (r.Verdict == checker.Valid) != (tc.promoted != "") {
				t.Errorf("the operator stepped in: %t; the recovery is %s: %s", steppedIn, r.Verdict, r.Summary)
			}
		})
	}
}
