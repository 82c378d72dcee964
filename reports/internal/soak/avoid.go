package soak

import (
	"fmt"
	"slices"
	"strings"

	"rift/internal/cli/plural"
)

// An Avoidance counts the runs that a soak has skipped, since they would probably have repeated a
// frequent failure.
type Avoidance struct {
	What string `json:"what"` // the Alike of the runs with the failure
	// Conditions lists the flags and the kinds of fault that all runs with the failure had.
	Conditions []string `json:"conditions"`
	Skipped    int      `json:"skipped"`
}

// AddAvoidance adds skipped runs to the record. Their conditions replace the earlier ones.
func (s *Soak) AddAvoidance(a Avoidance) {
	at := slices.IndexFunc(s.Avoided, func(other Avoidance) bool { return other.What == a.What })
	if at < 0 {
		s.Avoided = append(s.Avoided, a)
		return
	}
	a.Skipped += s.Avoided[at].Skipped
	s.Avoided[at] = a
}

// Skipped returns how many runs the soak has skipped.
func (s *Soak) Skipped() (runs int) {
	for _, a := range s.Avoided {
		runs += a.Skipped
	}
	return runs
}

// avoided returns a sentence for each failure that the soak has avoided.
func (s *Soak) avoided() (lines []string) {
	for _, a := range s.Avoided {
		lines = append(lines, fmt.Sprintf("Skipped %s with %s, since such runs kept having this violation: %s",
			plural.Count(a.Skipped, "run"), strings.Join(a.Conditions, ", "), a.What))
	}
	return lines
}
