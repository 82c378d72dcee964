//go:build linux

package local

import (
	"errors"
	"fmt"
	"syscall"

	"golang.org/x/sys/unix"

	"rift/harness/internal/bridge"
	"rift/internal/base/host/userns"
	"rift/nemesis/netspace"
)

// Enclosure is a set of private namespaces for a program. It always includes mount and network
// namespaces, so whatever the program creates there disappears with it, even if it is killed.
type Enclosure struct {
	// User adds a user namespace in which the program is root. An unprivileged user cannot create
	// the other namespaces without it.
	User bool
	// Processes adds a PID namespace. The program is its first process, so the kernel kills all
	// others when it exits.
	Processes bool
}

// Attributes returns the attributes that start a program in the enclosure. The program is killed
// when the starting thread exits.
func (e Enclosure) Attributes() *syscall.SysProcAttr {
	a := &syscall.SysProcAttr{Cloneflags: unix.CLONE_NEWNS | unix.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL}
	if e.Processes {
		a.Cloneflags |= unix.CLONE_NEWPID
	}
	if e.User {
		a.Cloneflags |= unix.CLONE_NEWUSER
		a.UidMappings, a.GidMappings = userns.Users(), userns.Groups()
	}
	return a
}

// Furnish sets up the enclosure from inside, and must be called before anything else. It makes
// mounts private, mounts /run for named network namespaces and /proc for the enclosure's processes,
// and brings up the loopback device.
func (e Enclosure) Furnish() error {
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return fmt.Errorf("make mounts private: %w", err)
	}
	if err := unix.Mount("rift", "/run", "tmpfs", unix.MS_NOSUID|unix.MS_NODEV, "mode=755"); err != nil {
		return fmt.Errorf("mount a private /run: %w", err)
	}
	if e.Processes {
		if err := unix.Mount("proc", "/proc", "proc", unix.MS_NOSUID|unix.MS_NODEV|unix.MS_NOEXEC, ""); err != nil {
			return fmt.Errorf("mount a private /proc: %w", err)
		}
	}
	return errors.Join(bridge.BringLoopbackUp(), netspace.Able())
}
