//go:build linux && (amd64 || arm64)

package vdso

import (
	"bytes"
	"debug/elf"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/need"
)

func TestAble(t *testing.T) {
	if err := Able(); err != nil {
		t.Fatal(err)
	}
}

func TestAttachKeepsClocksRight(t *testing.T) {
	c := startChild(t, "idle")
	p := c.attach()
	checkRight(t, c)
	r := read(t, p)
	checkOffset(t, "the wall clock", r.Wall, 0, r.Error)
	checkOffset(t, "the monotonic clock", r.Monotonic, 0, r.Error)
}

func TestAttachFindsExistingShim(t *testing.T) {
	c := startChild(t, "idle")
	if skewed, err := Skewed(c.pid()); skewed || err != nil {
		t.Fatalf("before: %v, %v", skewed, err)
	}
	first := c.attach()
	set(t, first, Skew{Wall: Clock{Offset: time.Hour}})
	first.Close()
	if skewed, err := Skewed(c.pid()); !skewed || err != nil {
		t.Fatalf("after: %v, %v", skewed, err)
	}
	second := c.attach()
	r := read(t, second)
	checkOffset(t, "the wall clock", r.Wall, time.Hour, r.Error)
	if err := second.Heal(); err != nil {
		t.Fatal(err)
	}
	checkSkewed(t, c, second)
}

func TestRestore(t *testing.T) {
	c := startChild(t, "idle")
	original := imageOf(t, c.pid())
	for range 3 {
		p := c.attach()
		set(t, p, Skew{Wall: Clock{Offset: time.Hour}, Monotonic: Clock{Rate: 0.5}})
		checkSkewed(t, c, p)
		if err := Restore(c.pid()); err != nil {
			t.Fatal(err)
		}
		if skewed, err := Skewed(c.pid()); skewed || err != nil {
			t.Fatalf("after Restore: %v, %v", skewed, err)
		}
		checkRight(t, c)
		if now := imageOf(t, c.pid()); string(now.bytes[:now.used]) != string(original.bytes[:original.used]) {
			t.Fatal("the vDSO is not the original one")
		}
	}
	if err := Restore(c.pid()); err != nil {
		t.Errorf("Restore of a process without a shim: %v", err)
	}
}

// Some kernels, such as Ubuntu 22.04's, have functions that are a single jump.
func TestFunctionsThatAreOneJump(t *testing.T) {
	c := startChild(t, "idle")
	makeFunctionsJumps(t, c.pid())
	checkRight(t, c)
	if skewed, err := Skewed(c.pid()); skewed || err != nil {
		t.Fatalf("before Attach: %v, %v", skewed, err)
	}
	w, err := NewWatch(c.pid())
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	if v, err := w.Look(); err != nil || v.Wall != (Course{Rate: 1}) {
		t.Errorf("Look before Attach: %+v, %v", v, err)
	}
	original := imageOf(t, c.pid())
	p := c.attach()
	set(t, p, Skew{Wall: Clock{Offset: time.Hour}})
	checkSkewed(t, c, p)
	r := read(t, c.attach())
	checkOffset(t, "the wall clock", r.Wall, time.Hour, r.Error)
	if err := Restore(c.pid()); err != nil {
		t.Fatal(err)
	}
	checkRight(t, c)
	if now := imageOf(t, c.pid()); !bytes.Equal(now.bytes[:now.used], original.bytes[:original.used]) {
		t.Error("the vDSO is not the original one")
	}
}

// makeFunctionsJumps begins each function of a process's vDSO with a jump to its first
// instructions. It moves those to spareRoom.
func makeFunctionsJumps(t *testing.T, pid int) {
	t.Helper()
	img := imageOf(t, pid)
	at := spareRoom(t, img)
	err := whileStopped(pid, func(s *stopped) error {
		var copies shim
		for i, entry := range img.entry {
			code, err := relocate(img.at(entry), entry, at)
			if err = errors.Join(err, poke(s.mem, at, code), poke(s.mem, entry, jump(entry, at))); err != nil {
				return err
			}
			copies.moved[i] = at
			at += uint64(len(code))
		}
		return s.clear(&img, copies)
	})
	if err != nil {
		t.Fatal(err)
	}
}

// spareRoom returns the address of the vDSO's notes, which a running process does not read.
func spareRoom(t *testing.T, img image) uint64 {
	t.Helper()
	file, err := elf.NewFile(bytes.NewReader(img.bytes))
	if err != nil {
		t.Fatal(err)
	}
	return img.start + file.Section(".note").Offset
}

// Since Linux 6.15, a kernel can be built to seal the vDSO of every process.
func TestSealedVDSO(t *testing.T) {
	c := startChild(t, "idle")
	if err := onVDSO(t, c.pid(), unix.SYS_MSEAL, 0); err != nil {
		need.Kernel(t, fmt.Errorf("mseal: %w", err))
	}
	p := c.attach()
	set(t, p, Skew{Wall: Clock{Offset: time.Hour}})
	checkSkewed(t, c, p)
	if err := Restore(c.pid()); err != nil {
		t.Fatal(err)
	}
	checkRight(t, c)
}

