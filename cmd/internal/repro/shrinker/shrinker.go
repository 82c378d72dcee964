// Package shrinker looks for a smaller run that reproduces the violation of a recorded one. Package
// harness/shrink chooses the candidates; this package runs and checks them.
package shrinker

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"runtime"
	"slices"
	"time"

	"rift/checker"
	"rift/cmd/internal/check/judge"
	"rift/cmd/internal/repro/replay"
	"rift/cmd/internal/run/runner"
	"rift/cmd/internal/run/runspec"
	"rift/harness/history"
	"rift/harness/shrink"
	"rift/internal/cli/plural"
	"rift/internal/cli/usage"
	"rift/nemesis"
	"rift/reports/store"
)

// Options say how long to look, and how.
type Options struct {
	Runner runner.Runner // on the run's kind of cluster; the runs themselves are quiet
	Budget time.Duration // time limit, after which the smallest run so far is used
	Seeds  int           // seeds per candidate in the simulation
	Trials int           // runs of a candidate on real nodes
}

// Shrinker shrinks one run.
type Shrinker struct {
	Options
	run    *history.Run
	spec   runspec.Spec
	wanted history.Violation
	found  shrink.Found // what the run itself shows of the violation

	progress *progress // of the search
	// showed is called with each candidate that shows the violation, and its run; nil: it is not
	showed func(c shrink.Case, made judge.Outcome)
}

// New returns a Shrinker for a run. It fails if the run has no violation.
func New(ctx context.Context, run *history.Run, s runspec.Spec, o Options) (*Shrinker, error) {
	report := judge.Run(ctx, run, s.Workload)
	violations := store.Violations(report)
	if len(violations) == 0 {
		return nil, usage.Errorf("%s: the run has no violation, so there is nothing to shrink", run.Dir)
	}
	return &Shrinker{Options: o, run: run, spec: s, wanted: violations[0], found: evidence(run, report, violations[0])}, nil
}

// search looks for the smallest case within the budget. All starts describe the original run, in
// different ways. try runs a candidate, once or several times. If the context is cancelled, the
// result is the smallest case so far.
func (s *Shrinker) search(
	ctx context.Context, how shrink.Search,
	try func(context.Context, runspec.Spec) (judge.Outcome, error), starts ...shrink.Case,
) (shrink.Result, error) {
	fmt.Fprintf(s.Runner.Out, "shrinking %s, looking for %s\n", s.run.Dir, s.wanted)
	s.progress = newProgress(s.Runner, s.Budget)
	defer s.progress.end()
	s.progress.begin(starts[0])
	limited, cancel := context.WithTimeout(ctx, s.Budget)
	defer cancel()
	how.Jobs = min(how.Seeds, runtime.GOMAXPROCS(0))
	how.Tell = func(step string, c shrink.Case, _ int) { s.progress.step(step, c) }
	how.Try = func(ctx context.Context, c shrink.Case) (shrink.Found, error) {
		spec, err := s.specOf(c)
		if err != nil {
			return shrink.Found{}, nil // an invalid candidate reproduces nothing
		}
		s.progress.try(c)
		made, err := try(ctx, spec)
		if err != nil && ctx.Err() == nil && c.Nodes < s.run.Test.Nodes {
			return shrink.Found{}, nil // not every system can be started with fewer nodes
		}
		if err != nil || !s.shows(made) {
			return shrink.Found{}, err
		}
		if s.showed != nil {
			s.showed(c, made)
		}
		return evidence(made.Run, made.Report, s.wanted), nil
	}
	result, err := how.Smallest(limited, s.found, starts...)
	switch {
	case ctx.Err() != nil && err != nil:
		return result, fmt.Errorf("interrupted before any run smaller than %s reproduced the violation", s.run.Dir)
	case errors.Is(err, shrink.ErrNotReproduced):
		return result, fmt.Errorf("cannot shrink %s: %w in %s", s.run.Dir, err, plural.Count(result.Runs, "run"))
	case limited.Err() != nil && err != nil:
		return result, fmt.Errorf("cannot shrink %s: the violation was not reproduced within %s; increase --budget", s.run.Dir, s.Budget)
	}
	return result, err
}

// shows reports whether a run shows the violation that is wanted.
func (s *Shrinker) shows(made judge.Outcome) bool {
	return slices.ContainsFunc(store.Violations(made.Report), func(v history.Violation) bool { return alike(v, s.wanted) })
}

