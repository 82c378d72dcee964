//go:build linux && amd64

package kernel

import (
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/link"
	"rift/harness/sim/internal/tracee"
)

// Asynchronous requests are served by workers. A worker is a thread that exists only here: it
// shares the memory and the descriptors of a process, and runs the handlers of ordinary calls, so
// a request meets the same faults as the call. The seed picks among workers and threads alike.
// Like a device, a worker continues while its process is stopped, and it takes no signals.

// A worker is what such a thread has beyond the others.
type worker struct {
	cancelable bool // it is blocked in await
	canceled   bool // that wait must end
}

// startWorker runs serve in a new worker of the thread's process, and returns when that blocks.
func (t *thread) startWorker(serve func(w *thread)) {
	p := t.process
	w := &thread{Thread: &tracee.Thread{ID: p.id}, world: t.world, machine: t.machine, process: p, worker: new(worker)}
	w.task = newTask(func() {
		w.world.thread = w
		serve(w)
		w.retire()
		p.async.workers = remove(p.async.workers, w)
	})
	p.async.workers = append(p.async.workers, w)
	w.runNow()
}

// runNow runs a worker out of turn, until it blocks.
func (t *thread) runNow() {
	defer func(outer *thread) { t.world.thread = outer }(t.world.thread)
	t.wake()
	t.world.resume(t.task)
}

// retire notes that a worker is gone.
func (t *thread) retire() {
	t.dead, t.signaled = true, false
	t.requeue()
}

// blockWorker is the step of await in which a worker blocks.
func (t *thread) blockWorker() {
	t.worker.cancelable = true
	if t.block(); !t.worker.canceled {
		t.borrow() // now, since handlers do not expect to block between a wait and an injected call
	}
	t.worker.cancelable = false
}

// cancelWait ends the wait of a cancelable worker with EINTR, and runs it until it blocks again.
func (t *thread) cancelWait() {
	t.worker.canceled = true
	t.runNow()
}

// queueAtDisk lets the time pass until the disk begins a request. The times differ widely, so that
// requests overtake each other.
func (t *thread) queueAtDisk() {
	const shortest = 5 * time.Microsecond
	if longest := t.machine.SyncTime; longest > 0 {
		t.sleep(link.RandomTime(t.machine.random, shortest, longest))
	}
}

// borrow returns a thread that can make a call for a worker, or nil if the worker is dead. One that
// waits in vfork cannot.
func (t *thread) borrow() *thread {
	for !t.dead {
		for _, other := range t.process.threads {
			if !slices.ContainsFunc(t.machine.processes, func(p *Process) bool { return p.lender == other }) {
				return other
			}
		}
		t.sleep(timerSlack)
	}
	return nil
}

// Inject is like [tracee.Thread.Inject], and also works for a worker.
func (t *thread) Inject(nr int, args ...uint64) int64 {
	if t.worker == nil {
		return t.Thread.Inject(nr, args...)
	}
	other := t.borrow()
	if other == nil {
		return failure(unix.EINTR)
	}
	scratch := load[[unix.SizeofMsghdr]byte](t, tracee.Scratch) // Suspend uses less than that
	state, remote := other.Suspend(other.clearID)
	defer remote.Resume(state)
	store(t, tracee.Scratch, scratch)
	return remote.Try(nr, args...)
}

// InjectAnywhere is like [tracee.Thread.InjectAnywhere], and also works for a worker.
func (t *thread) InjectAnywhere(nr int, args ...uint64) int64 {
	if t.worker == nil {
		return t.Thread.InjectAnywhere(nr, args...)
	}
	return t.Inject(nr, args...)
}
