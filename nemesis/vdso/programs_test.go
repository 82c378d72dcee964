//go:build linux && (amd64 || arm64)

package vdso

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"rift/harness/need"

	"golang.org/x/sys/unix"
)

// compile compiles a C program in testdata, and returns its path.
func compile(t *testing.T, name string, flags ...string) string {
	t.Helper()
	need.Root(t, "patching another process")
	compiler := need.Program(t, "cc")
	program := filepath.Join(t.TempDir(), name)
	out, err := exec.Command(compiler, append(flags, "-O2", "-o", program, filepath.Join("testdata", name+".c"))...).CombinedOutput()
	if err != nil {
		t.Fatalf("compile %s: %v\n%s", name, err, out)
	}
	return program
}

// cClocks has the clocks that testdata/clocks.c prints, each with its timeline (-1: not skewed) and
// its resolution.
var cClocks = map[string]struct {
	timeline   int
	resolution time.Duration
}{
	"realtime": {wall, 0}, "realtime_coarse": {wall, 20 * time.Millisecond}, "tai": {tai, 0},
	"gettimeofday": {wall, time.Microsecond}, "time": {wall, time.Second + 20*time.Millisecond},
	"monotonic": {monotonic, 0}, "monotonic_coarse": {monotonic, 20 * time.Millisecond},
	"monotonic_raw": {raw, 0}, "boottime": {boot, 0}, "cpu": {-1, 0},
}

func TestC(t *testing.T) {
	for _, linked := range []string{"-static", "-pie"} {
		t.Run(linked[1:], func(t *testing.T) {
			c := startProcess(t, exec.Command(compile(t, "clocks", linked)))
			checkC(t, c, block{})
			p := c.attach()
			checkC(t, c, block{})
			for _, s := range []Skew{
				{Wall: Clock{Offset: time.Hour, Rate: 2}, Monotonic: Clock{Rate: 0.5}},
				{Wall: Clock{Offset: -5 * 365 * 24 * time.Hour}, Monotonic: Clock{Offset: time.Hour}},
				{},
			} {
				set(t, p, s)
				_, b, err := p.blocks()
				if err != nil {
					t.Fatal(err)
				}
				checkC(t, c, b)
			}
			r := read(t, p)
			checkOffset(t, "the wall clock", r.Wall, 0, r.Error)
		})
	}
}

// checkC fails the test unless every clock that the C program prints shows the time that the block
// gives.
func checkC(t *testing.T, c *childProcess, b block) {
	t.Helper()
	words := strings.Fields(c.ask("now"))
	clocks := 0
	for ; len(words) >= 4; words = words[4:] {
		clock, ok := cClocks[words[0]]
		var times [3]int64
		for i := range times {
			var err error
			if times[i], err = strconv.ParseInt(words[i+1], 10, 64); err != nil {
				t.Fatal(err)
			}
		}
		var line timeline
		if clock.timeline >= 0 {
			line = b[clock.timeline]
		}
		// A coarse clock lags, so the skew may begin between the two readings, and set it back.
		first, last := line.at(times[0]), line.at(times[2])
		low, high := min(first, last)-int64(clock.resolution), max(first, last)
		if !ok || times[1] < low || times[1] > high {
			t.Errorf("%s shows %d, want %d to %d", words[0], times[1], low, high)
		}
		clocks++
	}
	if clocks != len(cClocks) || strings.Join(words, " ") != "error 1" {
		t.Errorf("the program printed %d clocks, want %d; then %q, want an error for an unknown clock", clocks, len(cClocks), words)
	}
}

func TestPython(t *testing.T) {
	need.Root(t, "patching another process")
	python := need.Program(t, "python3")
	// The program that LookPath finds may be a launcher, which starts the real one.
	real, err := exec.Command(python, "-c", "import sys; print(sys.executable)").Output()
	if err != nil {
		t.Fatal(err)
	}
	c := startProcess(t, exec.Command(strings.TrimSpace(string(real)), filepath.Join("testdata", "clocks.py")))
	p := c.attach()
	set(t, p, Skew{Wall: Clock{Offset: -time.Hour}, Monotonic: Clock{Offset: time.Minute}})
	_, b, err := p.blocks()
	if err != nil {
		t.Fatal(err)
	}
	before, err := hostClocks()
	if err != nil {
		t.Fatal(err)
	}
	var shown [timelines]int64
	if _, err := fmt.Sscan(c.ask("now"), &shown[wall], &shown[monotonic]); err != nil {
		t.Fatal(err)
	}
	after, err := hostClocks()
	if err != nil {
		t.Fatal(err)
	}
	for _, i := range []int{wall, monotonic} {
		if low, high := b[i].at(before[i]), b[i].at(after[i]); shown[i] < low || shown[i] > high {
			t.Errorf("timeline %d shows %d, want %d to %d", i, shown[i], low, high)
		}
	}
}

// onOwnThread never uses the first thread of the process, and ends its thread if do returns false.
func TestOnOwnThread(t *testing.T) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	for range 20 {
		ran := make(chan int)
		go onOwnThread(func() bool {
			ran <- unix.Gettid()
			return false
		})
		tid := <-ran
		if tid == unix.Getpid() {
			t.Fatal("do ran on the first thread")
		}
		deadline := time.Now().Add(5 * time.Second)
		for unix.Tgkill(unix.Getpid(), tid, 0) != unix.ESRCH {
			if time.Now().After(deadline) {
				t.Fatalf("thread %d has not ended", tid)
			}
			time.Sleep(time.Millisecond)
		}
	}
}
