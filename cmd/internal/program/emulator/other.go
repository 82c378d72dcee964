//go:build !linux || !amd64

package emulator

import (
	"context"
	"errors"
	"io"
)

// A Machine can be emulated only on Linux for x86-64.
type Machine struct{}

// Find returns [errors.ErrUnsupported].
func Find() (Machine, error) { return Machine{}, errors.ErrUnsupported }

// Run returns [errors.ErrUnsupported].
func (Machine) Run(context.Context, []string, io.Writer, io.Writer) (exit int, err error) {
	return 0, errors.ErrUnsupported
}

// Init returns [errors.ErrUnsupported].
func Init() error { return errors.ErrUnsupported }
