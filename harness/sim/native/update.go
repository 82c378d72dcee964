//go:build linux && amd64

package native

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"rift/harness/history"
	"rift/harness/sim/internal/kernel"
)

// This file has the supervisor's part in updates, and in the snapshots before them.

// progress is how far a run has come with its updates.
type progress struct {
	ready   bool          // the harness has asked for the first, or a command has started up
	readyAt time.Duration // on the run's clock
	applied int
	seeds   []int64 // that have replaced the job's
	saved   []place // the world's snapshots
	tried   uint64  // the debugger's turn at which one was last tried
}

// A place is the moment of a snapshot.
type place struct {
	Applied int           // updates
	Due     time.Duration // the time of the next one, on the run's clock
	Outage  int           // of that one
	ReadyAt time.Duration
	Turn    uint64 // the last of the debugger's process, if there is a debugger
	Size    int64  // in bytes, without the supervisor's image
}

// due returns when an update takes effect, if the first was asked for at some time.
func (u Update) due(readyAt time.Duration) time.Duration {
	const afterAll = 1 << 60
	if u.Outage > 0 {
		return afterAll + time.Duration(u.Outage)
	}
	return max(readyAt+u.After, u.At)
}

// inOrder returns updates in the order in which they take effect.
func inOrder(all []Update, readyAt time.Duration) []Update {
	return slices.SortedStableFunc(slices.Values(all), func(a, b Update) int { return cmp.Compare(a.due(readyAt), b.due(readyAt)) })
}

var awaitUpdate = onWorld("update", func(ctx context.Context, s *supervisor, n int) ([]byte, error) {
	if !s.ready {
		s.ready, s.readyAt = true, s.world.Now()-s.origin
		s.Updates = inOrder(s.Updates, s.readyAt)
	}
	arrived := func() bool { return n < s.applied && s.Updates[n].Outage == 0 }
	if s.world.Await(func() bool { return arrived() || ctx.Err() != nil }); !arrived() {
		return nil, ctx.Err()
	}
	return s.Updates[n].Input, nil
})

// AwaitUpdate waits until the update with a number takes effect, and returns its input. They are
// numbered from 0, in that order. Like [Hosts], it is for the harness of a job.
func AwaitUpdate(ctx context.Context, n int) ([]byte, error) { return awaitUpdate.Call(ctx, world, n) }

// nextDue returns the time of the next update on the world's clock, if there is one.
func (s *supervisor) nextDue() (time.Duration, bool) {
	if !s.ready || s.applied == len(s.Updates) {
		return 0, false
	}
	return s.origin + s.Updates[s.applied].due(s.readyAt), true
}

func (s *supervisor) updateIsDue() bool {
	at, pending := s.nextDue()
	if pending && s.Updates[s.applied].Outage > 0 {
		// A plan with a fault in the first start arrives before the node exists.
		return len(s.nodes) > 0 && s.nodes[0].machine.Outages() >= s.Updates[s.applied].Outage
	}
	return pending && s.world.Now() >= at
}

// runWorld runs the world until done returns true, and applies the updates on the way.
func (s *supervisor) runWorld(done func() bool) error {
	for {
		at, _ := s.nextDue()
		s.world.LookAt(at)
		if err := s.world.Run(func() bool { return done() || s.updateIsDue() || s.debuggerWantsSnapshot() }); err != nil || done() {
			return err
		}
		save := s.saveBeforeUpdate
		if s.Debug != nil {
			save = s.saveForDebugger
		}
		if err := save(); err != nil {
			return unsavedError{err}
		}
		if s.updateIsDue() { // a restored run has others
			s.apply(s.Updates[s.applied])
		}
	}
}

func (s *supervisor) apply(u Update) {
	if u.Seed != 0 {
		s.seeds = append(s.seeds, u.Seed)
	}
	if u.Seed != 0 && s.Test.Exec != nil {
		s.world.Branch(u.Seed, s.Test.Holds)
	}
	if u.Record {
		s.world.RecordActivities()
	}
	if u.NoHolds {
		s.world.EndHolds()
	}
	if s.outcome.SharedWork = s.world.Work(); s.applied == 0 {
		s.outcome.SetUpWork = s.world.Work()
	}
	s.applied++
	s.world.After(0, func() {}) // wakes the harness's request
}

// An unsavedError is an error of saving or restoring the world.
type unsavedError struct{ error }

// An order tells a supervisor that has a new snapshot, or has been rewound to one, how to continue.
type order struct {
	Rewound bool
	Updates []Update      // replace the job's
	Brief   history.Brief // likewise
	Taped   bool          // likewise
	Memory  int64         // replaces the attempt's
}

// saveBeforeUpdate saves the world before the next update, if the attempt wants that. It replaces
// an earlier snapshot before the same update.
func (s *supervisor) saveBeforeUpdate() error {
	here := place{Applied: s.applied, Due: s.Updates[s.applied].due(s.readyAt), Outage: s.Updates[s.applied].Outage, ReadyAt: s.readyAt}
	last := len(s.saved) - 1
	replaces := last >= 0 && s.saved[last].Applied == here.Applied
	if s.Memory <= 0 || replaces && s.saved[last].Due == here.Due {
		return nil
	}
	return s.save(here, replaces)
}

// save adds a snapshot, or replaces the last one. It returns once more after each restore.
func (s *supervisor) save(here place, replaces bool) error {
	if last := len(s.saved) - 1; replaces {
		s.Memory, s.saved = s.Memory+s.saved[last].Size, s.saved[:last]
		_ = s.reports.Encode(report{Dropped: true}) // it is killed if the reader exits
		if err := s.world.DropSnapshot(); err != nil {
			return err
		}
	}
	size, err := s.world.Save(pagesFile, s.Memory)
	if errors.Is(err, kernel.ErrBusy) {
		return nil
	} else if err != nil {
		return err
	}
	here.Size = size
	s.saved = append(s.saved, here)
	var o order
	if err := cmp.Or(s.reports.Encode(report{Saved: &here}), s.orders.Decode(&o)); err != nil {
		return err
	}
	s.Updates, s.Brief, s.Memory = inOrder(o.Updates, s.readyAt), o.Brief, o.Memory
	s.Taped = o.Taped
	s.outcome.Restored = s.outcome.Restored || o.Rewound
	if err = s.world.Continue(o.Rewound); err == nil && o.Rewound && s.Debug != nil {
		s.world.AskDebugger()
	}
	return err
}

// rand returns one of the world's random streams.
func (s *supervisor) rand(name string) *rand.Rand {
	first := s.Test.Branch.Rand(s.Test.Seed, name, func() time.Duration { // if it comes without updates
		if !s.begun {
			return 0
		}
		return s.world.Now() - s.origin
	})
	return rand.New(&stream{name: name, seeds: &s.seeds, source: first})
}

// A stream starts anew with each seed of an update.
type stream struct {
	name   string
	seeds  *[]int64
	seen   int // how many of them
	source rand.Source
}

// Uint64 implements rand.Source.
func (s *stream) Uint64() uint64 {
	if seeds := *s.seeds; s.seen < len(seeds) {
		s.seen, s.source = len(seeds), history.Rand(seeds[len(seeds)-1], s.name)
	}
	return s.source.Uint64()
}
