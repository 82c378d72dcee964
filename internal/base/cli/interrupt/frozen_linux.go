package interrupt

import (
	"runtime"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// AbortIfFrozen aborts the process if its goroutines can no longer run, until done is called. That
// happens when the garbage collector waits for code that cannot be preempted, such as a loop in
// compiled WebAssembly. No Go code could then respond to a signal, so a kernel timer does it.
func AbortIfFrozen() (done func()) {
	return abortAfter(max(SaveTime, time.Duration(runtime.GOMAXPROCS(0))*time.Second))
}

// abortAfter raises SIGABRT if the process uses that much CPU time while a goroutine fails to reset
// a timer. CPU time does not pass while the process is suspended, or waits on a busy machine.
func abortAfter(limit time.Duration) (done func()) {
	event := struct { // struct sigevent, which asks for a signal by default
		_      uintptr
		signal int32
		_      [60]byte
	}{signal: int32(unix.SIGABRT)}
	var timer int32
	if _, _, errno := unix.Syscall(unix.SYS_TIMER_CREATE, unix.CLOCK_PROCESS_CPUTIME_ID,
		uintptr(unsafe.Pointer(&event)), uintptr(unsafe.Pointer(&timer))); errno != 0 {
		return func() {} // the program works without it
	}
	reset := func() {
		left := unix.ItimerSpec{Value: unix.NsecToTimespec(int64(limit))}
		_, _, _ = unix.Syscall6(unix.SYS_TIMER_SETTIME, uintptr(timer), 0, uintptr(unsafe.Pointer(&left)), 0, 0, 0) // the arguments are valid
	}
	reset()
	stop := make(chan struct{})
	go func() {
		for tick := time.Tick(limit / 100); ; {
			select {
			case <-tick:
				reset()
			case <-stop:
				_, _, _ = unix.Syscall(unix.SYS_TIMER_DELETE, uintptr(timer), 0, 0)
				return
			}
		}
	}()
	return func() { stop <- struct{}{} }
}
