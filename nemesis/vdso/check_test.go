//go:build linux && (amd64 || arm64)

package vdso

import (
	"testing"
	"time"
)

// checkClock fails the test if a clock of the child did not show the time that a timeline gives.
// The clock must not jump while it is read, as with a strobe.
func checkClock(t *testing.T, name string, s clockSample, skewed timeline) {
	t.Helper()
	if low, high := skewed.at(s.After), skewed.at(s.Before); s.High < low || s.Low > high {
		t.Errorf("the %s clock shows %d to %d, want %d to %d (host: %d to %d)", name, s.Low, s.High, low, high, s.After, s.Before)
	}
}

// checkSkewed fails the test unless both clocks of the child show the times that its shim's active
// block gives.
func checkSkewed(t *testing.T, c *childProcess, p *Process) sample {
	t.Helper()
	_, b, err := p.blocks()
	if err != nil {
		t.Fatal(err)
	}
	s := c.sample()
	checkClock(t, "wall", s.Wall, b[wall])
	checkClock(t, "monotonic", s.Monotonic, b[monotonic])
	return s
}

// checkRight fails the test unless both clocks of the child are right.
func checkRight(t *testing.T, c *childProcess) {
	t.Helper()
	s := c.sample()
	checkClock(t, "wall", s.Wall, timeline{})
	checkClock(t, "monotonic", s.Monotonic, timeline{})
}

func set(t testing.TB, p *Process, s Skew) {
	t.Helper()
	if err := p.Set(s); err != nil {
		t.Fatal(err)
	}
}

func read(t testing.TB, p *Process) Reading {
	t.Helper()
	r, err := p.Read()
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// checkOffset fails the test if a measured offset differs from the wanted one by more than
// maxError.
func checkOffset(t *testing.T, name string, got, want, maxError time.Duration) {
	t.Helper()
	if got < want-maxError || got > want+maxError {
		t.Errorf("%s is off by %v, want %v ± %v", name, got, want, maxError)
	}
}
