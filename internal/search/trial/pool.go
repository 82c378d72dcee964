package trial

import (
	"cmp"
	"context"
	"errors"
	"io"
	"iter"
	"log/slog"
	"os"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/cli/interrupt"
	"rift/internal/search/trial/judge"
	"rift/internal/search/trial/runner"
	"rift/internal/search/trial/runspec"
)

// MaxJobs limits parallel simulations. Each uses several hundred megabytes.
const MaxJobs = 64

// Overtime is how much longer than its main phase a trial may take by default.
const Overtime = 15 * time.Minute

// ErrTimeout is the error of a trial that has exceeded its time limit.
var ErrTimeout = errors.New("the run exceeded its time limit, and was stopped")

// Limits bound what the trials of a pool may take.
type Limits struct {
	// Jobs is how many simulations may run at once; 0 means one for each core. A trial on real
	// nodes runs alone, since any other would disturb its timing.
	Jobs int
	// Mixed means that a pool for real nodes also gets simulations.
	Mixed bool
	// Time is the limit for a trial, from its start to its verdict; 0 means its main phase and
	// [Overtime].
	Time time.Duration
	// Steady promises that all jobs stay busy, so that each may have a core to itself.
	Steady bool
}

// A Pool runs trials in worker processes, so that its own process survives whatever happens to
// them. It shows the trials in progress, and passes on their warnings. Its methods may be called
// concurrently.
type Pool struct {
	Out, Err io.Writer // for results and warnings
	Cluster  string    // where nodes run, or history.Simulated
	Store    string    // the results directory
	Jobs     int       // how many trials its user should run at once

	// Observe, if not nil, gets each trial that has ended. It may be called concurrently.
	Observe func(Trial, Outcome, error)
	// Recorded, if not nil, supplies the outcomes of trials in place of the workers.
	Recorded func(Trial) (Outcome, error)

	*crew
	shared bool         // see Share
	spent  atomic.Int64 // see Spent
	booted sync.Map     // has the boot seeds of its trials
}

// A crew is the workers of a pool.
type crew struct {
	runner    runner.Runner
	limit     time.Duration
	display   *display
	screening screening

	jobs    int
	turns   *semaphore.Weighted // a simulation takes one of the jobs, and real nodes take all
	verbose bool
	mu      sync.Mutex
	idle    []*worker // the one that was used last comes last
}

// NewPool returns a pool with the cluster, hosts, results directory and output of r. Workers start
// when they are needed. Close must be called.
func NewPool(r runner.Runner, l Limits) *Pool {
	jobs := 1
	if r.Cluster == history.Simulated || l.Mixed {
		jobs = cmp.Or(l.Jobs, min(defaultJobs(), MaxJobs))
	}
	c := &crew{
		runner: r, limit: l.Time, display: newDisplay(r.Progress, r.Err),
		jobs: jobs, turns: semaphore.NewWeighted(int64(jobs)), verbose: r.Log.Enabled(context.Background(), slog.LevelDebug),
	}
	for i := range jobs {
		w := c.newWorker()
		// A simulation stays on the core on which it starts, so two could share one while another
		// is idle. If cores are left over, the kernel knows better which are free.
		if l.Steady && jobs > 1 && jobs >= runtime.NumCPU() {
			w.core = i
		}
		c.idle = append(c.idle, w)
	}
	return &Pool{Out: r.Out, Err: r.Err, Cluster: r.Cluster, Store: r.Store, Jobs: jobs, crew: c}
}

func (c *crew) newWorker() *worker {
	return &worker{core: anyCore, display: c.display, verbose: c.verbose}
}

// Share returns the pool for one of several tasks that use it side by side. Such a task runs one
// trial at a time, and prints nothing.
func (p *Pool) Share() *Pool {
	return &Pool{Out: io.Discard, Err: io.Discard, Cluster: p.Cluster, Store: p.Store, Jobs: 1, Observe: p.Observe, crew: p.crew, shared: true}
}

// Close lets the workers exit. No trial may be in progress.
func (p *Pool) Close() {
	for _, w := range p.idle {
		_ = w.close() // its trials have been reported
	}
	p.display.live.End()
}

// Run runs a trial as soon as a worker is free. If the context ends or the time is up, the run is
// interrupted as if by Ctrl-C, and the error is [harness.ErrInterrupted] or [ErrTimeout]. The
// outcome has a Dir whenever the worker has reported one, even with an error.
func (p *Pool) Run(ctx context.Context, t Trial) (made Outcome, err error) {
	if p.Observe != nil {
		defer func() { p.Observe(t, made, err) }()
	}
	if p.Recorded != nil {
		return p.Recorded(t)
	}
	if t.Screen && t.Test.Exec != nil && !t.Repeat.Always && !p.screening.distrusted.Load() {
		return p.screen(ctx, t)
	}
	return p.runInDirectory(ctx, t)
}

