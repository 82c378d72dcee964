//go:build linux && (amd64 || arm64)

package vdso

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestBump(t *testing.T) {
	c, other := startChild(t, "idle"), startChild(t, "idle")
	p := c.attach()
	for _, offset := range []time.Duration{time.Hour, -time.Hour, MaxOffset, -MaxOffset, 10 * time.Millisecond} {
		set(t, p, Skew{Wall: Clock{Offset: offset}})
		s := checkSkewed(t, c, p)
		if got := time.Duration(s.Wall.Low - s.Wall.After); got < offset {
			t.Errorf("set to %v, the wall clock is off by at most %v", offset, got)
		}
		r := read(t, p)
		checkOffset(t, "the wall clock", r.Wall, offset, r.Error)
		checkOffset(t, "the monotonic clock", r.Monotonic, 0, r.Error)
		checkRight(t, other)
	}
	// time.Now uses the vDSO of the test itself.
	after, _ := hostClock(wall)
	now := time.Now().UnixNano()
	if before, _ := hostClock(wall); now < after || now > before {
		t.Errorf("the test's own clock is skewed: %d, want %d to %d", now, after, before)
	}
}

func TestDrift(t *testing.T) {
	c := startChild(t, "idle")
	p := c.attach()
	for _, rate := range []float64{0.5, 2} {
		set(t, p, Skew{Wall: Clock{Rate: rate}})
		first := checkSkewed(t, c, p).Wall
		time.Sleep(50 * time.Millisecond)
		second := checkSkewed(t, c, p).Wall
		low := float64(second.After-first.Before) * rate
		high := float64(second.Before-first.After) * rate
		if passed := float64(second.Low - first.Low); passed < low-1 || passed > high+1 {
			t.Errorf("at the rate %v, %v ns passed, want %v to %v", rate, passed, low, high)
		}
	}
}

func TestSlowMonotonicClock(t *testing.T) {
	c := startChild(t, "idle")
	p := c.attach()
	checkRight(t, c)
	set(t, p, Skew{Monotonic: Clock{Rate: 0.5}})
	first := checkSkewed(t, c, p).Monotonic
	time.Sleep(50 * time.Millisecond)
	second := checkSkewed(t, c, p).Monotonic
	if passed, limit := second.Low-first.Low, (second.Before-first.After)/2+1; passed > limit || passed < 1 {
		t.Errorf("at half the rate, %v ns passed, want at most %v", passed, limit)
	}
	if r := read(t, p); r.Monotonic > -25*time.Millisecond+r.Error {
		t.Errorf("after 50 ms at half the rate, the monotonic clock is off by only %v", r.Monotonic)
	}
	before := read(t, p)
	if err := p.Heal(); err != nil {
		t.Fatal(err)
	}
	checkSkewed(t, c, p)
	r := read(t, p)
	if r.Monotonic > before.Monotonic+before.Error+r.Error {
		t.Errorf("Heal changed the offset of the monotonic clock from %v to %v", before.Monotonic, r.Monotonic)
	}
	time.Sleep(20 * time.Millisecond)
	again := read(t, p)
	checkOffset(t, "the healed monotonic clock", again.Monotonic, r.Monotonic, r.Error+again.Error)
}

func TestStrobe(t *testing.T) {
	c := startChild(t, "idle")
	p := c.attach()
	const amplitude, half = 3 * time.Second, 5 * time.Millisecond
	set(t, p, Skew{Wall: Clock{Offset: time.Minute, Strobe: Strobe{amplitude, half}}})
	seen := map[time.Duration]int{} // number of samples by offset
	deadline := time.Now().Add(10 * time.Second)
	for seen[time.Minute-amplitude] < 2 || seen[time.Minute+amplitude] < 2 {
		if time.Now().After(deadline) {
			t.Fatalf("the offsets were only %v", seen)
		}
		s := c.sample().Wall
		offset := time.Duration(s.Low - s.After).Truncate(time.Second)
		if offset != time.Minute-amplitude && offset != time.Minute+amplitude {
			t.Fatalf("the wall clock is off by %v", offset)
		}
		seen[offset]++
	}
}

func TestHeal(t *testing.T) {
	c := startChild(t, "idle")
	p := c.attach()
	set(t, p, Skew{Wall: Clock{Offset: -time.Hour, Rate: 2, Strobe: Strobe{time.Second, time.Second}}, Monotonic: Clock{Offset: time.Minute}})
	checkSkewed(t, c, p)
	if err := p.Heal(); err != nil {
		t.Fatal(err)
	}
	checkSkewed(t, c, p)
	r := read(t, p)
	checkOffset(t, "the wall clock", r.Wall, 0, r.Error)
	checkOffset(t, "the monotonic clock", r.Monotonic, time.Minute, r.Error)
}

// The shim in the child computes the same times as the Go code, for any skew.
func TestShimMatchesBlocks(t *testing.T) {
	c := startChild(t, "idle")
	p := c.attach()
	r := rand.New(rand.NewPCG(5, 6))
	for range 100 {
		s := randomSkew(r)
		s.Wall.Strobe = Strobe{}
		set(t, p, s)
		checkSkewed(t, c, p)
	}
}

func TestSetChecksSkew(t *testing.T) {
	c := startChild(t, "idle")
	p := c.attach()
	set(t, p, Skew{Wall: Clock{Offset: time.Hour}})
	if err := p.Set(Skew{Monotonic: Clock{Offset: -time.Second}}); err == nil || !strings.Contains(err.Error(), "Monotonic.Offset") {
		t.Errorf("a step back of the monotonic clock: %v", err)
	}
	r := read(t, p)
	checkOffset(t, "the wall clock", r.Wall, time.Hour, r.Error)
}

// On a busy machine, any time may pass while a slower clock is written.
func TestProcessWaitsForASlowerClock(t *testing.T) {
	p := startChild(t, "idle").attach()
	err := p.changeStopped(true, Now, func() error {
		if state := threadState(p.pid, p.pid); state != "t" {
			t.Errorf("the process is in state %q, want it stopped", state)
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}

// tracersOnly is a process's memory under proc_mem.force_override=ptrace.
type tracersOnly struct {
	memory
	pid int
}

func (m tracersOnly) WriteAt(b []byte, address int64) (int, error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", m.pid))
	if err != nil {
		return 0, err
	}
	if !strings.Contains(string(status), fmt.Sprintf("TracerPid:\t%d\n", unix.Gettid())) {
		return 0, unix.EIO
	}
	return m.memory.WriteAt(b, address)
}

func TestOnlyTheTracerMayWrite(t *testing.T) {
	c := startChild(t, "idle")
	p := c.attach()
	p.mem = tracersOnly{p.mem, p.pid}
	set(t, p, Skew{Wall: Clock{Offset: time.Hour}})
	r := read(t, p)
	checkOffset(t, "the wall clock", r.Wall, time.Hour, r.Error)
	set(t, p, Skew{Monotonic: Clock{Rate: 0.5}})
	checkSkewed(t, c, p)
}

func TestLateClockIsPreparedAgain(t *testing.T) {
	leads := []time.Duration{0, time.Hour}
	err := activateInTime(func() (time.Duration, error) {
		now, err := Now()
		now, leads = now+leads[0], leads[1:]
		return now, err
	}, func() error { return nil })
	if err != nil || len(leads) != 0 {
		t.Errorf("error %v, with %d tries unused", err, len(leads))
	}
}
