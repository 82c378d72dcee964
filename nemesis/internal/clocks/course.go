package clocks

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"rift/nemesis/vdso"
)

// course describes how the clocks of a node go wrong during the fault. Its segments are in the
// order of time: the first begins at 0, the last never ends. The course continues while the node
// restarts, so a clock that drifts is as far off after the restart as if it had never stopped.
type course []segment

// segment is a part of a course in which the skew does not change. The offset of the wall clock is
// the one at the beginning of the segment.
type segment struct {
	from time.Duration // since the fault was injected
	skew vdso.Skew
}

// index returns the index of the segment that is in force at the given time since the injection.
func (c course) index(elapsed time.Duration) int {
	i := 0
	for i+1 < len(c) && c[i+1].from <= elapsed {
		i++
	}
	return i
}

// firstSkewed returns the index of the first segment in which a clock is wrong, or -1.
func (c course) firstSkewed() int {
	return slices.IndexFunc(c, func(s segment) bool { return s.skew != (vdso.Skew{}) })
}

// skewsMonotonic reports whether the monotonic clock is wrong in any segment.
func (c course) skewsMonotonic() bool {
	return slices.ContainsFunc(c, func(s segment) bool { return s.skew.Monotonic != (vdso.Clock{}) })
}

// check returns an error if a clock would exceed its limits, or if all clocks would be right for
// longer than Inject waits for the effect of the fault.
func (c course) check() error {
	for i, s := range c {
		err := s.skew.Validate()
		if err == nil && i+1 < len(c) {
			if end := s.wallAt(c[i+1].from); end.Abs() > vdso.MaxOffset {
				err = fmt.Errorf("the wall clock would be off by %v: must be between -%v and %v", end, vdso.MaxOffset, vdso.MaxOffset)
			}
		}
		if err != nil && len(c) > 1 {
			err = fmt.Errorf("from %v on: %w", s.from, err)
		}
		if err != nil {
			return err
		}
	}
	switch first := c.firstSkewed(); {
	case first < 0:
		return errors.New("no clock would be skewed: at least one point must differ from +0")
	case c[first].from > clockProof:
		return fmt.Errorf("no clock would be skewed for the first %v, but the limit is %v: inject the fault later instead", c[first].from, clockProof)
	}
	return nil
}

// wallAt returns the offset of the wall clock at the given time since the injection, without the
// strobe.
func (s segment) wallAt(elapsed time.Duration) time.Duration {
	return s.skew.Wall.Offset + time.Duration((s.wallRate()-1)*float64(elapsed-s.from))
}

// wallRate returns how many seconds the wall clock advances in one real second.
func (s segment) wallRate() float64 { return rateOrOne(s.skew.Wall.Rate) }

// monotonicRate returns how many seconds the monotonic clock advances in one real second.
func (s segment) monotonicRate() float64 { return rateOrOne(s.skew.Monotonic.Rate) }

// rateOrOne returns the rate that a field of vdso.Clock means, where 0 stands for 1.
func rateOrOne(rate float64) float64 {
	return cmp.Or(rate, 1)
}

// segmentJSON is a segment on its way to another machine.
type segmentJSON struct {
	From time.Duration
	Skew vdso.Skew
}

func (s segment) MarshalJSON() ([]byte, error) { return json.Marshal(segmentJSON{s.from, s.skew}) }

func (s *segment) UnmarshalJSON(b []byte) error {
	var j segmentJSON
	err := json.Unmarshal(b, &j)
	s.from, s.skew = j.From, j.Skew
	return err
}
