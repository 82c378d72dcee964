//go:build !linux

package process

import (
	"errors"
	"os"
	"os/exec"
	"syscall"
)

// attributes start a process in a group of its own.
func attributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

// again returns nil: a pipe cannot be opened a second time here.
func again(*os.File) *os.File { return nil }

// awaitEnd does nothing: on this platform, waiting for a process also reaps it.
func awaitEnd(int) {}

// unread returns 0: this platform cannot report it.
func unread(syscall.RawConn) int { return 0 }

// enterImage fails: this platform cannot run the programs of an image.
func enterImage(*exec.Cmd, string) error {
	return errors.New("client-in-image needs Linux; install the client's libraries on this machine instead")
}
