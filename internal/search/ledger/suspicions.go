package ledger

import (
	"slices"

	"rift/checker/verdict"
	"rift/internal/base/lists"
)

// A SuspicionGroup sums up the runs that have raised one kind of suspicion, under one assumption.
// It never affects a soak's verdict.
type SuspicionGroup struct {
	Runs int `json:"runs"` // how many
	// Example is the suspicion in the run with the number Run. Dir is the directory of that run,
	// relative to the soak's.
	Example verdict.Suspicion `json:"example"`
	Run     int               `json:"run"`
	Dir     string            `json:"dir,omitempty"`
}

// suspicionKey is the same for the suspicions of one group.
func suspicionKey(s verdict.Suspicion) string { return s.Kind + ": " + s.Assumes }

// sumSuspicions groups the suspicions in the runs of the current build. The example is the first
// run that still has its whole directory, if there is one.
func (s *Soak) sumSuspicions() {
	s.Suspicions = nil
	for _, r := range s.Runs {
		if !s.isCurrent(r) {
			continue
		}
		for _, one := range r.Suspicions {
			key := suspicionKey(one)
			at := slices.IndexFunc(s.Suspicions, func(g SuspicionGroup) bool { return suspicionKey(g.Example) == key })
			if at < 0 {
				at, s.Suspicions = len(s.Suspicions), append(s.Suspicions, SuspicionGroup{Runs: s.Omitted.Suspicions[key]})
			}
			g := &s.Suspicions[at]
			if g.Runs++; g.Run == 0 || RunOf(s, g.Run).Report() == "" && r.Report() != "" {
				g.Example, g.Run, g.Dir = one, r.Number, r.Dir
			}
		}
	}
}

// IsSuspicionExample reports whether the summaries name a run as the example of a suspicion.
func IsSuspicionExample(s *Soak, r Run) bool {
	return slices.ContainsFunc(s.Suspicions, func(g SuspicionGroup) bool { return g.Run == r.Number })
}

// suspicionKeys returns the groups to which a run's suspicions belong.
func suspicionKeys(r Run) []string { return lists.Map(r.Suspicions, suspicionKey) }
