package remote

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"syscall"
)

// ErrLost is the error for calls to a machine whose connection has closed.
var ErrLost = errors.New("the connection to its agent was lost")

var knownErrors = []error{context.Canceled, context.DeadlineExceeded, fs.ErrNotExist, fs.ErrClosed}

// KnownErrors makes errors.Is recognize these errors when they come from an agent. It always
// recognizes a syscall.Errno, fs.ErrNotExist, fs.ErrClosed and the context errors. Call it only
// from an init function.
func KnownErrors(errs ...error) { knownErrors = append(knownErrors, errs...) }

// callError is an error that a function has returned on an agent.
type callError struct {
	Text  string
	Errno syscall.Errno `json:",omitempty"`
	Known []string      `json:",omitempty"` // texts of the known errors that it wraps
}

func newCallError(err error) *callError {
	if err == nil {
		return nil
	}
	e := &callError{Text: err.Error()}
	errors.As(err, &e.Errno)
	for _, known := range knownErrors {
		if errors.Is(err, known) {
			e.Known = append(e.Known, known.Error())
		}
	}
	return e
}

func (e *callError) Error() string { return e.Text }

func (e *callError) Unwrap() (errs []error) {
	if e.Errno != 0 {
		errs = append(errs, e.Errno)
	}
	for _, known := range knownErrors {
		if slices.Contains(e.Known, known.Error()) {
			errs = append(errs, known)
		}
	}
	return errs
}
