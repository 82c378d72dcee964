package trial

import (
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"

	"rift/internal/base/host/memory"
)

// detached starts a process that a signal from the terminal does not reach, and that is killed if
// this program dies.
func detached() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}

// defaultJobs returns how many simulations this machine can run at once: one for each core, if it
// has the memory for them.
func defaultJobs() int {
	const each = 2 << 30 // bytes; enough for a cluster of JVMs
	return max(1, min(runtime.GOMAXPROCS(0), int(memory.Limit()/each)))
}

// bindThread confines this thread, and so the processes that it starts, to the nth of the cores
// that it may use. It does nothing for anyCore. A failure only costs time.
func bindThread(nth int) {
	var all, one unix.CPUSet
	if nth == anyCore || unix.SchedGetaffinity(0, &all) != nil {
		return
	}
	for core, left := 0, nth%all.Count(); left >= 0; core++ {
		if !all.IsSet(core) {
			continue
		}
		if left--; left < 0 {
			one.Set(core)
		}
	}
	_ = unix.SchedSetaffinity(0, &one)
}
