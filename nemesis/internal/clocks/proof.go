package clocks

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"rift/nemesis/internal/fault"
	"rift/nemesis/vdso"
)

// offsetTolerance is how much a measured offset may differ from the expected one, in addition to
// the error of the measurement.
const offsetTolerance = 100 * time.Microsecond

// readInterval is the usual time between two readings of a clock.
const readInterval = 30 * time.Millisecond

// prove reads the clocks of a process until they are seen to be skewed as the segment says, or the
// context ends. If they are not, the proof says so, without an error. The segment's course began at
// the time began on the host's monotonic clock.
func (s segment) prove(ctx context.Context, p *vdso.Process, began time.Duration) (fault.Proof, error) {
	wall, monotonic := s.skew.Wall, s.skew.Monotonic
	var proofs []fault.Proof
	add := func(proof fault.Proof, err error) error {
		proofs = append(proofs, proof)
		return err
	}
	var err error
	switch {
	case wall.Strobe.Amplitude != 0:
		err = add(proveStrobe(ctx, p, wall.Strobe))
	case math.Abs(s.wallRate()-1) >= minDrift:
		err = add(proveRate(ctx, p, wallClock, wall.Rate))
	case wall != (vdso.Clock{}) || monotonic == (vdso.Clock{}):
		err = add(proveOffset(ctx, p, func(at time.Duration) time.Duration { return s.wallAt(at - began) }))
	}
	if err == nil && monotonic.Rate != 0 {
		err = add(proveRate(ctx, p, monotonicClock, monotonic.Rate))
	}
	return joinProofs(proofs), err
}

// joinProofs returns one proof for both clocks of a process.
func joinProofs(proofs []fault.Proof) fault.Proof {
	all := proofs[0]
	for _, p := range proofs[1:] {
		all.Proven = all.Proven && p.Proven
		all.Saw += ", " + p.Saw
		maps.Copy(all.Measures, p.Measures)
	}
	return all
}

// proveHealed reads the clocks of a process until they are seen to be right. A monotonic clock that
// was slowed stays behind, so only its rate has to be right.
func proveHealed(ctx context.Context, p *vdso.Process, slowed bool) (fault.Proof, error) {
	wall, err := proveOffset(ctx, p, func(time.Duration) time.Duration { return 0 })
	if err != nil || !slowed {
		return wall, err
	}
	monotonic, err := proveRate(ctx, p, monotonicClock, 1)
	return joinProofs([]fault.Proof{wall, monotonic}), err
}

// proveOffset reads the wall clock until it has the offset that wanted returns for the time of the
// reading. If that offset is not 0, the reading must also be exact enough to rule out a right
// clock.
func proveOffset(ctx context.Context, p *vdso.Process, wanted func(at time.Duration) time.Duration) (fault.Proof, error) {
	for {
		r, err := p.Read()
		if err != nil {
			return fault.Proof{}, err
		}
		want := wanted(r.At)
		if proven := isNear(r, want) && (want == 0 || !isNear(r, 0)); proven || !fault.Wait(ctx, readInterval) {
			return fault.Proof{
				Proven:   proven,
				Saw:      fmt.Sprintf("its wall clock is off by %s (± %v)", withSign(r.Wall), r.Error.Round(time.Microsecond)),
				Measures: map[string]float64{"wall_ms": fault.Milliseconds(r.Wall), "error_ms": fault.Milliseconds(r.Error)},
			}, nil
		}
	}
}

// isNear reports whether the wall clock of a reading may have the given offset.
func isNear(r vdso.Reading, want time.Duration) bool {
	return (r.Wall - want).Abs() <= r.Error+offsetTolerance
}

// proveRate measures the rate of a clock, over an interval that grows until the rate is certain to
// be the wanted one. It may differ by a quarter of the skew, or by 2 % if there should be no skew.
// Any reading may be inexact on a busy machine, so the interval starts at the one that suits best.
func proveRate(ctx context.Context, p *vdso.Process, clock string, want float64) (fault.Proof, error) {
	offsetOf := func(r vdso.Reading) time.Duration { return r.Wall }
	if clock == monotonicClock {
		offsetOf = func(r vdso.Reading) time.Duration { return r.Monotonic }
	}
	tolerance := math.Abs(want-1) / 4
	if want == 1 {
		tolerance = 0.02
	}
	first, err := p.Read()
	if err != nil {
		return fault.Proof{}, err
	}
	earlier := []vdso.Reading{first}
	for pause := readInterval; ; pause = min(2*pause, 4*readInterval) {
		waited := fault.Wait(ctx, pause)
		last, err := p.Read()
		if err != nil {
			return fault.Proof{}, err
		}
		first, earlier = bestStart(earlier, last), append(earlier, last)
		passed := float64(last.At - first.At)
		rate := 1 + float64(offsetOf(last)-offsetOf(first))/passed
		maxError := float64(first.Within(rate)+last.Within(rate)) / passed
		proven := math.Abs(rate-want)+maxError <= tolerance
		if proven || !waited {
			return fault.Proof{
				Proven:   proven,
				Saw:      fmt.Sprintf("its %s clock runs at rate %.3f (± %.3f) and is off by %s", clock, rate, maxError, withSign(offsetOf(last))),
				Measures: map[string]float64{clock + "_rate": rate, clock + "_ms": fault.Milliseconds(offsetOf(last))},
			}, nil
		}
	}
}

// bestStart returns the earlier reading from which a rate up to the last one is the most exact.
func bestStart(earlier []vdso.Reading, last vdso.Reading) vdso.Reading {
	relativeError := func(r vdso.Reading) float64 { return float64(r.Error+last.Error) / float64(last.At-r.At) }
	return slices.MinFunc(earlier, func(a, b vdso.Reading) int { return cmp.Compare(relativeError(a), relativeError(b)) })
}

// proveStrobe reads the wall clock until it was seen both ahead and behind by the amplitude. If the
// half period is long, one of the two is enough.
func proveStrobe(ctx context.Context, p *vdso.Process, strobe vdso.Strobe) (fault.Proof, error) {
	amplitude, half := strobe.Amplitude, strobe.HalfPeriod
	var ahead, behind int
	for {
		r, err := p.Read()
		if err != nil {
			return fault.Proof{}, err
		}
		switch isAhead, isBehind := isNear(r, amplitude), isNear(r, -amplitude); {
		case isAhead && !isBehind:
			ahead++
		case isBehind && !isAhead:
			behind++
		}
		proven := ahead > 0 && behind > 0 || ahead+behind > 0 && half >= clockProof/2
		if proven || !fault.Wait(ctx, min(half/3, readInterval)) {
			return fault.Proof{
				Proven:   proven,
				Saw:      fmt.Sprintf("its wall clock was off by %s in %d readings, and by %s in %d", withSign(amplitude), ahead, withSign(-amplitude), behind),
				Measures: map[string]float64{"amplitude_ms": fault.Milliseconds(amplitude), "half_period_ms": fault.Milliseconds(half)},
			}, nil
		}
	}
}

// withSign formats a rounded duration with its sign.
func withSign(d time.Duration) string {
	if d >= 0 {
		return "+" + round(d).String()
	}
	return round(d).String()
}