func (p *Pool) runInDirectory(ctx context.Context, t Trial) (made Outcome, err error) {
	r := request{Trial: t, Listed: t.Test.Ops != nil, Hosts: p.runner.Hosts, Namespace: p.runner.Namespace}
	if !t.simulated() {
		r.Store = cmp.Or(t.Store, p.Store)
	} else if t.Store == "" {
		if r.Scratch, err = runner.ScratchDir(); err != nil {
			return made, err
		}
		defer os.RemoveAll(r.Scratch)
	}
	result, err := p.send(ctx, r)
	if made.Dir = result.Dir; err != nil {
		return made, err
	}
	made.Report, made.Restored = result.Report, result.Restored
	if made.Run, err = history.Load(cmp.Or(made.Dir, r.Scratch)); err == nil {
		made.Tests = judge.Tests(made.Run)
		p.spend(made.Run, t.Store == "")
	}
	return made, err
}

// Keep is like Run, but keeps the run in the pool's results directory.
func (p *Pool) Keep(ctx context.Context, t Trial) (Outcome, error) {
	t.Store, t.Screen = p.Store, false
	return p.Run(ctx, t)
}

// send has the next free worker handle a request.
func (c *crew) send(ctx context.Context, r request) (response, error) {
	w, release, err := c.await(ctx, r.Trial)
	if err != nil {
		return response{}, harness.ErrInterrupted
	}
	defer release()
	if r.simulated() { // the worker limits its own time
		defer interrupt.Allow(ctx, 2*interrupt.SaveTime+interrupt.Grace)()
	} else {
		defer interrupt.Allow(ctx, interrupt.CleanupTime)()
	}
	limited, cancel := context.WithTimeout(ctx, cmp.Or(c.limit, time.Duration(r.Test.Time)+Overtime))
	defer cancel()
	result, err := w.handle(limited, r)
	if ctx.Err() != nil {
		err = harness.ErrInterrupted
	} else if limited.Err() != nil {
		err = ErrTimeout
	}
	return result, err
}

// await returns the worker for a trial when it is that one's turn. Real nodes get a new worker,
// which may use every core.
func (c *crew) await(ctx context.Context, t Trial) (w *worker, release func(), err error) {
	if all := int64(c.jobs); !t.simulated() {
		return c.newWorker(), func() { c.turns.Release(all) }, c.turns.Acquire(ctx, all)
	}
	if err := c.turns.Acquire(ctx, 1); err != nil {
		return nil, nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	w = c.takeWorker(runspec.BootSeed(t.Test.Seed))
	return w, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.idle = append(c.idle, w)
		c.turns.Release(1)
	}, nil
}

// takeWorker returns the idle worker that was used last, unless another may have a snapshot for a
// boot seed. The crew is locked.
func (c *crew) takeWorker(boot int64) *worker {
	at := len(c.idle) - 1
	for i, w := range c.idle {
		if w.boot == boot {
			at = i
		}
	}
	w := c.idle[at]
	w.boot, c.idle = boot, slices.Delete(c.idle, at, at+1)
	return w
}

// All runs the trials 0 to n-1, Jobs at a time, and yields their outcomes in order. If the caller
// stops early, it ends the later trials that have begun, and removes their runs.
func (p *Pool) All(ctx context.Context, n int, nth func(i int) Trial) iter.Seq2[Outcome, error] {
	type result struct {
		made Outcome
		err  error
	}
	return func(yield func(Outcome, error) bool) {
		ctx, cancel := context.WithCancel(ctx)
		var begun []chan result
		defer func() {
			cancel()
			for _, unwanted := range begun {
				if r := <-unwanted; r.made.Dir != "" {
					_ = os.RemoveAll(r.made.Dir) // it does no harm
				}
			}
		}()
		for i := range n {
			for len(begun) < min(p.Jobs, n-i) {
				t, done := nth(i+len(begun)), make(chan result, 1)
				begun = append(begun, done)
				go func() {
					made, err := p.Run(ctx, t)
					done <- result{made, err}
				}()
			}
			r := <-begun[0]
			if begun = begun[1:]; !yield(r.made, r.err) {
				return
			}
		}
	}
}

// TimeLimit returns the Time of the pool's [Limits].
func (p *Pool) TimeLimit() time.Duration { return p.limit }
