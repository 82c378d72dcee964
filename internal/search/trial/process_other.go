//go:build !linux

package trial

import (
	"runtime"
	"syscall"
)

// detached starts a process that a signal from the terminal does not reach. Only Linux can end it
// with this program.
func detached() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

// defaultJobs returns how many simulations this machine can run at once: one for each core.
func defaultJobs() int { return runtime.GOMAXPROCS(0) }

// bindThread does nothing, since only Linux can choose a core.
func bindThread(int) {}
