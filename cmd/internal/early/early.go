// Package early makes the initializers of rift's other packages cheaper, by running before them.
//
// Go initializes the first package in alphabetical order whose imports are ready. So this one comes
// before package time, and before all that need it, as long as it imports only runtime and syscall.
package early

import (
	"runtime"
	"syscall"
)

// ballast makes the heap look larger. With a small one, Go would collect several times before main,
// and dozens of times for each run. It takes no memory, since nothing touches it.
var ballast []byte

// The initializer of Testcontainers reads about every process in this directory, to name a session
// that Rift does not use.
const procVariable = "HOST_PROC"

var proc, hadProc = syscall.Getenv(procVariable)

func init() {
	if _, tuned := syscall.Getenv("GOGC"); !tuned { // as for the processes of a simulation
		ballast = make([]byte, 32<<20)
	}
	_ = syscall.Setenv(procVariable, "/dev/null") // the name and the value are valid
}

// End restores the environment. It must be called before that is used.
func End() {
	if _ = syscall.Unsetenv(procVariable); hadProc {
		_ = syscall.Setenv(procVariable, proc)
	}
	runtime.KeepAlive(ballast)
}
