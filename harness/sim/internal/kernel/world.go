//go:build linux && amd64

// Package kernel runs unmodified Linux programs on simulated machines, so that a seed determines
// all that they do.
//
// One thread of all the machines runs at a time, until its next system call, or until it is held at
// a breakpoint (see hold.go). The seed then picks the next one. When all are waiting, virtual time
// jumps to the next timer. This package implements everything that a thread can wait for: futexes,
// sleeps, sockets, pipes and polls. For a socket or a pipe, the real kernel has only a placeholder,
// which reserves the descriptor's number. The real kernel keeps memory, files, processes and
// pending signals. It cannot act on them at a time of its own choice, since all threads but one are
// stopped.
//
// Each thread has a coroutine here, which serves its calls and may block. Start with thread.run,
// and the table in table.go.
//
// A world must live in the first process of a PID namespace, on a goroutine that is locked to its
// thread.
package kernel

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/history"
	"rift/harness/sim/internal/journal"
	"rift/harness/sim/internal/link"
	"rift/harness/sim/internal/snapshot"
	"rift/harness/sim/internal/tracee"
	"rift/harness/sim/internal/x86"
	"rift/internal/base/sched"
	"rift/internal/history/tape"
)

// Config describes a world.
type Config struct {
	Seed int64
	// Rand returns a random stream of the seed, or of a branch from it.
	Rand       func(stream string) *rand.Rand
	Conditions link.Conditions
	Processor  x86.Processor
	Shared     *tracee.Shared
	Pages      string    // the file with Shared, as every machine sees it
	Date       time.Time // see history.Test
	Since      time.Time // real; the files that are not older have been written by this run
	Scans      *x86.Cache
	Journal    io.Writer  // gets the calls of all machines but the harness's
	Tape       *tape.Tape // gets the messages; may be nil
	Holds      []string   // see history.Test
	Functions  []string   // that faults will wait for
	RareTraps  bool       // faults will wait for rare code
	// Surroundings are those of a command. The world varies its directories and its ports.
	Surroundings history.Surroundings
	Loops        []Loop // in which earlier attempts at this run got stuck
	// Earlier is the last world of this process, which must have been closed. It may be nil.
	Earlier *World
	Patient bool // see [World.NeedsPatience]
	// Recovery is the system's declared recovery time. A thread may compute for at least that long.
	Recovery time.Duration
	// Serve handles a request that the harness has made with [Exchange]. It may block through
	// package sched.
	Serve func(ctx context.Context, request []byte) (response []byte)
	// Resolve returns the address for a host name, in response to a DNS query.
	Resolve func(name string) (netip.Addr, bool)
	// OnFailure, if not nil, is told of each failure. It must not affect the world.
	OnFailure func(Failure)
	// Tick, if not nil, is called a few times in each real second. It must not affect the world,
	// except to end the run.
	Tick func()
}

// A World is a set of machines, their network and their time.
type World struct {
	Config
	RefusedWith map[string]string // see [history.Simulation]
	OnReport    func([]byte)      // gets what is written to [history.ReportFD]; may be nil
	*tracer
	scheduler
	network

	machines []*Machine
	ready    [2][]*thread // the threads that can run: of the harness, and of the nodes
	last     *thread      // the nodes' thread that ran last
	thread   *thread      // the one whose coroutine is running
	random   *rand.Rand   // picks threads and delays
	temper   temper
	streak   int    // how many more times last keeps its turn, although another thread can run
	rounds   uint64 // of offers so far

	futexes     map[futexKey][]*thread
	files       files
	programs    map[string]string    // see Programs
	codeFiles   map[string]*codeFile // by their sums; nil if a file cannot be read
	gaps        history.Gaps         // see Gaps
	holds       holdLog
	rare        rareLog
	readings    readingLog
	activities  *activityLog // nil unless they are recorded
	journal     *journal.Writer
	requests    map[uint64]*request
	refused     []string // see Refused
	watchdog    watchdog
	work        time.Duration // see Steps
	moved       int64         // bytes that nodes have sent or received
	spareBuffer []byte        // for the next write to a disk
	failure     error
	snapshots   snapshot.Stack
	paused      pause
	debugging   *debugging // may be nil

	stuck         *Loop
	needsPatience bool
}

// temper is how erratically a seed schedules the nodes' threads.
type temper struct {
	switches float64 // the share of calls after which the next thread is picked anew
	delays   float64 // the share of calls before which a thread is delayed

	processors int // that Go and Rust programs see
	holds      holdStyle
	accesses   bool // compiled code has places between its accesses to memory
}

func pickSwitches(r *rand.Rand) float64 { return []float64{0.02, 0.1, 0.3, 0.6}[r.IntN(4)] }

