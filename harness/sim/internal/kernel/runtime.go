//go:build linux && amd64

package kernel

import (
	"maps"
	"slices"

	"golang.org/x/sys/unix"

	"rift/harness/history"
	"rift/harness/sim/internal/code"
	"rift/harness/sim/internal/tracee"
	"rift/harness/sim/internal/x86"
)

// This file installs hooks in the runtimes of Python and Java. It stops a thread at one of their
// exported functions, and calls others from there. So a program needs no option or variable.

// A languageRuntime is the state of the hooks in a process.
type languageRuntime struct {
	exports   map[string]uint64 // the addresses of the functions in [code.Identity.Exports]
	entries   map[uint64]runtimeEntry
	free      tracee.Span  // see allocate
	python    tracee.Span  // the interpreter's code
	firstLine uint64       // the address of the first name that Python's hooks have passed
	java      *javaProgram // nil until a class is defined
	// startsJava means that it runs Java, and its own code has started no thread.
	startsJava bool
	dumpsOn    unix.Signal // makes it print the stacks of its threads; may be 0
}

// A runtimeEntry is a breakpoint at the start of a function.
type runtimeEntry struct {
	original byte
	// enter returns nil if the thread continues into the function. Otherwise it waits there, and
	// then begins at the function's first instruction again.
	enter func(*thread) (wait func())
}

func (r languageRuntime) clone() languageRuntime {
	r.exports, r.entries = maps.Clone(r.exports), maps.Clone(r.entries)
	return r
}

// addExports notes the functions that a new mapping of a file exports, and sets the breakpoints
// that they allow. A command always gets the hooks, since they also end its busy waits.
func (t *thread) addExports(id code.Identity, m tracee.Mapping) {
	w, r := t.world, &t.process.text.runtime
	if r.startsJava = r.startsJava || id.Java && !id.Library; len(id.Exports) == 0 || w.holds.command == nil && w.temper.holds.share == 0 {
		return
	}
	if r.exports == nil {
		r.exports, r.entries = make(map[string]uint64), make(map[uint64]runtimeEntry)
	}
	wasPython := r.isPython()
	for name, offset := range id.Exports {
		if offset-m.Offset < m.End-m.Start && r.exports[name] == 0 {
			r.exports[name] = m.Start + offset - m.Offset
		}
	}
	has := func(name string) bool { return r.exports[name]-m.Start < m.End-m.Start }
	if has(code.PythonExports[0]) {
		r.python = m.Span()
	}
	if r.isPython() && !wasPython {
		t.addEntry(r.exports[code.ThreadStart], (*thread).enterThreadStart)
	}
	if has(code.ClassDefinition) {
		t.addEntry(r.exports[code.ClassDefinition], (*thread).enterClassDefinition)
	}
}

// isPython reports whether the process has all the functions that Python's hooks need.
func (r *languageRuntime) isPython() bool {
	return r.exports[code.ThreadStart] != 0 && !slices.ContainsFunc(code.PythonExports, func(name string) bool { return r.exports[name] == 0 })
}

func (t *thread) addEntry(at uint64, enter func(*thread) func()) {
	if original := load[byte](t, at); original != x86.Trap {
		t.process.text.runtime.entries[at] = runtimeEntry{original, enter}
		t.Patch(at, []byte{x86.Trap})
	}
}

func (t *thread) removeEntry(at uint64) {
	entries := t.process.text.runtime.entries
	t.Patch(at, []byte{entries[at].original})
	delete(entries, at)
}

// call calls a C function in a thread that stands at a runtimeEntry, and returns its result. It
// serves the thread's system calls meanwhile. The result is 0 if the thread is dead.
func (t *thread) call(function uint64, args ...uint64) (result uint64) {
	if t.dead {
		return 0
	}
	saved := t.Regs
	for t.Enter(function, args...); t.runToCall(); {
		if nr, args := t.Args(); nr == tracee.ReturnCall {
			t.Jump(saved)
			return args[0]
		}
		if t.serve(); !t.awaitTurn() {
			break
		}
	}
	return 0
}

// allocate copies some data into the process for good, and returns its address. That is 0 if there
// is no data, or no memory. The thread must stand at a runtimeEntry.
func (t *thread) allocate(data []byte) (at uint64) {
	const least, alignment = 256 << 10, 8
	free, size := &t.process.text.runtime.free, uint64(len(data)+alignment-1)&^(alignment-1)
	if t.dead || size == 0 || isLarge(size) {
		return 0
	}
	if size > free.Len {
		start := t.InjectAnywhere(unix.SYS_MMAP, 0, max(size, least), writable, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS)
		if start < 0 {
			return 0
		}
		*free = tracee.Span{Addr: uint64(start), Len: max(size, least)}
	}
	at, *free = free.Addr, tracee.Span{Addr: free.Addr + size, Len: free.Len - size}
	t.Store(at, data)
	return at
}

// serveHook serves the current call if a hook has made it, and reports whether one has. Such a call
// takes no time, and does not end the thread's turn.
func (t *thread) serveHook() bool {
	result, served := t.servePython()
	if !served {
		result, served = t.serveJava()
	}
	if report := t.world.OnReport; t.nr == unix.SYS_WRITE && t.int(0) == history.ReportFD && report != nil {
		data := tracee.ReadAll[byte](t.Thread, t.args[1], int(min(t.args[2], history.MaxReport)))
		report(data)
		result, served = int64(len(data)), true
	}
	if served && !t.dead {
		t.urgent = true
		t.Return(result)
	}
	return served
}

// DumpThreads makes the machine's Go, Java and Python programs print where their threads are, which
// ends those in Go. It returns the stacks of the other programs that have code of their own.
func (m *Machine) DumpThreads() (stacks []history.Stack) {
	for _, p := range slices.Clone(m.processes) {
		own := slices.ContainsFunc(p.text.images, func(i *image) bool { return !i.interpreter })
		switch sig := p.text.runtime.dumpsOn; {
		case p.halted: // where it has stopped differs from run to run
		case p.monitor.exists:
			p.Signal(unix.SIGQUIT)
		case sig != 0 && p.handles(sig):
			p.Signal(sig)
		case own:
			stacks = append(stacks, p.dumpStacks(p.threads...).Threads...)
		}
	}
	return stacks
}

func (p *Process) handles(sig unix.Signal) bool {
	_, handled := p.threads[0].Actions()
	return handled&bit(sig) != 0
}
