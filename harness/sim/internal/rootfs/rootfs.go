//go:build linux

// Package rootfs builds the root directories of simulated machines, in a mount namespace of its
// own. A machine sees either this machine's files or those of an image. It can change neither:
// all that it writes goes to memory.
package rootfs

import (
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/hostfiles"
)

// Base holds the directories of all machines. It is mounted over a directory that always exists,
// and that neither the simulation nor its machines need.
const Base = "/sys"

// Capacity is how much each machine may write, including its data.
const Capacity = 4 << 30

// Enter makes the current mount namespace ready. The process must be the first of a PID namespace.
func Enter() error {
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return fmt.Errorf("make mounts private: %w", err)
	}
	// If a container hides parts of its /proc, this is refused, and that /proc stays.
	if err := unix.Mount("proc", "/proc", "proc", unix.MS_NOSUID|unix.MS_NODEV|unix.MS_NOEXEC, ""); err != nil && err != unix.EPERM {
		return fmt.Errorf("mount /proc: %w", err)
	}
	return MountMemory(Base)
}

// MountMemory mounts an empty file system on a directory, which it creates if necessary.
func MountMemory(dir string) error {
	err := os.MkdirAll(dir, 0o755)
	if err == nil {
		err = unix.Mount("rift", dir, "tmpfs", unix.MS_NOSUID, fmt.Sprintf("size=%d,nr_inodes=1m,mode=755", Capacity))
	}
	if err != nil {
		return fmt.Errorf("mount a tmpfs on %s: %w", dir, err)
	}
	return nil
}

// Spec describes a root directory.
type Spec struct {
	Name   string            // of the machine
	Dir    string            // in memory, and the machine's own
	Image  string            // an unpacked image; empty for this machine's files
	Source *hostfiles.Source // of those
	// Copy means that the image is copied into memory, which is slow, instead of being mounted.
	Copy bool
	// Needs lists further paths that will be created.
	Needs []string
	Hosts string // the lines of /etc/hosts
	Pages string // the file that machines see as PagesFile
}

// PagesFile is where each machine has the pages that it shares with the simulation.
const PagesFile = private + "/pages"

// private has what the simulation needs inside a machine.
const private = "/.rift"

// A Root is the root directory of a machine.
type Root struct {
	Path     string
	dir      string
	bound    map[string]string // the real paths of its mounts
	copies   int               // files that have been bound over this machine's
	overlays bool
	watcher  *watcher // may be nil
	*mirror           // nil for an image
}

// Build builds a root directory.
func Build(s Spec) (r *Root, err error) {
	r = &Root{Path: filepath.Join(s.Dir, "root"), dir: s.Dir, bound: make(map[string]string)}
	switch {
	case s.Image == "":
		err = r.mountMirror(s)
	case s.Copy:
		err = r.copyImage(s.Image)
	default:
		err = r.mountImage(s.Image)
	}
	if err == nil {
		err = r.furnish(s)
	}
	if err != nil {
		return nil, fmt.Errorf("build the root directory of %s: %w", s.Name, err)
	}
	return r, nil
}
