//go:build linux && amd64

package kernel

import "time"

// The CPU time that the steps of a simulation typically take, including what programs compute
// between them. Only their ratios matter.
const (
	stopWork  = 40 * time.Microsecond  // a system call or a breakpoint that stops its thread
	offerWork = 9 * time.Microsecond   // a system call that does not
	forkWork  = 500 * time.Microsecond // a new process, and its exit
	dataWork  = 20 * time.Nanosecond   // a byte that a node sends or receives
	codeWork  = 4 * time.Nanosecond    // a byte of code that a process loads
)

// Work estimates the CPU time that the world has taken, from what it has done. Unlike a
// measurement, it is the same whenever a run is repeated, however busy the machine is.
func (w *World) Work() time.Duration { return w.work + time.Duration(w.moved)*dataWork }

// Steps is like Work, but leaves out the cost of the data, which depends mostly on the load.
func (w *World) Steps() time.Duration { return w.work }
