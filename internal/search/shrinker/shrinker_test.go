package shrinker

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"rift/checker"
	"rift/harness/history"
	"rift/harness/shrink"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runner"
	"rift/internal/search/trial/runspec"
)

var lost = finding.Symptom{Violation: history.Violation{Checker: "set", Anomaly: "lost"}}

// report is that of a run which has lost an element, or has not.
func report(isLost bool) checker.Report {
	r := checker.Result{Checker: "set", Verdict: checker.Valid}
	if isLost {
		r.Verdict, r.Anomalies = checker.Invalid, []checker.Anomaly{{Kind: "lost"}}
	}
	return checker.NewReport([]checker.Result{r}, nil)
}

// newShrinker shrinks a run of five nodes and ten clients.
func newShrinker(t *testing.T, out io.Writer) *Shrinker {
	t.Helper()
	spec, err := runspec.New(runspec.Options{
		System: "node", Workload: "set", Nodes: 5, Concurrency: "2n", Time: 10 * time.Second, OpTimeout: time.Second, Seed: 1, Nemesis: []string{"kill"},
	})
	if err != nil {
		t.Fatal(err)
	}
	run := &history.Run{Dir: "dir", Test: spec.Test, Plan: spec.Plan()}
	pool := trial.NewPool(runner.Runner{Out: out, Progress: io.Discard, Log: slog.Default()}, trial.Limits{})
	t.Cleanup(pool.Close)
	return &Shrinker{
		Options: Options{Pool: pool, Budget: time.Hour, Trials: 3},
		run:     run, spec: spec, symptom: lost, found: shrink.Found{Fails: true},
	}
}

func only(c shrink.Case) startsFunc {
	return func(*history.Run) ([]shrink.Case, error) { return []shrink.Case{c}, nil }
}

// TestSearch has a violation that needs three nodes and nothing else.
func TestSearch(t *testing.T) {
	var out bytes.Buffer
	s := newShrinker(t, &out)
	planned, ran, err := s.starts(s.run)
	if err != nil || len(planned.Faults) == 0 || len(ran.Faults) > 0 {
		t.Fatalf("%d faults were planned, and %d ran: %v", len(planned.Faults), len(ran.Faults), err)
	}
	result, err := s.search(t.Context(), shrink.Search{Seeds: 1}, func(_ context.Context, c trial.Trial) (trial.Outcome, error) {
		return trial.Outcome{Run: &history.Run{}, Report: report(c.Test.Nodes >= 3)}, nil
	}, only(planned))
	if err != nil {
		t.Fatal(err)
	}
	if c := result.Case; c.Nodes != 3 || c.Clients != 1 || len(c.Faults) != 0 || !result.Minimal {
		t.Errorf("the smallest is %+v, minimal %t", c, result.Minimal)
	}
	for line := range strings.Lines(out.String()) {
		if utf8.RuneCountInString(line) > 81 {
			t.Errorf("longer than 80 columns: %s", line)
		}
	}
	if !strings.HasPrefix(out.String(), "shrinking dir, looking for set (lost)\n") || !strings.Contains(out.String(), "a smaller cluster\n") {
		t.Errorf("it printed:\n%s", out.String())
	}
}

// TestTheSmallestSoFarIsKept ends a search, as Ctrl-C does, when the cluster has become smaller.
func TestTheSmallestSoFarIsKept(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	s := newShrinker(t, io.Discard)
	planned, _, err := s.starts(s.run)
	if err != nil {
		t.Fatal(err)
	}
	var showed []shrink.Case
	s.showed = func(c shrink.Case, _ trial.Outcome) { showed = append(showed, c) }
	result, err := s.search(ctx, shrink.Search{Seeds: 1}, func(ctx context.Context, c trial.Trial) (trial.Outcome, error) {
		if c.Test.Nodes == 3 {
			stop()
		}
		return trial.Outcome{Run: &history.Run{}, Report: report(c.Test.Nodes >= 3)}, nil
	}, only(planned))
	if err != nil || result.Minimal || result.Nodes != 3 || !reflect.DeepEqual(result.Case, showed[len(showed)-1]) {
		t.Errorf("%v: the result is %+v, and the last that showed the violation %+v", err, result, showed)
	}
	if _, err = s.search(ctx, shrink.Search{Seeds: 1}, nil, only(planned)); err == nil || !strings.Contains(err.Error(), "interrupted before") {
		t.Errorf("interrupted at once: %v", err)
	}
}

func TestSearchOfWhatDoesNotShowAgain(t *testing.T) {
	s := newShrinker(t, io.Discard)
	planned, _, err := s.starts(s.run)
	if err != nil {
		t.Fatal(err)
	}
	_, err = s.search(t.Context(), shrink.Search{Seeds: 1}, func(context.Context, trial.Trial) (trial.Outcome, error) {
		return trial.Outcome{Run: &history.Run{}, Report: report(false)}, nil
	}, only(planned))
	if !errors.Is(err, shrink.ErrNotReproduced) || !strings.Contains(err.Error(), "cannot shrink dir") {
		t.Errorf("got %v", err)
	}
}

