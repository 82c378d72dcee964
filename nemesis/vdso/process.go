//go:build linux && (amd64 || arm64)

package vdso

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// Process is a running process whose clocks can be skewed. Its methods are safe for concurrent use.
type Process struct {
	pid      int
	mem      memory
	function uint64 // address of the vDSO's clock_gettime
	shim     shim

	mu sync.Mutex // held while the blocks change
}

// Able returns an error if this machine does not support skewed clocks. It does not check this
// program's permissions.
func Able() error {
	mem, err := os.Open("/proc/self/mem")
	if err != nil {
		return err
	}
	defer mem.Close()
	img, err := readImage(os.Getpid(), mem)
	if err != nil {
		return err
	}
	_, err = newShim(&img, img.start)
	return err
}

// Attach prepares a process so that its clocks can be skewed, without changing them. It stops the
// process for about a millisecond. If the process already has a shim from an earlier Attach, by
// this or another program, that is reused with its current skew, and the process is not stopped.
// The error is ErrUnsupported, ErrGone, or a permission error.
func Attach(pid int) (*Process, error) {
	p, err := attach(pid, false)
	if err != nil {
		return nil, fmt.Errorf("attach to the clocks of process %d: %w", pid, err)
	}
	return p, nil
}

// attach puts the shim after the vDSO. If there is no room, or ownPage is set, it uses a new page.
func attach(pid int, ownPage bool) (*Process, error) {
	if err := sameTime(pid); err != nil {
		return nil, err
	}
	p, img, err := open(pid)
	if err != nil || p.shim.base != 0 {
		return p, err
	}
	p.Close()
	p = &Process{pid: pid}
	err = whileStopped(pid, func(s *stopped) error {
		var err error
		if p.mem, err = openMemory(pid); err != nil {
			return err
		}
		if err := p.find(&img); err != nil || p.shim.base != 0 { // another program may have been faster
			return err
		}
		return p.patch(s, &img, ownPage)
	})
	if err != nil {
		if p.mem != nil {
			p.Close()
		}
		return nil, err
	}
	return p, nil
}

// execTime is how long a process may have no vDSO because of an exec. On a busy machine, it can
// wait for a processor in the middle of one.
const execTime = 5 * time.Second

// open opens a process's memory, and finds the shim. If there is none, p.shim.base is 0.
func open(pid int) (*Process, image, error) {
	for deadline := time.Now().Add(execTime); ; time.Sleep(time.Millisecond) {
		p, img, err := openNow(pid)
		if !errors.Is(err, errNoVDSO) || time.Now().After(deadline) {
			return p, img, err
		}
	}
}

func openNow(pid int) (*Process, image, error) {
	var img image
	mem, err := openMemory(pid)
	if err != nil {
		return nil, img, err
	}
	p := &Process{pid: pid, mem: mem}
	if err := p.find(&img); err != nil {
		mem.Close()
		return nil, img, err
	}
	return p, img, nil
}

// find reads the process's vDSO, and the shim if there is one.
func (p *Process) find(img *image) (err error) {
	if *img, err = readImage(p.pid, p.mem); err != nil {
		return err
	}
	p.function = img.function[0]
	p.shim, err = findShim(img, p.mem)
	return err
}

// sameTime returns an error if a process has another monotonic clock than this program. With newer
// engines, containers have their own time namespaces. They still have the same clock if the offsets
// of both namespaces are equal.
func sameTime(pid int) error {
	ours, err := os.Readlink("/proc/self/ns/time")
	if errors.Is(err, fs.ErrNotExist) {
		return nil // a kernel without time namespaces
	}
	theirs, err2 := os.Readlink(fmt.Sprintf("/proc/%d/ns/time", pid))
	if err := errors.Join(err, err2); err != nil {
		return gone(err)
	}
	if ours == theirs {
		return nil
	}
	here, err := os.ReadFile("/proc/self/timens_offsets")
	there, err2 := os.ReadFile(fmt.Sprintf("/proc/%d/timens_offsets", pid))
	if err := errors.Join(err, err2); err != nil {
		return gone(err)
	}
	if offsets := strings.Fields(string(there)); !slices.Equal(strings.Fields(string(here)), offsets) {
		return fmt.Errorf("its time namespace has a monotonic clock of its own (offsets in s and ns: %s): %w", strings.Join(offsets, " "), ErrUnsupported)
	}
	return nil
}

// patch writes the shim, moves threads out of the way, and then writes the jumps to the shim.
func (p *Process) patch(s *stopped, img *image, ownPage bool) error {
	base, err := s.room(img, ownPage)
	if err != nil {
		return err
	}
	code, err := newShim(img, base)
	if err != nil {
		return err
	}
	// A thread may still be inside an old shim. Its code is the same. Because of the new sequence
	// number, the thread will read the time again.
	if err := peek(p.mem, base+sequenceAt, code.bytes[sequenceAt:][:1]); err != nil {
		return err
	}
	code.bytes[sequenceAt]++
	if err := poke(p.mem, code.base, code.bytes); err != nil {
		return err
	}
	if err := s.clear(img, code); err != nil {
		return err
	}
	// clock_gettime is last, since the shim is found by it
	for i, entry := range slices.Backward(img.entry[:]) {
		if err := poke(p.mem, entry, jump(entry, code.target[i])); err != nil {
			return err
		}
	}
	p.shim = code
	return nil
}

// in reports whether the stopped program is the one that p was attached to.
func (p *Process) in(s *stopped) bool {
	return s.hasShim(p.shim.base)
}

// Close releases the process. The shim stays, with its skew.
func (p *Process) Close() error {
	return p.mem.Close()
}

// Skewed reports whether a process has a shim, even if its clocks are right. It does not stop the
// process.
func Skewed(pid int) (bool, error) {
	p, _, err := open(pid)
	if err != nil {
		return false, fmt.Errorf("read the clocks of process %d: %w", pid, err)
	}
	defer p.Close()
	return p.shim.base != 0, nil
}

// AwaitEnd waits until a child of this program has exited, but does not reap it. A program that
// skews the clocks of its own children must call AwaitEnd before os.Process.Wait or exec.Cmd.Wait,
// which mistake any stop of a traced child for its exit (waitid(2) reports "ptrace'd stopped tasks
// regardless of options").
func AwaitEnd(pid int) error {
	fd, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return fmt.Errorf("wait for process %d to exit: %w", pid, err)
	}
	defer unix.Close(fd)
	for {
		n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, -1)
		if n > 0 {
			return nil
		}
		if err != unix.EINTR {
			return fmt.Errorf("wait for process %d to exit: %w", pid, err)
		}
	}
}
