package replay

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"rift/checker"
	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/base/cli/terminal"
	"rift/internal/prose"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runner"
	"rift/internal/search/trial/suite"
)

// isExplained reports whether this machine's files or variables explain why the replay of a
// simulated run is not identical, or the difference is only in its system calls.
func isExplained(run *history.Run, made trial.Outcome) bool {
	harmless := run.Test.Engine == history.Native && runner.SameRecords(run, made.Dir)
	lacking := Lacks(run.Test) != "" && made.Report.Verdict == checker.Invalid
	return len(run.Problems) == 0 && (harmless || lacking || native.Changed(run.Simulation.Depends, made.Run.Simulation.Depends) != "")
}

// Lacks says which values of a recorded command this environment lacks, or returns "".
func Lacks(t history.Test) string {
	if t.Exec == nil {
		return ""
	}
	names := suite.Lacks(*t.Exec)
	if len(names) == 0 {
		return ""
	}
	return "these variables may be secrets, so they were not stored, and here they are unset or different: " +
		terminal.Escape(strings.Join(names, ", ")) + ". The command gets stand-ins; set any that the failure depends on"
}

// withLacks adds to the error of a replay that a variable may be its cause.
func withLacks(run *history.Run, err error) error {
	if e := run.Test.Exec; e == nil || len(e.Secrets)+len(e.Lengths) == 0 {
		return err
	}
	unsure := "the variables under exec.secrets in " + history.TestFile + " were not stored, and may have other values here"
	return fmt.Errorf("%w.\n%s", err, prose.Capitalize(cmp.Or(Lacks(run.Test), unsure)))
}

// elsewhere concludes such a replay of a failing run. If it has missed the violation, elsewhere
// tries the run's neighbours.
func (r Replay) elsewhere(ctx context.Context, run *history.Run, b trial.Build, made trial.Outcome, original checker.Report) (checker.Verdict, error) {
	recurs := func(again trial.Outcome) bool { // a stand-in may fail the same test in another way
		return slices.ContainsFunc(finding.Symptoms(original), func(s finding.Symptom) bool {
			return finding.FailsAlike(again.Run, original, again.Report, s)
		})
	}
	out, changed := r.Pool.Out, native.Changed(run.Simulation.Depends, made.Run.Simulation.Depends)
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
	if !recurs(made) {
		if made.Report.Verdict == checker.Invalid {
			fmt.Fprintf(out, "the same seed fails in another way here: %s\n", made.Dir)
		}
		fmt.Fprintln(out, "the same seed misses the violation here; trying other timing")
		var err error
		if made, err = r.failingNeighbour(ctx, run, b, recurs); err != nil {
			return checker.Unknown, withLacks(run, err)
		}
		how = fmt.Sprint("with seed ", made.Run.Test.Seed)
	}
	fmt.Fprintf(out, "reproduced %s: %s\nthis run repeats exactly on this machine: %s\n", how, terminal.Escape(prose.Lead(made.Report.Reason)), made.Dir)
	return checker.Invalid, nil
}

// maxNeighbours is how many neighbours of a run are tried if its seed misses the violation.
const maxNeighbours = 20

// failingNeighbour returns the first of a run's neighbours in which its failure recurs.
func (r Replay) failingNeighbour(ctx context.Context, run *history.Run, b trial.Build, recurs func(trial.Outcome) bool) (trial.Outcome, error) {
	pattern, err := Pattern(run)
	neighbours := make([]history.Test, maxNeighbours)
	for i := 0; i < len(neighbours) && err == nil; i++ {
		neighbours[i], err = Neighbour(pattern, i+1)
	}
	if err != nil {
		return trial.Outcome{}, err
	}
	r.Pool.Showf("at most %d tries", maxNeighbours)
	number := 0
	for made, err := range r.Pool.All(ctx, maxNeighbours, func(i int) trial.Trial { return Of(neighbours[i], b) }) {
		if err != nil {
			return made, err
		}
		if recurs(made) {
			return r.Pool.Keep(ctx, Of(neighbours[number], b))
		}
		number++
	}
	return trial.Outcome{}, fmt.Errorf("the violation did not occur in %d further tries; replay the run where those files are as it had them, such as in the CI job's image", number)
}
