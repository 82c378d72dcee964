// Package sparetime measures how long a machine has had spare capacity, so that a cluster is not
// blamed for the machine's load. In virtual time a machine is never busy.
package sparetime

import (
	"context"
	"sync"
	"time"

	"rift/harness/history"
	"rift/internal/base/sched"
)

// Interval is how often the machine is probed.
const Interval = history.SpareInterval

// maxBusy is how much longer a machine is waited for that has no time to spare.
const maxBusy = 3 * time.Minute

type virtualKey struct{}

// Virtual returns a context for a run whose time is virtual although it has no scheduler, since the
// whole process runs in a simulation.
func Virtual(ctx context.Context) context.Context { return context.WithValue(ctx, virtualKey{}, true) }

func isVirtual(ctx context.Context) bool { return sched.Virtual(ctx) || ctx.Value(virtualKey{}) != nil }

// Watch probes a machine: it does a little work on a processor, and syncs a small file.
type Watch struct {
	stop   context.CancelFunc
	done   sync.WaitGroup
	spare  time.Duration
	killed uint64 // processes that the OOM killer had ended before
	// returns the time since the start, all of which counts; nil in real time
	virtual func() time.Duration
}

// Start returns a context that ends when the machine has had enough time to spare, and after three
// minutes more at the latest. The file is written in dir.
func Start(ctx context.Context, dir string, enough time.Duration) (context.Context, *Watch) {
	if isVirtual(ctx) {
		began := sched.Now(ctx)
		ctx, stop := sched.WithTimeout(ctx, enough)
		return ctx, &Watch{stop: stop, virtual: func() time.Duration { return sched.Since(ctx, began) }}
	}
	return start(ctx, func() bool { return quick(dir) }, enough)
}

// start is Start with a probe that reports whether the machine has time to spare.
func start(ctx context.Context, probe func() bool, enough time.Duration) (context.Context, *Watch) {
	ctx, stop := context.WithTimeout(ctx, enough+maxBusy)
	w := &Watch{stop: stop, killed: killedForMemory()}
	w.done.Go(func() {
		defer stop()
		due := time.Now()
		for w.spare < enough {
			if onTime(due) && probe() {
				w.spare += Interval
			}
			if due = due.Add(Interval); time.Until(due) < 0 {
				due = time.Now()
			}
			if !sched.Sleep(ctx, time.Until(due)) && ctx.Err() != nil {
				return
			}
		}
	})
	return ctx, w
}

// Probe reports whether the machine has time to spare now, for a caller that was due to run at the
// given time. It writes a file in the directory.
func Probe(ctx context.Context, dir string, due time.Time) bool {
	return isVirtual(ctx) || onTime(due) && quick(dir)
}

// onTime reports whether this goroutine runs when it is due, or hardly later.
func onTime(due time.Time) bool { return time.Since(due) < Interval/20 }

// Stop ends the probes.
func (w *Watch) Stop() {
	w.stop()
	w.done.Wait()
}

// OOMKills returns how many processes the OOM killer has ended since this machine started.
func OOMKills() uint64 { return killedForMemory() }

// Result stops the probes, and returns the time that there was to spare. If the kernel had to kill
// a process meanwhile, short says in words what the machine was short of.
func (w *Watch) Result() (spare time.Duration, short string) {
	w.Stop()
	if w.virtual != nil {
		return w.virtual(), ""
	}
	if killedForMemory() != w.killed {
		short = "memory (the OOM killer ended a process)"
	}
	return w.spare, short
}
