package nemesis

import (
	"slices"
	"time"

	"rift/harness/history"
	"rift/nemesis/internal/fault"
)

// This file helps to tell whether a plan runs as it was written.

// A PlanLine is a line of a plan that describes a fault.
type PlanLine struct {
	Number int                    // from 1
	Faults []history.PlannedFault // as [Expand] returns them
	Late   int                    // how many more it asks for, which would start after the main phase
}

// Lines returns the lines of a valid plan.
func Lines(text string, seed int64, length time.Duration) []PlanLine {
	plan, lines, _ := expandLines(text, seed, length)
	ids := make(map[int64]int) // each fault has a seed of its own
	for _, f := range plan {
		ids[f.Seed] = f.ID
	}
	for _, l := range lines {
		for i, f := range l.Faults {
			l.Faults[i].ID = ids[f.Seed]
		}
	}
	return lines
}

// StopsQuorum reports whether a fault is certain to stop half or more of a cluster's nodes at once.
func StopsQuorum(p history.PlannedFault, nodes int) bool {
	if !slices.Contains([]string{"kill", "power", "pause", "freeze"}, BaseOf(p.Kind)) {
		return false
	}
	return slices.Contains([]string{All, Majority, Followers}, p.Target) || 2*len(fault.NamedNodes(p.Target)) >= nodes
}

// Narrowed returns the faults so far that have hit less than their targets.
func (r *Runner) Narrowed() []history.Narrowing {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.narrowed)
}

func (r *Runner) noteNarrowing(n history.Narrowing) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if n.Quorum || len(n.Busy) > 0 {
		r.narrowed = append(r.narrowed, n)
	}
}
