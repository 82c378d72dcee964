package main

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"rift/internal/base/atomicfile"
)

// findProcess returns the node's process, or nil if it is not running. The PID file alone proves
// nothing: the process may have exited and its PID been reused, for example after a reboot.
func findProcess(r replica) (*process, error) {
	pid, err := readPID(r.pidFile())
	if err != nil || pid == 0 {
		return nil, err
	}
	p, err := openProcess(pid)
	if err != nil || p == nil {
		return nil, err
	}
	// If p has not ended yet, its PID was not reused, so isNode has checked the process of p.
	if isNode(pid, r) && !p.ended() {
		return p, nil
	}
	p.close()
	return nil, nil
}

// pid returns the ID of the node's process, or 0 if it is not running.
func (r replica) pid() (int, error) {
	p, err := findProcess(r)
	if p == nil {
		return 0, err
	}
	defer p.close()
	return p.pid, nil
}

// isNode reports whether a process is the given node. It must have the node's alias and data
// directory on its command line. The path of the program and the user do not matter.
func isNode(pid int, r replica) bool {
	line, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid)) // empty if it has ended
	if err != nil {
		return false
	}
	args := strings.Split(strings.TrimSuffix(string(line), "\x00"), "\x00")
	if len(args) > 1 && args[1] == nodeCommand {
		args = args[1:]
	}
	if r.gateway { // it has no data, but runs in its directory
		return len(args) > 3 && args[1] == gatewayCommand && args[3] == r.alias && sameFile(fmt.Sprintf("/proc/%d/cwd", pid), r.dir)
	}
	return len(args) > 3 && args[1] == "-id" && args[2] == r.alias && sameFile(args[len(args)-1], r.data())
}

// sameFile reports whether two paths are the same file, even by symbolic links. Equal paths are the
// same file even if it was deleted.
func sameFile(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return a == b || errA == nil && errB == nil && os.SameFile(infoA, infoB)
}

// readPID reads a PID file. It returns 0 if there is none.
func readPID(path string) (int, error) {
	b, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, fmt.Errorf("read the PID file: %w", err)
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(b)))
	if err != nil || pid <= 0 {
		return 0, fmt.Errorf("%s: invalid process ID %q; remove the file if the node is not running", path, clip(string(b)))
	}
	return pid, nil
}

// writePID writes a PID file atomically.
func writePID(path string, pid int) error {
	return atomicfile.WriteFile(path, fmt.Appendln(nil, pid), 0o644)
}

// lock locks a data directory. Only the holder may start or stop nodes in it.
func lock(dataDir string) (unlock func(), err error) {
	f, err := os.Open(dataDir)
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		f.Close()
		if errors.Is(err, unix.EWOULDBLOCK) {
			return nil, fmt.Errorf("another clusterctl is starting or stopping nodes in %s", dataDir)
		}
		return nil, fmt.Errorf("lock %s: %w", dataDir, err)
	}
	return func() { f.Close() }, nil
}
