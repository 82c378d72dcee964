// Package shrinker looks for a smaller run that reproduces the violation of a recorded one. Package
// harness/shrink chooses the candidates; this package runs and checks them.
package shrinker

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/harness/shrink"
	"rift/internal/base/cli/plural"
	"rift/internal/base/cli/usage"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/replay"
	"rift/internal/search/trial"
	"rift/internal/search/trial/judge"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
	"rift/reports/store"
)

// DefaultTrials is the usual value of [Options.Trials].
const DefaultTrials = 3

// Options say how long to look, and how.
type Options struct {
	Pool   *trial.Pool   // on the run's kind of cluster
	Budget time.Duration // time limit, after which the smallest run so far is used
	Cost   time.Duration // if not 0, a like limit on [trial.Pool.Spent]
	Stall  time.Duration // if not 0, a like limit on what is spent without finding a smaller run
	Trials int           // the most runs of a candidate; in the simulation, each has another seed
	// Failure is the number of the run's failure to shrink, from 1; 0 means the first.
	Failure int
	// Soak is the name of the soak that asks, if one does, and Findings are those that it has. The
	// result is then saved among its runs, and only what tells findings apart is shrunk.
	Soak     string
	Findings []finding.Finding
	// IsOld, if not nil, reports whether a base build fails a simulated candidate too. Such a one
	// does not count, so that the search does not slip from a new bug to an old one.
	IsOld func(context.Context, *trial.Pool, history.Test, finding.Want) bool
	// ForBase means that the result is to be tried on a base build. It must then break the same
	// guarantee, and is not compared with runs that pass.
	ForBase bool
	// Smaller proposes the smaller runs. If it is nil, package harness/shrink does.
	Smaller func(*Search)
}

// Shrinker shrinks one run.
type Shrinker struct {
	Options
	run     *history.Run
	spec    runspec.Spec
	failure finding.Failure
	symptom finding.Symptom // as the run itself shows it
	wanted  finding.Want    // likewise
	found   shrink.Found    // what the run itself shows of the violation

	suspects finding.Suspects // among the soak's findings
	hits     rareHits

	began      time.Time    // when the search did
	runs       int          // that it has used
	progressed atomic.Int64 // what it had spent when a candidate last failed
	settled    bool         // it has found out which faults are needed
	// showed is called with each candidate that shows the violation, and its run; nil: it is not
	showed func(c shrink.Case, made trial.Outcome)
}

// New returns a Shrinker for a run. It fails if the run has no violation.
func New(ctx context.Context, run *history.Run, s runspec.Spec, o Options) (*Shrinker, error) {
	report := judge.Run(ctx, run, s.Workload)
	symptoms := finding.Symptoms(report)
	switch {
	case len(symptoms) == 0:
		return nil, usage.Errorf("%s: the run has no violation, so there is nothing to shrink", run.Dir)
	case o.Failure > len(symptoms):
		return nil, usage.Errorf("invalid --failure %d: %s has only %s", o.Failure, run.Dir, plural.Count(len(symptoms), "failure"))
	}
	symptom := symptoms[max(0, o.Failure-1)]
	failure := finding.Of(run, report)[max(0, o.Failure-1)]
	shrinker := &Shrinker{Options: o, run: run, spec: s, failure: failure, symptom: symptom, found: evidence(run, report, symptom)}
	if shrinker.wanted = finding.Wants(run, report)[max(0, o.Failure-1)]; o.Soak != "" {
		shrinker.suspects = finding.Suspect(run, failure, o.Findings)
	}
	shrinker.settled = failure.Minimal && failure.Shrunk == "." // an earlier search has done that
	return shrinker, nil
}

// Run shrinks the run on its kind of cluster, and saves the smallest run. If the context is
// cancelled, that is the smallest so far.
func (s *Shrinker) Run(ctx context.Context) (checker.Verdict, error) {
	if s.Smaller != nil {
		return s.byProposals(ctx)
	}
	if s.run.Test.Cluster == history.Simulated {
		return s.inSimulation(ctx)
	}
	return s.onNodes(ctx)
}

// record notes in the directories of the run and of its smallest form what the failure needs, and
// updates their reports. Outside a soak, the smallest becomes the latest run.
func (s *Shrinker) record(ctx context.Context, result finding.Shrinking) error {
	if s.Soak == "" {
		if err := history.PointLatest(s.Pool.Store, result.To.Dir); err != nil {
			return err
		}
	}
	err := finding.Record(result)
	if err == nil {
		err = judge.Refresh(ctx, s.run)
	}
	if err != nil { // such as a run of another user
		fmt.Fprintf(s.Pool.Err, "rift: warning: cannot note the result in %s: %v\n", s.run.Dir, err)
	}
	return judge.Refresh(ctx, result.To)
}

