package judge

import (
	"fmt"
	"slices"

	"rift/checker"
	"rift/checker/txn"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/nemesis"
)

// requireOverlap makes the valid verdicts on isolation unknown if no two operations overlapped. It
// returns a note if there are no such verdicts. A run of listed operations, such as a shrunk one,
// is exempt: it is meant to test only those.
func requireOverlap(r *history.Run, checkers []checker.Named, results []checker.Result) (note string) {
	if r.Test.Ops != nil || r.Test.Workload == history.TemplatesWorkload || overlaps(r) {
		return ""
	}
	note = "Not tested: concurrent operations, since no two overlapped."
	for i, c := range checkers {
		switch c.Checker.(type) {
		case txn.Checker, checker.Bank:
			if result := &results[i]; result.Verdict == checker.Valid {
				result.Verdict, note = checker.Unknown, ""
				result.Summary = "No violation was found, but no two transactions overlapped, so isolation was not tested."
				result.Advice = "Raise --concurrency, and add --clump 100ms so that clients send their requests together."
			}
		}
	}
	return note
}

// overlaps reports whether two operations were pending at once before the final reads. An
// indeterminate one does not count, since it may never have reached the system.
func overlaps(r *history.Run) bool {
	all, err := r.History.Operations()
	if err != nil {
		return true // the checkers report it
	}
	final := slices.IndexFunc(r.Phases, func(p history.Phase) bool { return p.Name == history.FinalPhase })
	lastOK, lastFailed := -1, -1 // the indexes of the latest completions
	for _, o := range all {
		switch {
		case final >= 0 && o.Invoked >= r.Phases[final].Start:
			return false
		case o.Type == history.OK && o.Index < max(lastOK, lastFailed), o.Type == history.Fail && o.Index < lastOK:
			return true
		case o.Type == history.OK:
			lastOK = max(lastOK, o.End)
		case o.Type == history.Fail:
			lastFailed = max(lastFailed, o.End)
		}
	}
	return false
}

// addSweepExtent adds to the reason of a report without a violation how much of a message sweep
// was done.
func addSweepExtent(r *history.Run, report *checker.Report) {
	if all := nemesis.SweepExtent(r.Test.Nemesis, r.Requests); len(all) > 0 && report.Verdict != checker.Invalid {
		report.Reason += fmt.Sprintf(" It tried %d of %d combinations of request and fault.", lists.CountTrue(all), len(all))
	}
}
