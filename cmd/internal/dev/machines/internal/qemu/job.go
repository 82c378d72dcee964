//go:build linux

package qemu

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// User is the user ID and the group ID of the ordinary user.
const User = 1000

// Job is a command for a machine.
type Job struct {
	// Script is run by bash in the user's home directory, without input.
	Script string
	// Bin is a directory that the machine can read as /mnt/bin, at the end of its PATH. If it has
	// rift, that is installed in /usr/local/bin.
	Bin string
	// Share is a directory that the machine can write as /mnt/share. Its files keep their owners
	// and modes.
	Share string
	// Output receives the standard output and error of the script.
	Output io.Writer
}

// Run resumes the machine, runs the job on it, and returns the job's exit code. It also returns the
// CPU time that the emulation took.
func (i *Image) Run(ctx context.Context, job Job) (exit int, cpu time.Duration, err error) {
	dir, err := os.MkdirTemp("", "rift-machines-")
	if err != nil {
		return 0, 0, err
	}
	defer os.RemoveAll(dir)
	m, err := job.write(filepath.Join(dir, "job"))
	if err != nil {
		return 0, 0, err
	}
	output, err := os.Open(filepath.Join(m.job, "output"))
	if err != nil {
		return 0, 0, err
	}
	defer output.Close()

	e, err := i.start(ctx, m, "-snapshot", "-incoming", "exec:cat state")
	if err != nil {
		return 0, 0, err
	}
	if err := e.resume(); err != nil {
		return 0, 0, e.close(err)
	}
	if err := errors.Join(follow(job.Output, output, e.exited), ctx.Err()); err != nil {
		return 0, 0, e.close(err)
	}
	cpu = e.cmd.ProcessState.UserTime() + e.cmd.ProcessState.SystemTime()
	status, _ := os.ReadFile(filepath.Join(m.job, "status")) // without it, there is no number
	if exit, err = strconv.Atoi(strings.TrimSpace(string(status))); err != nil {
		err = errors.New("the machine stopped before its command finished")
	}
	return exit, cpu, e.close(err)
}

// write creates dir with the files that scripts/job expects, and returns the job's mounts.
func (j Job) write(dir string) (mounts, error) {
	m := mounts{job: dir}
	var binErr, shareErr error
	m.bin, binErr = filepath.Abs(j.Bin)
	m.share, shareErr = filepath.Abs(j.Share)
	err := errors.Join(binErr, shareErr, os.Mkdir(dir, 0o755), os.Chmod(dir, 0o755))
	for name, text := range map[string]string{"command": j.Script, "output": "", "status": ""} {
		path := filepath.Join(dir, name)
		err = errors.Join(err, os.WriteFile(path, []byte(text), 0o666), os.Chmod(path, 0o666))
	}
	return m, err
}

// follow copies a growing file to w until done is closed.
func follow(w io.Writer, file io.Reader, done <-chan struct{}) error {
	for last := false; !last; {
		select {
		case <-done:
			last = true
		case <-time.After(pollInterval):
		}
		if _, err := io.Copy(w, file); err != nil {
			return fmt.Errorf("copy the command's output: %w", err)
		}
	}
	return nil
}
