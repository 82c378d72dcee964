package stores

import (
	"slices"

	"rift/internal/base/lists"
	"rift/internal/search/ledger"
	"rift/internal/search/soak"
)

// A change may break a feature so that its runs are inconclusive instead of invalid. So a gate of
// the reference node needs a verdict for each workload on each deployment that it runs.

// Harsh faults also leave some runs of a healthy node without a verdict. Those get up to
// maxAttempts further attempts, which have a source of their own.
const (
	attemptsSource = "further attempts"
	maxAttempts    = 4
)

// requirements returns the [ledger.Requirement] of each of the first runs.
func (r *Rounds) requirements(runs int) (names []string, err error) {
	for n := 1; n <= min(runs, r.Len()); n++ {
		run, err := r.Run(n)
		if err != nil {
			return nil, err
		}
		names = lists.AddOnce(names, ledger.Requirement(run.Entry(n)))
	}
	return names, nil
}

// attempts has those that a gate owes.
type attempts struct {
	attempt int
	queue   []ledger.Run // that have yet to get this attempt
}

// next returns the next attempt, or [soak.ErrNoRun]. It looks at results only while no run is in
// progress, so the order in which runs end does not matter.
func (a *attempts) next(rounds *Rounds, record *ledger.Soak) (Run, error) {
	if len(a.queue) == 0 && a.attempt < maxAttempts && !isBusy(record) {
		a.attempt++
		for _, name := range record.Untried() {
			if was, ok := lists.Find(record.Runs, func(r ledger.Run) bool { return r.Source == roundsSource && ledger.Requirement(r) == name }); ok {
				a.queue = append(a.queue, was)
			}
		}
	}
	if len(a.queue) == 0 {
		return Run{}, soak.ErrNoRun
	}
	was := a.queue[0]
	run, err := rounds.again(was.Turn+1, was.Workload, a.attempt)
	run.Source, a.queue = attemptsSource, a.queue[1:]
	return run, err
}

// isBusy reports whether a soak has a run in progress.
func isBusy(record *ledger.Soak) bool {
	return slices.ContainsFunc(record.Runs, func(r ledger.Run) bool { return !r.Ended() })
}
