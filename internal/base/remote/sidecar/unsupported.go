//go:build !linux

package sidecar

import (
	"errors"
	"io"
	"os/exec"
)

var errLinux = errors.New("agents require Linux")

// Serve fails on this platform.
func Serve(io.ReadWriteCloser, string, func() *exec.Cmd) error { return errLinux }

// Enter fails on this platform.
func Enter() error { return errLinux }
