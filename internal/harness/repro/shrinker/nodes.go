package shrinker

import (
	"context"
	"errors"
	"fmt"
	"time"

	"rift/checker"
	"rift/harness"
	"rift/harness/history"
	"rift/harness/shrink"
	"rift/internal/cli/interrupt"
	"rift/internal/cli/shell"
	"rift/internal/harness/judge"
	"rift/internal/harness/repro/replay"
	"rift/internal/harness/runner"
	"rift/internal/harness/runspec"
)

// NodesBudget is the default time budget on real nodes, where each run is slow.
const NodesBudget = 10 * time.Minute

// maxLate is how late clients and faults may be on a busy machine. Waiting for them is faster than
// starting another cluster.
const maxLate = time.Second

// repeatTime returns for how long a candidate repeats faults that wait for events. A run ends as
// soon as its replicas have diverged, so those candidates may be longer.
func (s *Shrinker) repeatTime() time.Duration {
	length := min(20*time.Second, replay.Length(s.run))
	if replay.Diverged(s.run) > 0 {
		return 2 * length
	}
	return length
}

// OnNodes shrinks a run by repeated trials on the same kind of cluster, and keeps the smallest run.
// The operations remain those that the workload generates from the seed. The verdict is that of
// replaying the smallest run. If the context is cancelled, the smallest run so far is kept, but not
// replayed.
func (s *Shrinker) OnNodes(ctx context.Context) (_ checker.Verdict, err error) {
	s.explainTrials()
	t, err := newTrials(s.Runner.Store)
	if err != nil {
		return checker.Unknown, err
	}
	defer func() { err = errors.Join(err, t.end()) }()
	trials := s.Runner.Quiet()
	trials.Store = t.dir
	s.showed = func(c shrink.Case, made judge.Outcome) { t.showed = append(t.showed, trial{c, made}) }
	try := func(ctx context.Context, candidate runspec.Spec) (judge.Outcome, error) {
		return s.tryOften(ctx, trials, candidate)
	}
	result, err := s.search(ctx, shrink.Search{Seeds: 1, Late: maxLate, Repeat: s.repeatTime()}, try, func(run *history.Run) ([]shrink.Case, error) {
		planned, ran, err := s.starts(run)
		return []shrink.Case{planned, ran}, err
	})
	if err != nil {
		return checker.Unknown, err
	}
	defer interrupt.Allow(ctx, interrupt.SaveTime)()
	made, err := t.keep(context.WithoutCancel(ctx), result.Case, s.Runner.KeepLatest)
	if err == nil {
		err = s.record(context.WithoutCancel(ctx), s.findCause(ctx, try, result.Case, made))
	}
	if err != nil {
		return checker.Unknown, err
	}
	next := shell.Rift(made.Run.Test.OnHosts("replay", made.Dir)...)
	if _, able := s.spec.System.(harness.Simulated); able {
		next = shell.Rift("sim", "--from", made.Dir)
	}
	s.print(result, made, next)
	if ctx.Err() != nil || s.Soak != nil {
		return made.Report.Verdict, nil
	}
	return s.replay(ctx, made.Dir)
}

// explainTrials prints how reliable the decision about a candidate is.
func (s *Shrinker) explainTrials() {
	const often, seldom = 0.9, 0.2
	fmt.Fprintf(s.Runner.Out, "a candidate is accepted if %d of %d runs reproduce the violation; "+
		"one that reproduces it %.0f%% of the time is rejected with probability %.0f%%, "+
		"and one that reproduces it %.0f%% of the time is accepted with probability %.0f%%\n", shrink.Needed(s.Trials), s.Trials,
		100*often, 100*(1-shrink.Taken(s.Trials, often)), 100*seldom, 100*shrink.Taken(s.Trials, seldom))
}

// tryOften runs a candidate until it is clear whether enough runs reproduce the violation. It
// returns the last run, without its results if the candidate is rejected.
func (s *Shrinker) tryOften(ctx context.Context, r runner.Runner, candidate runspec.Spec) (judge.Outcome, error) {
	r.OnStatus = s.progress.observe
	needed, left := shrink.Needed(s.Trials), s.Trials
	for {
		made, err := r.Make(ctx, candidate)
		if err == nil {
			err = ctx.Err() // a run that was cut short does not count
		}
		if err != nil {
			return made, err
		}
		left--
		if s.shows(made) {
			needed--
		}
		switch {
		case needed == 0:
			return made, nil
		case needed > left:
			made.Report.Results = nil // not reproduced often enough
			return made, nil
		}
	}
}

// replay measures how often the smallest run reproduces its violation.
func (s *Shrinker) replay(ctx context.Context, dir string) (checker.Verdict, error) {
	run, spec, err := runspec.LoadSame(dir, s.spec.Program)
	if err != nil {
		return checker.Unknown, err
	}
	return replay.Replay{Runner: s.Runner, Times: s.Trials, As: replay.AsPlanned}.OnNodes(ctx, run, spec)
}
