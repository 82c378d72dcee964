// Package usage marks errors in how a command was invoked, which have their own exit code.
//
// A usage error names the flag, the value and what is allowed:
//
//	invalid --nodes 12: must be 1 to 9
package usage

import (
	"errors"
	"fmt"
	"slices"

	"rift/internal/base/cli/nearest"
)

// usageError marks an error as a usage error.
type usageError struct{ error }

// Unwrap returns the marked error.
func (e usageError) Unwrap() error { return e.error }

// Errorf is like fmt.Errorf, but returns a usage error.
func Errorf(format string, args ...any) error { return usageError{fmt.Errorf(format, args...)} }

// Wrap marks err as a usage error without changing its message. Wrap(nil) is nil.
func Wrap(err error) error {
	if err == nil {
		return nil
	}
	return usageError{err}
}

// Is reports whether err is or wraps a usage error.
func Is(err error) bool {
	var marked usageError
	return errors.As(err, &marked)
}

// Find returns the element of all with the given name. If there is none, it returns the same error
// as [OneOf].
func Find[T any](field, given string, all []T, name func(T) string) (T, error) {
	var names []string
	for _, x := range all {
		if name(x) == given {
			return x, nil
		}
		names = append(names, name(x))
	}
	var none T
	return none, notAllowed(field, given, names)
}

// OneOf returns a usage error unless given is one of the allowed values. The error lists them and
// suggests the closest.
func OneOf(field, given string, allowed []string) error {
	if slices.Contains(allowed, given) {
		return nil
	}
	return notAllowed(field, given, allowed)
}

func notAllowed(field, given string, allowed []string) error {
	return Errorf("invalid %s %q%s", field, given, nearest.Hint(given, allowed))
}
