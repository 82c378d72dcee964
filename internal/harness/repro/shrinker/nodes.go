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
	"rift/internal/harness/repro/replay"
	"rift/internal/harness/runspec"
	"rift/internal/harness/trial"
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

// onNodes shrinks a run by repeated trials. The operations remain those that the workload generates
// from the seed. The verdict is that of replaying the smallest run, unless the context is cancelled.
func (s *Shrinker) onNodes(ctx context.Context) (_ checker.Verdict, err error) {
	s.explainTrials()
	t, err := newTrials(s.Pool.Store)
	if err != nil {
		return checker.Unknown, err
	}
	defer func() { err = errors.Join(err, t.end()) }()
	s.showed = func(c shrink.Case, made trial.Outcome) { t.showed = append(t.showed, shown{c, made}) }
	try := func(ctx context.Context, candidate trial.Trial) (trial.Outcome, error) {
		candidate.Store = t.dir
		return s.tryOften(ctx, candidate)
	}
	result, err := s.search(ctx, shrink.Search{Seeds: 1, Late: maxLate, Repeat: s.repeatTime()}, try, func(run *history.Run) ([]shrink.Case, error) {
		planned, ran, err := s.starts(run)
		return []shrink.Case{planned, ran}, err
	})
	if err != nil {
		return checker.Unknown, err
	}
	defer interrupt.Allow(ctx, interrupt.SaveTime)()
	made, err := t.keep(context.WithoutCancel(ctx), result.Case, s.Soak != "")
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
	if ctx.Err() != nil || s.Soak != "" {
		return made.Report.Verdict, nil
	}
	return s.replay(ctx, made.Dir)
}

// explainTrials prints how reliable the decision about a candidate is.
func (s *Shrinker) explainTrials() {
	const often, seldom = 0.9, 0.2
	fmt.Fprintf(s.Pool.Out, "a candidate is accepted if %d of %d runs reproduce the violation; "+
		"one that reproduces it %.0f%% of the time is rejected with probability %.0f%%, "+
		"and one that reproduces it %.0f%% of the time is accepted with probability %.0f%%\n", shrink.Needed(s.Trials), s.Trials,
		100*often, 100*(1-shrink.Taken(s.Trials, often)), 100*seldom, 100*shrink.Taken(s.Trials, seldom))
}

// tryOften runs a candidate until it is clear whether enough runs reproduce the violation. It
// returns the last run, without its results if the candidate is rejected.
func (s *Shrinker) tryOften(ctx context.Context, candidate trial.Trial) (trial.Outcome, error) {
	needed, left := shrink.Needed(s.Trials), s.Trials
	for {
		made, err := s.Pool.Run(ctx, candidate)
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
	return replay.Replay{Pool: s.Pool, Times: s.Trials, As: replay.AsPlanned}.Run(ctx, run, spec)
}
