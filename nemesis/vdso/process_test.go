//go:build linux && amd64

package vdso

import (
	"bytes"
	"debug/elf"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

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
// instructions. It moves those into the unwind tables, which the process does not read.
func makeFunctionsJumps(t *testing.T, pid int) {
	t.Helper()
	img := imageOf(t, pid)
	file, err := elf.NewFile(bytes.NewReader(img.bytes))
	if err != nil {
		t.Fatal(err)
	}
	at := img.start + file.Section(".eh_frame").Offset
	err = whileStopped(pid, func(s *stopped) error {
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
