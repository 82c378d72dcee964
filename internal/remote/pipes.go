package remote

import (
	"errors"
	"os"
	"syscall"
)

// Pipes is a connection made of a file for each direction.
type Pipes struct{ In, Out *os.File }

// Stdio returns standard input and output as a connection for Serve.
func Stdio() (Pipes, error) {
	// Close interrupts only files that do not block.
	err := errors.Join(syscall.SetNonblock(syscall.Stdin, true), syscall.SetNonblock(syscall.Stdout, true))
	return Pipes{os.NewFile(uintptr(syscall.Stdin), "stdin"), os.NewFile(uintptr(syscall.Stdout), "stdout")}, err
}

// Read reads from In.
func (p Pipes) Read(b []byte) (int, error) { return p.In.Read(b) }

// Write writes to Out.
func (p Pipes) Write(b []byte) (int, error) { return p.Out.Write(b) }

// Close closes both files.
func (p Pipes) Close() error { return errors.Join(p.Out.Close(), p.In.Close()) }
