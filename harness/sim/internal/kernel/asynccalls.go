//go:build linux && amd64

package kernel

// asyncIO is the asynchronous I/O of a process. A child inherits none of it.
type asyncIO struct {
	workers  []*thread
	contexts []*aioContext
	spare    []uint64 // the addresses of memory for placeCopies
}

// endAsyncIO is called when a process exits or replaces its program.
func (p *Process) endAsyncIO() {
	for _, w := range p.async.workers {
		w.retire()
		p.machine.world.resumeSoon(w.task)
	}
	p.async = asyncIO{}
}

// asyncCalls is the part of the table that has Linux AIO and io_uring.
func asyncCalls() []call {
	return []call{
		simulate("io_setup", (*thread).aioSetup).except("The ring must not be moved with `mremap`, and `/proc/sys/fs/aio-nr` stays 0."),
		simulate("io_submit", onContext((*thread).aioSubmit)).
			except("`RWF_NOWAIT` never makes a request for a file fail. Requests that have not begun when their process exits are dropped. " +
				"Memory that is mapped without `PROT_READ` cannot be written to a file, and reading a signalfd is refused."),
		simulate("io_getevents io_pgetevents", onContext((*thread).aioGetEvents)),
		simulate("io_cancel", onContext((*thread).aioCancel)),
		simulate("io_destroy", onContext((*thread).aioDestroy)),
		simulate("io_uring_setup", (*thread).ringSetup).opening().
			except("`SQPOLL`, `R_DISABLED`, large entries and the program's own memory are refused. " +
				"`IOPOLL` has no effect, `SINGLE_ISSUER` is not enforced, and `DEFER_TASKRUN` defers nothing. A mapping does not keep a ring open."),
		simulate("io_uring_enter", onRing((*thread).ringEnter)).
			except("Provided buffers, direct descriptors, multishot requests other than polls, updates of polls and of linked timeouts, " +
				"zero-copy, `MSG_RING`, `URING_CMD`, `OPENAT2`, `SPLICE`, `TEE`, extended attributes and reading a signalfd are refused. " +
				"The other operations differ as their calls do. `STATX` has only the fields of `stat`, `FSYNC` syncs the whole file, " +
				"and `RWF_NOWAIT` never makes a request for a file fail. " +
				"A request continues while its process is stopped, and ends with it rather than with its thread. inotify does not report writes to registered files."),
		simulate("io_uring_register", onRing((*thread).ringRegister)).
			except("All but files, buffers, eventfds and the probe is refused, and so are tags. A buffer is not pinned, so it must stay mapped. " +
				"A ring and a socket that keep each other open are never closed."),
	}
}