// variant matches what the name of a cycle of transactions says about the order that closes it.
var variant = regexp.MustCompile(`^(G.+)-(?:process|realtime)$`)

// alike reports whether a violation is of the kind that is wanted. Whether a cycle of transactions
// needs the order of a process or of real time depends on the other operations that happen to see
// it, so insisting on that would keep those operations. Likewise, a history that is merely not
// linearizable often has a simpler proof, such as a stale read, once it is smaller.
func alike(v, wanted history.Violation) bool {
	return v.Checker == wanted.Checker &&
		(wanted.Anomaly == "nonlinearizable" || variant.ReplaceAllString(v.Anomaly, "$1") == variant.ReplaceAllString(wanted.Anomaly, "$1"))
}

// specOf is the run that a case stands for.
func (s *Shrinker) specOf(c shrink.Case) (runspec.Spec, error) {
	t := s.run.Test
	t.Name = "shrunk"
	t.Nemesis, t.Swarm, t.Plan = nil, false, nemesis.Text(c.Faults)
	if c.Rounds > 1 {
		t.Plan = nemesis.RepeatedText(c.Faults, c.Period, c.Rounds)
	}
	t.Ops, t.Time, t.Nodes, t.Concurrency, t.Seed = c.Ops, history.Duration(c.Time), c.Nodes, c.Clients, c.Seed
	t.Holds = c.Holds
	return runspec.FromTest(t, s.spec.Program)
}

// starts returns the run as two cases: with its faults as they were planned, and as they ran.
// In both, a fault that fell on an event waits for it.
func (s *Shrinker) starts() (planned, ran shrink.Case, err error) {
	t := s.run.Test
	planned = shrink.Case{
		Faults: runspec.PlannedFaults(s.run), Ops: t.Ops, Time: time.Duration(t.Time), Nodes: t.Nodes, Clients: t.Concurrency, Seed: t.Seed,
		Holds: t.Holds,
	}
	byEvents, err := replay.ByEvents(s.run)
	if err != nil {
		return planned, ran, err
	}
	if byEvents != nil && !t.OnWasm() {
		planned.Faults, planned.Time = byEvents, replay.Length(s.run)
	}
	ran = planned
	ran.Time = replay.Length(s.run)
	if ran.Faults, err = nemesis.Expand(runspec.RanPlan(s.run), t.Seed, ran.Time); err != nil {
		return planned, ran, fmt.Errorf("%s: read the recorded faults: %w", s.run.Dir, err)
	}
	return planned, ran, nil
}

// evidence returns the first occurrence of a violation in a report: its key, the main-phase
// operations that it involves, and when the last of them began. Each is empty if the report does
// not say.
func evidence(run *history.Run, r checker.Report, v history.Violation) (first shrink.Found) {
	start, end := store.MainPhase(run)
	for _, result := range r.Results {
		for _, anomaly := range result.Anomalies {
			if !alike(history.Violation{Checker: result.Checker, Anomaly: anomaly.Kind}, v) {
				continue
			}
			found := shrink.Found{Fails: true, Key: anomaly.Key}
			for _, i := range anomaly.Ops {
				if i >= len(run.History) || run.History[i].Time >= end {
					continue
				}
				e := run.History[i]
				found.Named = append(found.Named, history.TimedOp{At: history.Duration(e.Time - start), F: e.F, Key: e.Key, Value: e.Value})
				found.Witness = max(found.Witness, e.Time-start)
			}
			if len(anomaly.Ops) == 0 && anomaly.Node != "" && v.Checker == "recovery" {
				found.Witness = lastServed(run, anomaly.Node)
			}
			if found.Witness > 0 && (first.Witness == 0 || found.Witness < first.Witness) {
				first = found
			}
		}
	}
	if !run.Test.OnWasm() { // a crash may lose a write long after it began
		first.Witness = max(first.Witness, replay.Diverged(run))
	}
	first.Fails, first.Held = true, heldPlaces(run, r, v)
	return first
}

// lastServed returns the time in the main phase soon after a node's last successful operation, or 0
// if there is none. If the node never came back, the fault that broke it had begun by then.
func lastServed(run *history.Run, node string) time.Duration {
	const margin = 200 * time.Millisecond
	start, end := store.MainPhase(run)
	for _, e := range slices.Backward(run.History) {
		if e.Type == history.OK && e.Node == node && start < e.Time && e.Time < end {
			return e.Time - start + margin
		}
	}
	return 0
}
