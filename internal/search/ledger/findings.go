package ledger

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"rift/internal/base/lists"
	"rift/internal/search/ledger/finding"
)

// A Place identifies a failure in a soak.
type Place struct {
	Run   int // its number
	Index int // among the run's failures, or its misbehaviour
}

// Findings returns the findings among the soak's groups of failures.
func (s *Soak) Findings() []finding.Finding {
	return lists.Map(s.Failures, func(g Group) finding.Finding { return g.Finding })
}

// AllFailures returns the failures of all runs, and their places. The Members of the soak's
// findings are indexes into both.
func (s *Soak) AllFailures() (all []finding.Failure, places []Place) {
	for _, r := range s.Runs {
		if r.Outcome != OutcomeInvalid {
			continue
		}
		failures := r.Failures
		if len(failures) == 0 {
			failures = finding.Parse(r.symptoms(), r.Reason, r.Faults)
		}
		for i, f := range failures {
			all, places = append(all, f), append(places, Place{r.Number, i})
		}
	}
	return all, places
}

// symptoms returns the run's Alike, which has each checker's first kind of violation, with the
// other kinds.
func (r Run) symptoms() string {
	all := r.Alike
	for _, v := range r.Violations {
		if !strings.Contains(all, v.String()) {
			all += CauseSeparator + v.String()
		}
	}
	return all
}

// findings groups the failures of all runs by cause.
func (s *Soak) findings(excuses map[Place]string) []Group {
	groups := []Group{}
	failures, places := s.AllFailures()
	s.setTelltales(failures, places)
	for _, f := range finding.Group(failures) {
		first := RunOf(s, places[f.Members[0]].Run)
		g := Group{What: strings.Join(f.Symptoms, CauseSeparator), Reason: first.Reason, Finding: f, example: first.Number}
		if first.Dir != "" {
			g.Dir = path.Join(first.Dir, f.Example.Shrunk)
		}
		for _, i := range f.Members {
			g.Runs = append(g.Runs, places[i].Run)
			if name := RunOf(s, places[i].Run).Recheck; name != "" {
				g.rechecked = append(g.rechecked, rechecked{failures[i].Symptom, name})
			}
			g.cases = append(g.cases, casesOf(RunOf(s, places[i].Run), failures[i], excuses[places[i]])...)
		}
		slices.Sort(g.Runs)
		g.Runs = slices.Compact(g.Runs)
		g.Clues = s.cluesOf(g)
		groups = append(groups, g)
	}
	s.setStatuses(groups, failures, lists.Map(places, func(p Place) string { return excuses[p] }))
	return groups
}

// Example returns the run that shows a group best. For a finding that has been shrunk, its Dir and
// its Command are those of the smaller run.
func Example(s *Soak, g Group) Run {
	r := RunOf(s, g.example)
	if g.Example.Shrunk != "" && g.Dir != "" {
		r.Dir, r.Thinned = g.Dir, false
	}
	r.Command = cmp.Or(g.Example.Command, r.Command)
	return r
}
