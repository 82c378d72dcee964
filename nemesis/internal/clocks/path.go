package clocks

import (
	"encoding/json"
	"math/rand/v2"
	"time"

	"rift/harness/history"
)

// ClockPath describes how the clocks of one node go wrong during a clock fault. It serves clusters
// that provide the clocks of their nodes themselves, as the simulation does. Its methods take the
// time since the fault was injected, and return offsets from the true clock.
type ClockPath struct{ course course }

// MarshalJSON encodes the path, so that another process can follow it.
func (p ClockPath) MarshalJSON() ([]byte, error) { return json.Marshal(p.course) }

// UnmarshalJSON decodes what MarshalJSON has returned.
func (p *ClockPath) UnmarshalJSON(b []byte) error { return json.Unmarshal(b, &p.course) }

// AimClocks gives each of the nodes that a planned clock fault has picked its share of the skew.
func AimClocks(p history.PlannedFault, nodes []string, r *rand.Rand) (map[string]ClockPath, error) {
	s, err := parseSkew(p.Args)
	if err != nil {
		return nil, err
	}
	courses, err := s.coursesOf(nodes, r)
	if err != nil {
		return nil, err
	}
	paths := make(map[string]ClockPath)
	for node, course := range courses {
		paths[node] = ClockPath{course}
	}
	return paths, nil
}

// Wall returns how far ahead the wall clock is.
func (p ClockPath) Wall(elapsed time.Duration) time.Duration {
	s := p.course[p.course.index(elapsed)]
	offset := s.wallAt(elapsed)
	if strobe := s.skew.Wall.Strobe; strobe.HalfPeriod > 0 {
		if (elapsed-s.from)/strobe.HalfPeriod%2 == 1 {
			return offset - strobe.Amplitude
		}
		return offset + strobe.Amplitude
	}
	return offset
}

// Monotonic returns how far ahead the monotonic clock is. It is never positive.
func (p ClockPath) Monotonic(elapsed time.Duration) time.Duration {
	offset := time.Duration(0)
	for i, s := range p.course {
		end := elapsed
		if i+1 < len(p.course) {
			end = min(end, p.course[i+1].from)
		}
		if end > s.from {
			offset += time.Duration((s.monotonicRate() - 1) * float64(end-s.from))
		}
	}
	return offset
}

// Rate returns the rate of the monotonic clock.
func (p ClockPath) Rate(elapsed time.Duration) float64 {
	return p.course[p.course.index(elapsed)].monotonicRate()
}
