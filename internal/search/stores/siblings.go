package stores

import (
	"time"

	"rift/harness/history"
	"rift/internal/search/ledger"
	"rift/internal/search/soak"
	"rift/internal/search/trial/runspec"
)

// A store that starts slowly would spend much of a soak on that. So once the opening is over, each
// of its runs is followed by siblings: runs with the same options and the same boot, but other
// faults, operations and timing. They begin at a snapshot.
const (
	slowBoot    = 2 * time.Second // the least cost of a set-up that is worth it
	maxSiblings = 7
	// loadPerBoot is how many times as much as their boot a run and its siblings should cost.
	loadPerBoot = 4
)

// siblingsAfter returns how many siblings the next runs get, given one that has ended.
func siblingsAfter(run *history.Run) int {
	boot, rest := time.Duration(run.Simulation.SetUpWork), time.Duration(run.Simulation.Work-run.Simulation.SetUpWork)
	if boot < slowBoot {
		return 0
	}
	return min(int(loadPerBoot*boot/max(rest, 1)), maxSiblings)
}

// withSiblings queues the siblings of a run that is about to begin, if it gets any.
func (s *Subject) withSiblings(run Run) Run {
	if s.siblingsEach == 0 || len(s.styles) == 1 || soak.Opening(s.Sources(), s.record.Runs) {
		return run
	}
	run.HasSiblings = true
	for n := range s.siblingsEach {
		sibling := run
		sibling.Test.Seed = runspec.WithSameBoot(run.Test.Seed, n+1)
		s.siblings = append(s.siblings, sibling)
	}
	return run
}

// noteBoot learns from a run of a style how slowly the store starts. A sibling has had no boot to
// pay for.
func (s *Subject) noteBoot(entry *ledger.Run, run *history.Run) {
	if entry.Source == statesSource || run.Simulation.SetUpWork == 0 {
		return
	}
	if s.siblingsEach = siblingsAfter(run); run.Test.Seed != runspec.BootSeed(run.Test.Seed) {
		entry.Cost -= run.Simulation.SetUpWork
	}
}