// New returns a world without machines. A process can have only one at a time.
func New(c Config) (*World, error) {
	w := &World{
		Config: c, random: c.Rand("sim/threads"), journal: journal.NewWriter(c.Journal),
		futexes: make(map[futexKey][]*thread), requests: make(map[uint64]*request), programs: make(map[string]string),
		codeFiles: make(map[string]*codeFile), RefusedWith: make(map[string]string),
		files:   files{modified: make(map[fileID]time.Duration), accessed: make(map[fileID]time.Duration), locked: make(map[fileID]bool)},
		network: network{links: make(map[[2]netip.Addr]*link.Link), hosts: make(map[netip.Addr]*Machine)},
	}
	w.temper = temper{switches: pickSwitches(w.random), delays: []float64{0, 0.0002, 0.001, 0.005}[w.random.IntN(4)]}
	w.temper.processors, w.temper.holds = pickHolds(c.Rand(holdsStream), c.Holds)
	if w.temper.accesses = true; !(history.Test{Holds: c.Holds}).NamesHolds() {
		w.Holds = nil // from here on, it lists only places
		// Those places are many, and would take most holds from the others.
		w.temper.accesses = c.Rand("sim/accesses").IntN(4) == 0
	}
	if len(c.Functions) > 0 { // the other goroutines must run while one is blocked
		w.temper.processors = mostProcessors
	} else if c.RareTraps {
		w.temper.processors = max(w.temper.processors, 2)
	}
	if c.Earlier != nil {
		w.tracer, w.Earlier, *w.Shared = c.Earlier.tracer, nil, tracee.Shared{}
		return w, errors.Join(avoidProgramIDs(), w.resumeWatchdog())
	}
	var proc unix.Stat_t
	err := unix.Stat("/proc", &proc)
	w.tracer = &tracer{procDevice: proc.Dev, known: make(map[string]*knownFile)}
	return w, errors.Join(err, tracee.UseProc(), prepareTracer(), w.startWatchdog())
}

// Close frees a world whose processes have exited, so that another can follow. It fails if the
// real kernel still has one.
func (w *World) Close() error {
	for w.changed = true; w.runDue(); { // the coroutines return
	}
	w.stopWatchdog()
	for _, m := range w.machines {
		if unix.Close(m.rootFD); m.ipc.Namespace != 0 {
			unix.Close(m.ipc.Namespace)
		}
	}
	if _, err := unix.Wait4(-1, nil, unix.WALL|unix.WNOHANG, nil); err != unix.ECHILD {
		return errors.New("a process has outlived its run")
	}
	return w.failure
}

// Calm reports whether a seed picks one processor and no holds.
func Calm(seed int64) bool {
	processors, holds := pickHolds(history.Rand(seed, holdsStream), nil)
	return processors == 1 && holds == holdStyle{}
}

const holdsStream = "sim/holds"

// Context returns a context in which package sched uses the world's time.
func (w *World) Context() context.Context { return sched.With(context.Background(), w) }

// Await blocks the current task, or the current thread's call, until ready returns true.
func (w *World) Await(ready func() bool) {
	if ready() {
		return
	}
	t := w.thread
	if t == nil || t.task != w.current {
		w.scheduler.Await(ready)
		return
	}
	t.awaiting = true
	t.requeue()
	t.process.blocked(t)
	w.scheduler.Await(ready)
	w.thread, t.awaiting = t, false
	t.requeue()
}

// Fail makes Run return an error, unless it has one already.
func (w *World) Fail(err error) {
	if w.failure == nil {
		w.failure = err
	}
}

// Run runs the world until done returns true, or until it fails. It calls done whenever all threads
// are stopped.
func (w *World) Run(done func() bool) (err error) {
	defer func() { err = errors.Join(err, w.journal.Flush()) }()
	defer tracee.Catch(&err)
	for w.failure == nil && !done() {
		w.watchdog.look(w)
		w.debugging.look()
		if w.runDue() {
			continue
		}
		if t := w.pick(); t != nil {
			w.resume(t.task)
		} else if !w.advance() {
			return errors.New("all programs are waiting for each other, and no timer is set")
		}
	}
	return w.failure
}

// pick returns the thread that runs next, or nil if none can. The harness goes first, and takes no
// time, so that its inner workings do not affect the nodes.
func (w *World) pick() *thread {
	harness, nodes := w.ready[0], w.ready[1]
	switch {
	case len(harness) > 0:
		return harness[0]
	case len(nodes) == 0:
		return nil
	case len(nodes) == 1:
		w.last = nodes[0]
	case w.last == nil || !w.last.queued:
		w.last = nodes[w.random.IntN(len(nodes))]
	case w.streak > 0:
		w.streak--
	default: // the streak is picked in advance, so that offers can end with it
		w.last = nodes[w.random.IntN(len(nodes))]
		for w.random.Float64() >= w.temper.switches {
			w.streak++
		}
	}
	return w.last
}

// Refused lists the optional system calls that the nodes' programs have tried, such as "io_setup
// (mysqld)".
func (w *World) Refused() []string { return slices.Clone(w.refused) }

// Processors returns how many processors the nodes' Go and Rust programs see, or 1 if they have
// none.
func (w *World) Processors() int {
	for _, b := range w.codeFiles {
		if b != nil && (b.Go || b.Rust) {
			return w.temper.processors
		}
	}
	return 1
}

// remove returns a list without the first occurrence of a value.
func remove[T comparable](list []T, v T) []T {
	if at := slices.Index(list, v); at >= 0 {
		return slices.Delete(list, at, at+1)
	}
	return list
}