// onVDSO makes a process make a system call with the address and size of its vDSO, and flags. It
// returns the call's error.
func onVDSO(t *testing.T, pid int, number, flags uint64) error {
	t.Helper()
	img := imageOf(t, pid)
	var result uint64
	err := whileStopped(pid, func(s *stopped) (err error) {
		result, err = s.syscall(img.entry[0], number, [6]uint64{img.start, uint64(len(img.bytes)), flags})
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if result != 0 {
		return unix.Errno(-result)
	}
	return nil
}

// A thread that has to make a call while it sleeps then sleeps for the rest of its time. It does
// not start over.
func TestSleepResumes(t *testing.T) {
	need.Root(t, "patching another process")
	cmd := exec.Command(need.Program(t, "sleep"), "3600")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = cmd.Process.Kill(), cmd.Wait() }() // the error is that it was killed
	// blockedIn waits until the process sleeps in one of two system calls, and returns that one.
	blockedIn := func() (number int) {
		for number != unix.SYS_CLOCK_NANOSLEEP && number != unix.SYS_RESTART_SYSCALL {
			time.Sleep(time.Millisecond)
			state := threadState(cmd.Process.Pid, cmd.Process.Pid)
			call, err := os.ReadFile(fmt.Sprintf("/proc/%d/syscall", cmd.Process.Pid))
			if err != nil || state == "Z" {
				t.Fatalf("the process is in state %s: %v", state, err)
			}
			if state == "S" {
				_, _ = fmt.Sscan(string(call), &number) // it may say "running" by now
			}
		}
		return number
	}
	blockedIn()
	p, err := attach(cmd.Process.Pid, true)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	if blockedIn() != unix.SYS_RESTART_SYSCALL {
		t.Error("the sleep has started over")
	}
}

func imageOf(t *testing.T, pid int) image {
	t.Helper()
	p, img, err := open(pid)
	if err != nil {
		t.Fatal(err)
	}
	p.Close()
	return img
}

func TestRestoreNeverStepsBack(t *testing.T) {
	c := startChild(t, "idle")
	p := c.attach()
	set(t, p, Skew{Wall: Clock{Offset: time.Hour}, Monotonic: Clock{Offset: time.Minute}})
	if err := Restore(c.pid()); err == nil || !strings.Contains(err.Error(), "must not step back") {
		t.Errorf("Restore with the monotonic clock ahead: %v", err)
	}
	r := read(t, p)
	checkOffset(t, "the wall clock", r.Wall, 0, r.Error)
	checkOffset(t, "the monotonic clock", r.Monotonic, time.Minute, r.Error)
}

// If there is no room after the vDSO, the shim gets its own page.
func TestShimOnItsOwnPage(t *testing.T) {
	c := startChild(t, "busy")
	p, err := attach(c.pid(), true)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	img := imageOf(t, c.pid())
	if p.shim.base >= img.start && p.shim.base < img.start+uint64(len(img.bytes)) {
		t.Fatalf("the shim is at %#x, inside the vDSO", p.shim.base)
	}
	set(t, p, Skew{Wall: Clock{Offset: time.Hour}})
	checkSkewed(t, c, p)
	r := read(t, c.attach())
	checkOffset(t, "the wall clock", r.Wall, time.Hour, r.Error)
}

// There is room for only so many pages near the vDSO.
func TestOwnPageIsReused(t *testing.T) {
	c := startChild(t, "idle")
	var bases [2]uint64
	for i := range bases {
		p, err := attach(c.pid(), true)
		if err != nil {
			t.Fatal(err)
		}
		checkRight(t, c)
		set(t, p, Skew{Wall: Clock{Offset: time.Hour}})
		checkSkewed(t, c, p)
		if err := errors.Join(p.Close(), Restore(c.pid())); err != nil {
			t.Fatal(err)
		}
		bases[i] = p.shim.base
	}
	if bases[0] != bases[1] {
		t.Errorf("the first shim was at %#x, the second at %#x", bases[0], bases[1])
	}
}

func TestRestartHasRightClocks(t *testing.T) {
	c := startChild(t, "idle")
	p := c.attach()
	set(t, p, Skew{Wall: Clock{Offset: time.Hour}})
	if err := c.cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	<-c.ended
	if err := p.Set(Skew{}); !errors.Is(err, ErrGone) {
		t.Errorf("Set of an ended process: %v", err)
	}
	if _, err := p.Read(); !errors.Is(err, ErrGone) {
		t.Errorf("Read of an ended process: %v", err)
	}
	if _, err := Attach(c.pid()); !errors.Is(err, ErrGone) {
		t.Errorf("Attach to an ended process: %v", err)
	}
	if err := Restore(c.pid()); !errors.Is(err, ErrGone) {
		t.Errorf("Restore of an ended process: %v", err)
	}
	again := startChild(t, "idle")
	checkRight(t, again)
	if skewed, err := Skewed(again.pid()); skewed || err != nil {
		t.Errorf("a new process: %v, %v", skewed, err)
	}
}

func TestExecHasRightClocks(t *testing.T) {
	c := startChild(t, "idle")
	p := c.attach()
	set(t, p, Skew{Wall: Clock{Offset: time.Hour}})
	checkSkewed(t, c, p)
	c.ask("exec")
	checkRight(t, c)
	if err := p.Set(Skew{}); !errors.Is(err, ErrGone) {
		t.Errorf("Set after an exec: %v", err)
	}
	if _, err := p.Read(); !errors.Is(err, ErrGone) {
		t.Errorf("Read after an exec: %v", err)
	}
	checkSkewed(t, c, c.attach())
}

func TestNoSuchProcess(t *testing.T) {
	need.Root(t, "patching another process")
	const none = 1 << 22 // larger than any PID
	if _, err := Attach(none); !errors.Is(err, ErrGone) {
		t.Errorf("Attach: %v", err)
	}
	if _, err := Skewed(none); !errors.Is(err, ErrGone) {
		t.Errorf("Skewed: %v", err)
	}
	const kthreadd = 2
	if comm, err := os.ReadFile("/proc/2/comm"); err == nil && string(comm) == "kthreadd\n" {
		if skewed, err := Skewed(kthreadd); skewed || err == nil {
			t.Errorf("Skewed of a kernel thread: %v, %v", skewed, err)
		}
	}
}
