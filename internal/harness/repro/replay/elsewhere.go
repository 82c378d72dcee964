package replay

import (
	"context"
	"fmt"

	"rift/checker"
	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/cli/terminal"
	"rift/internal/harness/finding"
	"rift/internal/harness/judge"
	"rift/internal/harness/runner"
	"rift/internal/harness/runspec"
	"rift/internal/prose"
)

// elsewhere concludes the replay of a failing run whose system calls were not the same. changed
// says how the machine differs, if that is known. If the replay has missed the violation, it tries
// the run's neighbours.
func (r Replay) elsewhere(ctx context.Context, run *history.Run, s runspec.Spec, made judge.Outcome, changed string) (checker.Verdict, error) {
	out, wanted := r.Runner.Out, finding.Symptoms(judge.Run(ctx, run, s.Workload))
	if changed != "" {
		fmt.Fprintf(out, "not byte-identical, and these differ from the run: %s\n", terminal.Escape(changed))
	}
	if difference, _ := native.FirstDifference(run.Dir, made.Dir); difference != "" { // a thinned run has no calls
		fmt.Fprintf(out, "not byte-identical: the runs first differ at %s\n", terminal.Escape(difference))
	}
	how := "with the same seed, but another history"
	if runner.SameRecords(run, made.Dir) {
		how = "with the same history, faults and logs"
	}
	if Classify(made.Report, wanted) != Failed {
		fmt.Fprintln(out, "the same seed misses the violation here; trying other timing")
		var err error
		if made, err = r.failingNeighbour(ctx, run, s, wanted); err != nil {
			return checker.Unknown, err
		}
		how = fmt.Sprint("with seed ", made.Run.Test.Seed)
	}
	fmt.Fprintf(out, "reproduced %s: %s\nthis run repeats exactly on this machine: %s\n", how, terminal.Escape(prose.Lead(made.Report.Reason)), made.Dir)
	return checker.Invalid, nil
}

// maxNeighbours is how many neighbours of a run are tried if its seed misses the violation.
const maxNeighbours = 20

// failingNeighbour returns the first of a run's neighbours that has one of some symptoms.
func (r Replay) failingNeighbour(ctx context.Context, run *history.Run, s runspec.Spec, wanted []finding.Symptom) (judge.Outcome, error) {
	t, err := Pattern(run)
	if err != nil {
		return judge.Outcome{}, err
	}
	b, number := &Build{SystemFile: t.SystemFile, Program: s.Program, Origin: s.Origin}, 0
	live := terminal.NewLive(r.Runner.Progress, terminal.PlainEvery, func() string { return fmt.Sprintf("try %d of at most %d", number, maxNeighbours) })
	defer live.End()
	for number < maxNeighbours {
		live.Change(func() { number++ })
		neighbour, err := Neighbour(t, number)
		if err != nil {
			return judge.Outcome{}, err
		}
		tried, err := b.Try(ctx, r.Runner, neighbour)
		if err != nil {
			return judge.Outcome{}, err
		}
		if Classify(tried.Report, wanted) == Failed {
			return b.Save(ctx, r.Runner, neighbour)
		}
	}
	return judge.Outcome{}, fmt.Errorf("the violation did not occur in %d further tries; replay the run where those files are as it had them, such as in the CI job's image", number)
}