// A tryFunc runs a candidate, once or several times.
type tryFunc func(context.Context, trial.Trial) (trial.Outcome, error)

// search looks for the smallest case within the budget. If the context is cancelled, the result is
// the smallest case so far.
func (s *Shrinker) search(ctx context.Context, how shrink.Search, try tryFunc, startsOf startsFunc) (shrink.Result, error) {
	starts, err := startsOf(s.run)
	if err != nil {
		return shrink.Result{}, err
	}
	fmt.Fprintf(s.Pool.Out, "shrinking %s, looking for %s\n", s.run.Dir, s.symptom.Violation)
	if s.begin(starts[0]); runspec.WaitsForFailover(starts[0].Faults) {
		s.found.Witness = onPlansClock(s.run, s.found.Witness)
	}
	limited, cancel := context.WithTimeout(ctx, s.Budget)
	defer cancel()
	how.Jobs, how.Milder, how.OnlyNeeds, how.Tell = s.Pool.Jobs, s.milder, s.Soak != "", s.step
	how.Merged = merged
	how.Try = func(ctx context.Context, c shrink.Case) (shrink.Found, error) {
		if s.isSpent() {
			cancel()
		}
		return s.tryCase(ctx, try, c)
	}
	var result shrink.Result
	if starts, err = s.ruleOutSuspects(limited, how.Try, startsOf); err == nil {
		result, err = s.smallest(limited, how, starts)
	}
	switch {
	case errors.Is(err, errExplained):
	case ctx.Err() != nil && err != nil:
		return result, fmt.Errorf("interrupted before any run smaller than %s reproduced the violation", s.run.Dir)
	case errors.Is(err, shrink.ErrNotReproduced):
		return result, fmt.Errorf("cannot shrink %s: %w in %s", s.run.Dir, err, plural.Count(result.Runs, "run"))
	case limited.Err() != nil && err != nil:
		return result, fmt.Errorf("cannot shrink %s: the time was up after %s, before any smaller run had failed; increase --budget", s.run.Dir, s.Budget)
	}
	return result, err
}

// isSpent reports whether the search has reached a limit on its cost.
func (s *Shrinker) isSpent() bool {
	spent := s.Pool.Spent()
	return s.Cost > 0 && spent >= s.Cost || s.Stall > 0 && spent-time.Duration(s.progressed.Load()) >= s.Stall
}

// tryCase runs a candidate, and returns what it shows of the violation.
func (s *Shrinker) tryCase(ctx context.Context, try tryFunc, c shrink.Case) (shrink.Found, error) {
	t, err := s.trialOf(c)
	if err != nil {
		return shrink.Found{}, nil // an invalid candidate reproduces nothing
	}
	made, err := try(ctx, t)
	found, fails := shrink.Found{}, err == nil && s.shows(made)
	if fails {
		if found = evidence(made.Run, made.Report, s.symptom); runspec.WaitsForFailover(c.Faults) {
			found.Witness = onPlansClock(made.Run, found.Witness)
		}
	} else if ctx.Err() == nil && c.Nodes < s.run.Test.Nodes {
		err = nil // not every system can be started with fewer nodes
	}
	found.Use = func() {
		if s.runs++; fails {
			s.progressed.Store(int64(s.Pool.Spent()))
			if s.noteHits(c.Faults, made.Run); s.showed != nil {
				s.showed(c, made)
			}
		}
	}
	return found, err
}

// smallest runs a search. If unmodified programs are simulated with many faults, it first finds the
// faults under the workload's own load, which takes few runs, and only then lists the operations.
func (s *Shrinker) smallest(ctx context.Context, how shrink.Search, starts []shrink.Case) (shrink.Result, error) {
	if s.run.Test.Engine != history.Native || how.OnlyNeeds || starts[0].Ops != nil {
		result, err := how.Smallest(ctx, s.found, starts...)
		s.settled = s.settled || result.Minimal
		return result, err
	}
	shown := make(map[string]trial.Outcome)
	s.showed = func(c shrink.Case, made trial.Outcome) { shown[caseKey(c)] = made }
	how.OnlyNeeds = true
	first, err := how.Smallest(ctx, s.found, starts...)
	if s.settled, s.showed = s.settled || first.Minimal, nil; err != nil || !first.Minimal {
		return first, err
	}
	made, listed := shown[caseKey(first.Case)], first.Case
	clear(shown)
	if listed.Ops, err = made.Run.Invoked(); err != nil {
		return first, err
	}
	if runspec.WaitsForFailover(listed.Faults) { // the operations have their real times
		listed.Time = runspec.RanLength(made.Run)
		if listed.Faults, err = nemesis.Expand(runspec.RanPlan(made.Run), listed.Seed, listed.Time); err != nil {
			return first, err
		}
	}
	how.OnlyNeeds = false
	result, err := how.Smallest(ctx, evidence(made.Run, made.Report, s.symptom), listed)
	if err != nil && (ctx.Err() != nil || errors.Is(err, shrink.ErrNotReproduced)) {
		first.Minimal = false
		return first, nil
	}
	return result, err
}

