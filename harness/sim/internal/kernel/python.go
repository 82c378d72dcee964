//go:build linux && amd64

package kernel

import (
	"cmp"
	_ "embed"
	"fmt"
	"path"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/history"
)

// A thread that is held inside CPython keeps the global interpreter lock, so no other can overtake
// it. Python's own hooks for lines therefore call the simulation, and wait without that lock.

//go:embed python.py
var pythonHook string

const (
	// lineMark is in the first argument of getpriority or getpgid if that stands for a line. The
	// rest of the arguments is the address of the line's name. getpgid has only its bits 3 to 32.
	lineMark = 1 << 30
	// waitFD is the descriptor that a thread then syncs, if it must wait.
	waitFD = history.ReportFD + 1
	// dumpSignal makes Python report the stacks of its threads.
	dumpSignal = unix.Signal(lastSignal - 1)
)

// enterThreadStart handles a call of pthread_create in a Python program. If the interpreter has
// made it, this returns a function that installs the hooks.
func (t *thread) enterThreadStart() (wait func()) {
	const statements = 257 // Py_file_input
	r := &t.process.text.runtime
	if caller := load[uint64](t, t.Regs.Rsp); caller-r.python.Addr >= r.python.Len {
		return nil
	}
	t.removeEntry(t.Regs.Rip)
	return func() {
		call := func(name string, args ...uint64) uint64 { return t.call(r.exports[name], args...) }
		source := t.allocate(fmt.Appendf(nil, "LINE_MARK, WAIT_FD, REPORT_FD, DUMP_SIGNAL = %d, %d, %d, %d\nexec(compile(%q, '<rift>', 'exec'))\x00",
			lineMark, waitFD, history.ReportFD, dumpSignal, pythonHook))
		if source == 0 || int32(call("PyGILState_Check")) == 0 {
			return
		}
		globals := call("PyDict_New")
		if r.dumpsOn = dumpSignal; call("PyRun_StringFlags", source, statements, globals, globals, 0) == 0 {
			call("PyErr_Clear")
		}
	}
}

// servePython serves the current call if the hooks have made it, and reports whether they have.
func (t *thread) servePython() (result int64, served bool) {
	const lineTime = 100 * time.Nanosecond
	switch {
	case t.nr == unix.SYS_FSYNC && t.int(0) == waitFD && t.lineWait != nil:
		wait := t.lineWait
		t.lineWait = nil
		wait()
		return 0, true
	case t.nr != unix.SYS_GETPRIORITY && t.nr != unix.SYS_GETPGID || t.int(0) < lineMark:
		return 0, false
	}
	r, address := &t.process.text.runtime, uint64(t.int(0)-lineMark)<<31|uint64(t.int(1))
	if t.nr == unix.SYS_GETPGID {
		if r.firstLine == 0 { // it is the program's own call
			return 0, false
		}
		address = r.firstLine>>33<<33 | uint64(t.int(0)-lineMark)<<3
	}
	r.firstLine = cmp.Or(r.firstLine, address)
	name := t.LoadString(address)
	lines := t.machine.pythonLines
	if lines[name] == nil {
		function, file, _ := strings.Cut(name, " ")
		lines[name] = t.newLine(sourceLine{function: function, at: path.Base(file), passTime: lineTime}, true)
	}
	var passes int
	if passes, t.lineWait = t.passLine(lines[name]); t.lineWait != nil {
		result = 1
	}
	return result + 2*int64(passes), true
}
