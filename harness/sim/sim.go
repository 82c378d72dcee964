// Package sim runs a test on a simulated cluster. One seed determines everything that happens.
// Time, the network, disks and clocks are simulated, but the nodes run their real program, compiled
// to WebAssembly.
//
// The simulation is one more kind of host under [harness.Run]: it has the same clients, phases,
// fault scheduling and disk models as a real run. This package provides only the hosts, the virtual
// time in which the harness runs, and the faults that act on simulated links, clocks and disks.
//
// A program is deterministic if it has a single thread and all its inputs come from the simulation.
// That is true of Go programs for WASI. They call wasi_snapshot_preview1 for their clock, their
// random numbers (for select, maps, math/rand and crypto/rand) and their files, and to wait. This
// package implements those calls. So a node needs no special code, except for the network, which
// Go's WASI port lacks. Package guest provides it.
//
// One node or harness goroutine runs at a time, until it waits. Then the simulation advances to the
// next event: a segment arrives, or a timer fires. The seed orders simultaneous events.
package sim

import (
	"context"
	"errors"
	"log/slog"

	"rift/harness"
	"rift/harness/gen"
	"rift/harness/history"
	"rift/harness/sim/internal/link"
	"rift/internal/history/tape"
)

// Spec describes a simulated run. Its fields are like those of [harness.Spec].
type Spec struct {
	Test    history.Test
	Plan    history.Plan
	Main    gen.Generator
	Final   func(keys []string) gen.Generator // may be nil
	System  harness.Simulated
	Program *Program
	Dir     string // the run directory, from history.Create
	Early   Early  // may end the run at the first violation; the zero value never does
	// Tape, if not nil, gets the messages and file calls.
	Tape *tape.Tape
}

// Run runs a test in the simulation, and writes the same files as a real run. The same spec gives
// the same bytes. If the context ends early, the error is [harness.ErrInterrupted], and the
// recorded part can be checked.
func Run(ctx context.Context, s Spec) error {
	if err := checkPlan(s.Plan.Faults); err != nil {
		return err
	}
	w := newWorld(ctx, s.Test, link.RandomConditions(s.Test.Seed, s.Test.Nodes+s.Test.Spares))
	w.tape = s.Tape
	w.tape.Start(w.Now)
	w.tape.Name(clientAddr, tape.Clients)
	h := newHosts(w, s)
	var err error
	stopped := w.run(func(ctx context.Context) {
		err = harness.Run(ctx, harness.Spec{
			Test: s.Test, Plan: s.Plan, Main: s.Main, Final: s.Final, Dir: s.Dir,
			System: s.System, Hosts: h, Tag: "sim", Log: slog.New(slog.DiscardHandler),
		})
	})
	switch {
	case ctx.Err() != nil:
		return harness.ErrInterrupted
	case stopped != nil && !errors.Is(stopped, errViolation):
		return stopped
	case errors.Is(err, harness.ErrInterrupted), errors.Is(err, harness.ErrNotHealed):
		return nil // the phases record why the run stopped, and the checkers decide what that means
	}
	return err
}
