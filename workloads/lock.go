package workloads

import (
	"fmt"
	"slices"

	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
)

const (
	workersPerLock  = 5
	acquiresPerLock = 50 // since a store may also leave a lock held after a definite failure

	// One in so many acquires is for the lock that was abandoned last. Likewise, a worker whose
	// acquire has failed releases the lock anyway. Neither may break a holder's claim.
	strayEvery = 4
)

// lock acquires and releases locks. Each must have one holder at a time, and increasing fencing
// tokens.
var lock = Workload{
	Name:        "lock",
	Doc:         "acquires and releases locks; one holder at a time, with increasing fencing tokens",
	Needs:       []string{"acquire", "release"},
	OtherWrites: []string{"acquire", "release"},
	Feature:     "locks",
	Tests:       []history.Guarantee{history.OtherResults},
	Main: func(p Params) gen.Generator {
		l := locking{seed: p.Seed, workers: make([]locker, p.Concurrency)}
		for i := range max(1, p.Concurrency/workersPerLock) {
			l.groups = append(l.groups, lockGroup{lock: i, abandoned: -1})
		}
		return l
	},
	Checkers: only("mutual-exclusion", checker.MutualExclusion{Fenced: true}),
}

// locking is the generator of the lock workload. Each group of workers competes for one lock. After
// an indeterminate operation or a failed release, that may stay held forever. The group then
// abandons it for a new one, so that the rest of the run still tests something.
type locking struct {
	seed    int64
	draws   int
	groups  []lockGroup
	workers []locker
}

// A lockGroup is the state of some workers. Group g of n uses the locks g, g+n, g+2n, ...
type lockGroup struct {
	lock      int
	abandoned int // -1 at first
	acquires  int // of its lock
}

// A locker is the state of a worker.
type locker struct {
	lock      int  // of its last operation
	acquiring bool // that was an acquire
	holds     bool // its last acquire has succeeded
	releases  bool // in its next operation
}

// edit returns a copy of the generator, and the parts of it that belong to a worker.
func (l locking) edit(worker int) (locking, *lockGroup, *locker) {
	l.groups, l.workers, l.draws = slices.Clone(l.groups), slices.Clone(l.workers), l.draws+1
	return l, &l.groups[worker*len(l.groups)/len(l.workers)], &l.workers[worker]
}

func (l locking) strays() bool { return gen.Below(gen.Draw(l.seed, l.draws), strayEvery) == 0 }

// Next implements gen.Generator.
func (l locking) Next(c gen.Context) (gen.Step, gen.Generator) {
	l, g, w := l.edit(c.Worker)
	f := "acquire"
	switch w.acquiring = !w.releases; {
	case w.releases:
		f = "release"
	case g.abandoned >= 0 && l.strays():
		w.lock = g.abandoned
	default:
		if g.acquires == acquiresPerLock {
			g.lock, g.acquires = g.lock+len(l.groups), 0
		}
		w.lock, g.acquires = g.lock, g.acquires+1
	}
	w.releases = w.acquiring
	return gen.Step{Status: gen.Ready, Op: gen.Op{F: f, Key: fmt.Sprintf("m%d", w.lock)}}, l
}

// Observe implements gen.Observer.
func (l locking) Observe(worker int, ended history.Type) gen.Generator {
	l, g, w := l.edit(worker)
	if stuck := ended == history.Info || ended == history.Fail && w.holds; stuck && w.lock == g.lock {
		*g = lockGroup{lock: g.lock + len(l.groups), abandoned: g.lock}
	}
	w.holds = w.acquiring && ended == history.OK
	w.releases = w.holds || w.acquiring && ended == history.Fail && l.strays()
	return l
}
