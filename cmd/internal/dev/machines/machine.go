//go:build linux

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"

	"rift/harness"
)

// order describes a machine and its command. Each stage passes it to the next as JSON.
type order struct {
	Setting string
	Folder  string // the machine's files; named after its tag
	Bin     string // the directory of the programs to test
	Command []string
}

// machine is a running machine inside of this one.
type machine struct {
	owner  *harness.Owner
	folder string
}

// newMachine returns a machine with a tag. If this program is killed, `rift cleanup` removes the
// rest by that tag.
func newMachine() (*machine, error) {
	owner, err := harness.Claim()
	if err != nil {
		return nil, err
	}
	m := &machine{owner: owner, folder: filepath.Join(harness.DataRoot(), owner.Tag)}
	if err := os.MkdirAll(m.folder, 0o755); err != nil {
		return nil, errors.Join(err, m.remove())
	}
	return m, nil
}

// run boots the machine, runs the order's command in it, and returns the command's exit code. When
// the machine's first process ends, the kernel kills all others.
func (m *machine) run(ctx context.Context, o order, out io.Writer) (exit int, err error) {
	o.Folder = m.folder
	if o.Bin, err = filepath.Abs(o.Bin); err != nil {
		return 0, err
	}
	if _, err := os.Stat(filepath.Join(o.Bin, "rift")); err != nil {
		return 0, fmt.Errorf("-bin: %w; run `make build`", err)
	}
	text, err := json.Marshal(o)
	if err != nil {
		return 0, err
	}
	cmd := exec.CommandContext(ctx, self, stageEnter, string(text))
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, out, out
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: unix.CLONE_NEWNS | unix.CLONE_NEWNET | unix.CLONE_NEWPID | unix.CLONE_NEWUTS | unix.CLONE_NEWIPC,
		Pdeathsig:  syscall.SIGKILL,
	}
	err = cmd.Run()
	if ended, ok := errors.AsType[*exec.ExitError](err); ok && ended.Exited() && ctx.Err() == nil {
		return ended.ExitCode(), nil
	}
	return 0, errors.Join(err, ctx.Err())
}

// self is this program, even if its file has been replaced.
const self = "/proc/self/exe"

// data returns the machine's directory for temporary files, which has the runs of its users.
func (m *machine) data() string { return filepath.Join(m.folder, "tmp") }

// remove removes all files and groups of the machine. Its processes have ended.
func (m *machine) remove() error {
	return errors.Join(removeGroups(m.owner.Tag), os.RemoveAll(m.folder), m.owner.Release())
}
