//go:build !linux

package interrupt

// AbortIfFrozen does nothing, since it needs Linux's timers.
func AbortIfFrozen() (done func()) { return func() {} }
