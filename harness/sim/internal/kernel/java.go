//go:build linux && amd64

package kernel

import (
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/java"
	"rift/harness/sim/internal/tracee"
)

// Java compiles a program while it runs, so its code can have no breakpoints. Each of its classes
// is rewritten instead, when its loader passes it to the virtual machine.

// javaProgram is the state of a Java program's hooks.
type javaProgram struct {
	hooked bool // it has the class java.HookClass
	places []java.Place
	passed map[int]*place // by their numbers
}

// enterClassDefinition handles a call of JVM_DefineClassWithSource. Before the first, it returns a
// function that adds the hook's class, after which the thread makes the call again.
func (t *thread) enterClassDefinition() (wait func()) {
	const largest = 1 << 19
	r, regs := &t.process.text.runtime, &t.Regs
	if r.java == nil {
		r.java = &javaProgram{passed: make(map[int]*place)}
		return func() { r.java.hooked, r.dumpsOn = t.defineHookClass(regs.Rdi), unix.SIGQUIT }
	}
	loader, size := regs.Rdx, int(int32(regs.R8))
	if !r.java.hooked || loader == 0 || size < 0 || size > largest {
		return nil
	}
	file, places := java.Instrument(tracee.ReadAll[byte](t.Thread, regs.Rcx, size), len(r.java.places))
	if at := t.allocate(file); at != 0 {
		regs.Rcx, regs.R8, r.java.places = at, uint64(len(file)), append(r.java.places, places...)
		t.RegsChanged()
	}
	return nil
}

// defineHookClass defines the hook's class through a JNIEnv, and reports whether it could.
func (t *thread) defineHookClass(env uint64) bool {
	const defineClass, exceptionClear, registerNatives = 5, 17, 215 // among the functions of JNI
	call := func(function uint64, args ...uint64) uint64 {
		return t.call(load[uint64](t, load[uint64](t, env)+function*tracee.WordSize), append([]uint64{env}, args...)...)
	}
	text := func(s string) uint64 { return t.allocate([]byte(s + "\x00")) }
	file := java.Hook()
	method := t.allocate(tracee.Bytes([]uint64{text(java.StopMethod), text(java.StopDescriptor), tracee.HookAddress}))
	class := call(defineClass, text(java.HookClass), 0, t.allocate(file), uint64(len(file)))
	if class == 0 || int32(call(registerNatives, class, method, 1)) != 0 {
		call(exceptionClear)
		return false
	}
	return true
}

// serveJava serves the current call if the hook's class has made it, and reports whether it has.
func (t *thread) serveJava() (result int64, served bool) {
	const passTime = 5 * time.Nanosecond
	j, number := t.process.text.runtime.java, t.int(2)
	if t.nr != tracee.HookCall || j == nil || uint(number) >= uint(len(j.places)) {
		return 0, false
	}
	if p := j.places[number]; j.passed[number] == nil {
		j.passed[number] = t.newLine(sourceLine{function: p.Method, at: p.Line, before: p.Before, passTime: passTime}, p.Sync)
	}
	passes, wait := t.passLine(j.passed[number])
	if wait != nil {
		wait()
	}
	return int64(passes), true
}
