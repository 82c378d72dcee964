//go:build linux && (amd64 || arm64)

package vdso

import (
	"errors"
	"syscall"
	"testing"
	"time"
)

// A Watch shows the same clocks as the process itself: before it is patched, with a skew, after
// Heal and after an exec.
func TestWatch(t *testing.T) {
	c := startChild(t, "idle")
	w, err := NewWatch(c.pid())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { w.Close() }()
	look := func() View {
		t.Helper()
		v, err := w.Look()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
	right := Course{Rate: 1}
	if v := look(); v.Wall != right || v.Monotonic != right || v.Changed != 0 {
		t.Errorf("before Attach: %+v", v)
	}
	p := c.attach()
	set(t, p, Skew{Wall: Clock{Offset: -time.Hour, Rate: 1.5, Strobe: Strobe{time.Minute, time.Second}}, Monotonic: Clock{Rate: 0.5}})
	r, v := read(t, p), look()
	drifted := (v.At - r.At) / 2
	if v.Wall.Rate != 1.5 || v.Wall.Swing != time.Minute || v.Monotonic.Rate != 0.5 || v.Monotonic.Swing != 0 || v.Changed <= 0 || v.Changed > v.At {
		t.Errorf("after Set: %+v", v)
	}
	maxError := r.Within(0.5)
	checkOffset(t, "the monotonic clock", v.Monotonic.Offset, r.Monotonic-drifted, maxError)
	if swing := (r.Wall + drifted - v.Wall.Offset).Abs(); (swing - time.Minute).Abs() > maxError {
		t.Errorf("the wall clock was %v away from the middle of its strobe, want 1m", swing)
	}
	if err := p.Heal(); err != nil {
		t.Fatal(err)
	}
	if v := look(); v.Wall != right || v.Monotonic.Rate != 1 || v.Monotonic.Offset >= 0 {
		t.Errorf("after Heal: %+v", v)
	}
	c.ask("exec")
	checkRight(t, c)
	if _, err := w.Look(); !errors.Is(err, ErrGone) {
		t.Errorf("Look after an exec: %v", err)
	}
	w.Close()
	if w, err = NewWatch(c.pid()); err != nil {
		t.Fatal(err)
	}
	if v := look(); v.Wall != right || v.Monotonic != right {
		t.Errorf("the new program: %+v", v)
	}
	if err := syscall.Kill(c.pid(), syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	<-c.ended
	if _, err := w.Look(); !errors.Is(err, ErrGone) {
		t.Errorf("Look after the process has ended: %v", err)
	}
}

// If a skew begins in the past, the wall clock is where it would be by now. If it begins in the
// future, SetAt waits until then, and the previous skew stays in force.
func TestSetAt(t *testing.T) {
	c := startChild(t, "idle")
	p := c.attach()
	now := func() time.Duration {
		n, err := Now()
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	setAt := func(s Skew, at time.Duration) {
		t.Helper()
		if err := p.SetAt(s, at); err != nil {
			t.Fatal(err)
		}
	}
	began := now() - time.Hour
	setAt(Skew{Wall: Clock{Rate: 1.5}, Monotonic: Clock{Rate: 0.5}}, began)
	r := read(t, p)
	checkOffset(t, "the wall clock", r.Wall, (r.At-began)/2, r.Error+5*time.Millisecond)
	if r.Monotonic < -time.Minute {
		t.Errorf("the monotonic clock stepped back by %v", r.Monotonic)
	}
	setAt(Skew{Wall: Clock{Strobe: Strobe{time.Hour, 30 * time.Minute}}}, now()-45*time.Minute)
	r = read(t, p)
	checkOffset(t, "the wall clock in its second half period", r.Wall, -time.Hour, r.Error)

	setAt(Skew{Wall: Clock{Rate: 2}}, now())
	begin := now() + 50*time.Millisecond
	setAt(Skew{Wall: Clock{Offset: time.Minute}}, begin)
	if left := begin - now(); left > 0 {
		t.Errorf("SetAt returned %v too early", left)
	}
	_, b, err := p.blocks()
	if err != nil {
		t.Fatal(err)
	}
	if before := time.Duration(b[wall].Before.Skew); before < 50*time.Millisecond || before > time.Minute {
		t.Errorf("the previous skew ended at %v, want at least 50ms", before)
	}
	checkSkewed(t, c, p)
	if err := p.SetAt(Skew{}, now()+time.Hour); err == nil {
		t.Error("a skew that begins in an hour was allowed")
	}
	r = read(t, p)
	checkOffset(t, "the wall clock", r.Wall, time.Minute, r.Error)
}
