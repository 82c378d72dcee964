package stores

import (
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/search/ledger"
	"rift/internal/search/trial/runspec"
)

// A store that starts slowly would spend much of a soak on that. So a simulated run takes over the
// settings and the boot of a recent one if it can, and begins at its snapshot with its own workload
// and faults.
const (
	slowBoot = 2 * time.Second // the least cost of a set-up that is worth it
	// A boot serves until its runs have cost loadPerBoot times as much, or maxShares have used it.
	loadPerBoot, maxShares = 6, 12
	maxBoots               = 3 // that are remembered
)

// boots remembers the boots that further runs may share. The zero value is ready for use.
type boots struct {
	recent []*boot
	known  bool // some run has ended
	slow   bool // its set-up was
}

// A boot is the start of a cluster with some settings.
type boot struct {
	test   history.Test // of its first run
	shares int
	load   time.Duration // the cost of its runs without their set-up
}

// share returns a run that is about to begin, with the boot of an earlier one if that saves time.
func (b *boots) share(run Run) Run {
	if run.Test.Engine != history.Native || b.known && !b.slow {
		return run
	}
	for _, from := range slices.Backward(b.recent) {
		if shared, ok := from.with(run); ok && b.slow {
			from.shares++
			return shared
		}
	}
	b.recent = append(b.recent[max(0, len(b.recent)+1-maxBoots):], &boot{test: run.Test})
	run.HasSiblings = true
	return run
}

// with returns a run with the settings and the boot of another, and whether it still has the faults
// that it was meant to have.
func (from *boot) with(run Run) (_ Run, ok bool) {
	own, t := run.Test, runspec.WithLoad(from.test, run.Test)
	// A run that needs no lossy disk can still have one. One that names no holds can have any.
	if from.shares >= maxShares || own.System != t.System || own.Nodes != t.Nodes || own.Disk != "" && own.Disk != t.Disk ||
		own.Holds != nil && !slices.Equal(own.Holds, t.Holds) || own.Promises != t.Promises || own.UpgradeFrom != t.UpgradeFrom {
		return run, false
	}
	t.Name, t.Seed = own.Name, runspec.WithSameBoot(from.test.Seed, from.shares+1)
	w, _ := runspec.FindWorkload(own.Workload) // it is that of a test
	if slices.ContainsFunc(w.Options, func(o history.Option) bool { return own.Options[o.Name] != t.Options[o.Name] }) || history.Duration(w.OpTimeout) > t.OpTimeout {
		return run, false
	}
	spec, err := runspec.FromTest(t, run.Program)
	if err != nil || spec.Test.Disk != t.Disk || slices.ContainsFunc(spec.Faults(), func(f history.PlannedFault) bool { return f.Trigger.AtStart() }) {
		return run, false
	}
	run.Test, run.Faults, run.PicksPoints, run.HasSiblings = t, runspec.FaultKinds(spec.Faults()), spec.PicksPoints(), true
	run.Unpromised = runspec.Unpromised(spec.System, t.Options)
	return run, true
}

// note learns from a run of a style how slowly the store starts. A run that has shared a boot has
// not paid for it.
func (b *boots) note(entry *ledger.Run, run *history.Run) {
	setUp := time.Duration(run.Simulation.SetUpWork)
	if entry.Source == statesSource || setUp == 0 {
		return
	}
	b.known, b.slow = true, setUp >= slowBoot
	seed := runspec.BootSeed(run.Test.Seed)
	if run.Test.Seed != seed {
		entry.Cost -= run.Simulation.SetUpWork
	}
	b.recent = slices.DeleteFunc(b.recent, func(from *boot) bool {
		if from.test.Seed == seed {
			from.load += time.Duration(run.Simulation.Work) - setUp
		}
		return from.load >= loadPerBoot*setUp
	})
}