func caseKey(c shrink.Case) string {
	key, _ := json.Marshal(c) // its values come from JSON
	return string(key)
}

// shows reports whether a run shows the failure that is being shrunk.
func (s *Shrinker) shows(made trial.Outcome) bool {
	if s.ForBase || s.IsOld != nil {
		return finding.Recurs(made.Run, made.Report, s.wanted)
	}
	return finding.Recurs(made.Run, made.Report, finding.InSameBuild(s.symptom)...)
}

// trialOf returns the trial that a case stands for, or an error if that is invalid.
func (s *Shrinker) trialOf(c shrink.Case) (trial.Trial, error) {
	t := s.run.Test
	t.Name = cmp.Or(s.Soak, store.ShrunkName)
	t.Nemesis, t.Swarm, t.Plan = nil, false, nemesis.Text(c.Faults)
	if c.Rounds > 1 {
		t.Plan = nemesis.RepeatedText(c.Faults, c.Period, c.Rounds)
	}
	t.Ops, t.Time, t.Nodes, t.Concurrency, t.Seed = c.Ops, history.Duration(c.Time), c.Nodes, c.Clients, c.Seed
	t.Holds, t.Brief = c.Holds, history.Brief{}
	candidate := trial.Trial{Test: t, Build: trial.BuildOf(s.spec), Unshrunk: s.run.Test.Command}
	_, err := candidate.Spec()
	return candidate, err
}

// starts returns the run as two cases: with its faults as they were planned, and as they ran.
// In both, a fault that fell on an event waits for it.
func (s *Shrinker) starts(run *history.Run) (planned, ran shrink.Case, err error) {
	t := run.Test
	planned = shrink.Case{
		Faults: runspec.PlannedFaults(run), Ops: t.Ops, Time: time.Duration(t.Time), Nodes: t.Nodes, Clients: t.Concurrency, Seed: t.Seed,
		Holds: t.Holds,
	}
	byEvents, err := replay.ByEvents(run)
	if err != nil {
		return planned, ran, err
	}
	if byEvents != nil && !t.OnWasm() {
		planned.Faults, planned.Time = byEvents, runspec.RanLength(s.run)
	}
	ran = planned
	ran.Time = runspec.RanLength(s.run)
	if ran.Faults, err = nemesis.Expand(runspec.RanPlan(run), t.Seed, ran.Time); err != nil {
		return planned, ran, fmt.Errorf("%s: read the recorded faults: %w", s.run.Dir, err)
	}
	return planned, ran, nil
}

// evidence returns the first occurrence of a violation in a report: its key, the main-phase
// operations that it involves, and when the last of them began. Each is empty if the report does
// not say.
func evidence(run *history.Run, r checker.Report, s finding.Symptom) (first shrink.Found) {
	start, end := store.MainPhase(run)
	anomalies := finding.Anomalies(r, s)
	for _, anomaly := range anomalies {
		found := shrink.Found{Fails: true, Key: anomaly.Key}
		for _, i := range anomaly.Ops {
			if i >= len(run.History) || run.History[i].Time >= end {
				continue
			}
			e := run.History[i]
			found.Named = append(found.Named, history.TimedOp{At: history.Duration(e.Time - start), F: e.F, Key: e.Key, Value: e.Value})
			found.Witness = max(found.Witness, e.Time-start)
		}
		if len(anomaly.Ops) == 0 && anomaly.Node != "" && s.Checker == "recovery" {
			found.Witness = lastServed(run, anomaly.Node)
		}
		if found.Witness > 0 && (first.Witness == 0 || found.Witness < first.Witness) {
			first = found
		}
	}
	if !run.Test.OnWasm() { // a crash may lose a write long after it began
		first.Witness = max(first.Witness, replay.Diverged(run))
	}
	for _, e := range run.Evidence {
		if e.Step == history.StepInject && e.Event != nil && !e.Event.Nearest && e.Time < start+first.Witness {
			first.Passed++
		}
	}
	first.Fails, first.Held = true, heldPlaces(run, anomalies)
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
