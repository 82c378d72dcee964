package replay

import (
	"fmt"
	"slices"

	"rift/checker"
	"rift/cmd/internal/run/runspec"
	"rift/harness/history"
	"rift/harness/shrink"
	"rift/internal/cli/plural"
	"rift/internal/cli/shell"
)

// announceProgram prints which program the replays run, if the user chose one or may expect
// another. It reports whether they test a fix: a program other than the run's.
func (r Replay) announceProgram(run *history.Run) (fix bool) {
	if r.Program == "" {
		if edited := runspec.EditedProgram(run); edited != "" {
			fmt.Fprintf(r.Runner.Err, "rift: note: %s has changed since the run; to test the new version, add --bin %s\n", edited, shell.Quote(edited))
		}
		return false
	}
	if runspec.IsTested(run, r.Program) {
		fmt.Fprintf(r.Runner.Out, "program %s, the same as in the run\n", r.Program)
		return false
	}
	fmt.Fprintf(r.Runner.Out, "program %s, in place of the run's\n", r.Program)
	return true
}

// concludeFix prints what the replays of a fix show, and returns their verdict. It does not save
// them in the run directory, whose rate is that of the original program.
func (r Replay) concludeFix(run *history.Run, all history.Replays) checker.Verdict {
	verdict, conclusion := fixVerdict(run, all)
	fmt.Fprintf(r.Runner.Out, "with %s, %s\n", r.Program, conclusion)
	return verdict
}

// fixVerdict returns the verdict on a fix, and its reason. A simulated replay decides for its seed.
// On real nodes, a fix is valid only after too many valid replays to be chance.
func fixVerdict(run *history.Run, all history.Replays) (checker.Verdict, string) {
	count := func(is func(history.Replay) bool) int {
		return len(slices.DeleteFunc(slices.Clone(all.Replays), func(r history.Replay) bool { return !is(r) }))
	}
	total := len(all.Replays)
	hits := count(func(r history.Replay) bool { return r.Reproduced })
	invalid := count(func(r history.Replay) bool { return r.Verdict == checker.Invalid.String() })
	valid := count(func(r history.Replay) bool { return r.Verdict == checker.Valid.String() })
	simulated, replays := all.Cluster == history.Simulated, plural.Count(total, "replay")
	where := func(n int) string {
		if simulated {
			return fmt.Sprintf("with seed %d", run.Test.Seed)
		}
		return fmt.Sprintf("in %d of %s", n, replays)
	}
	switch {
	case total == 0:
		return checker.Unknown, "no replay finished"
	case hits > 0:
		return checker.Invalid, "the violation still occurs " + where(hits)
	case invalid > 0:
		return checker.Invalid, "a different violation occurs " + where(invalid)
	case valid < total:
		return checker.Unknown, fmt.Sprintf("no violation was found, but the verdict is unknown %s; see the replay's report", where(total-valid))
	case len(all.Wanted) == 0:
		return checker.Valid, fmt.Sprintf("there is no violation %s, and the run had none", where(total))
	case simulated:
		return checker.Valid, fmt.Sprintf("the violation is gone %s; other seeds may still find it", where(total))
	}
	needed := 0
	if before := run.Replays; before != nil && before.As == all.As {
		needed = shrink.CleanRuns(before.Hits, len(before.Replays))
	}
	switch absent := "the violation did not occur in " + replays; {
	case needed == 0:
		return checker.Unknown, absent + ", which may be chance; first measure how often it recurs, with --times 10 and without --bin"
	case total < needed:
		return checker.Unknown, fmt.Sprintf("%s, which may be chance; use --times %d to show that it is gone", absent, needed)
	}
	return checker.Valid, fmt.Sprintf("the violation is gone: it did not occur in %s (by chance: under 1 %%)", replays)
}