// A failure may need the exact timing of its run, which a list of its operations does not have.
func TestANativeRunCanBeShrunkFromItself(t *testing.T) {
	for _, faults := range []int{1, 3} {
		s := newShrinker(t, io.Discard)
		s.run.Test.Engine, s.run.Test.Plan = history.Native, "at 1s kill one for 1s"
		s.run.Plan.Faults = slices.Repeat(s.run.Plan.Faults[:1], faults)
		s.run.Phases = []history.Phase{{Name: history.MainPhase, End: time.Second}}
		starts, err := s.simulatedStarts(s.run)
		if err != nil {
			t.Fatal(err)
		}
		if last := starts[len(starts)-1]; last.Ops != nil || last.Time != 10*time.Second || len(last.Faults) != faults {
			t.Errorf("%d faults: the last start is %+v", faults, last)
		}
	}
}

func TestNewWantsAViolation(t *testing.T) {
	s := newShrinker(t, io.Discard)
	if _, err := New(t.Context(), s.run, s.spec, s.Options); err == nil || !strings.Contains(err.Error(), "nothing to shrink") {
		t.Errorf("got %v", err)
	}
}

// TestEvidence wants the anomaly that ended first, and of its operations only those of the main
// phase.
func TestEvidence(t *testing.T) {
	s := time.Second
	op := func(at time.Duration, value string) history.Op {
		return history.Op{Time: at, Type: history.Invoke, F: "add", Key: "k", Value: []byte(value)}
	}
	run := &history.Run{
		History: history.History{op(2*s, "1"), op(3*s, "2"), op(5*s, "3"), op(12*s, "4")},
		Phases:  []history.Phase{{Name: history.MainPhase, Start: s, End: 10 * s}},
	}
	r := checker.Report{Results: []checker.Result{{Checker: "set", Verdict: checker.Invalid, Anomalies: []checker.Anomaly{
		{Kind: "lost", Key: "late", Ops: []int{2}}, {Kind: "lost", Key: "k", Ops: []int{0, 1, 3}}, {Kind: "other", Ops: []int{0}},
	}}}}
	got := evidence(run, r, lost)
	if !got.Fails || got.Key != "k" || got.Witness != 2*s || len(got.Named) != 2 || time.Duration(got.Named[0].At) != s {
		t.Errorf("got %+v", got)
	}
	if none := evidence(run, checker.Report{}, lost); !none.Fails || none.Witness != 0 || none.Named != nil {
		t.Errorf("of an empty report: %+v", none)
	}
}

func TestDescribe(t *testing.T) {
	for want, c := range map[string]shrink.Case{
		"0 faults, the workload's operations, 10 clients, 5 nodes, 1s": {Clients: 10, Nodes: 5, Time: time.Second},
		"1 fault, 1 operation, 1 client, 3 nodes, 92ms": {
			Faults: make([]history.PlannedFault, 1), Ops: make([]history.TimedOp, 1), Clients: 1, Nodes: 3, Time: 91_700 * time.Microsecond,
		},
	} {
		if got := describe(c); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestANodeThatStaysDownBrokeAfterItsLastSuccess(t *testing.T) {
	run := &history.Run{
		Phases: []history.Phase{{Name: history.MainPhase, Start: time.Second, End: time.Minute}},
		History: history.History{
			{Type: history.OK, Node: "n1", Time: 5 * time.Second},
			{Type: history.Fail, Node: "n1", Time: 20 * time.Second},
			{Type: history.OK, Node: "n2", Time: 30 * time.Second},
		},
	}
	report := checker.Report{Results: []checker.Result{{Checker: "recovery", Verdict: checker.Invalid, Anomalies: []checker.Anomaly{{Kind: "no-restart", Node: "n1"}}}}}
	if got := evidence(run, report, finding.Symptoms(report)[0]).Witness; got != 4200*time.Millisecond {
		t.Errorf("got %s, want 4.2s", got)
	}
}

func TestIdleClientsAreNotCounted(t *testing.T) {
	c := shrink.Case{Clients: 5, Nodes: 5, Ops: []history.TimedOp{{Client: 1}, {Client: 4}, {Client: 1}}}
	if got := describe(c); !strings.Contains(got, "2 clients") {
		t.Error(got)
	}
}

// Clients begin listed operations a little late, so the list that a history gives is another run.
func TestShrinkingAgainCanBeginWithTheRunAsItWas(t *testing.T) {
	s := newShrinker(t, io.Discard)
	listed := []history.TimedOp{{At: history.Duration(time.Millisecond), F: "read"}}
	s.run.Test.Engine, s.run.Test.Ops = history.Native, listed
	s.run.Phases = []history.Phase{{Name: history.MainPhase, End: time.Second}}
	s.run.History = history.History{{Type: history.Invoke, F: "read", Time: 2 * time.Millisecond}}
	starts, err := s.simulatedStarts(s.run)
	if err != nil || !slices.ContainsFunc(starts, func(c shrink.Case) bool { return c.Ops[0].At == listed[0].At }) {
		t.Errorf("got %+v, %v; want a case with the listed operation", starts, err)
	}
}
