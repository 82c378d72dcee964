package suite

import (
	"rift/internal/history/testlog"
)

// A Result is that of a command on the real kernel.
type Result struct {
	Tests testlog.Log // with its secrets
	Code  int
	// Killed means that a signal has ended it, and TimedOut that this was for its time limit.
	Killed, TimedOut bool
}
