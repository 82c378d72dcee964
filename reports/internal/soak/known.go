package soak

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"rift/checker"
	"rift/reports/internal/finding"
)

// CauseSeparator separates the symptoms in [Run.Alike], and in the What of a finding.
const CauseSeparator = finding.CauseSeparator

// Follow makes the findings of an earlier soak known to s, with those that it knew itself. A
// finding is known by its ID, or else by its symptoms.
func (s *Soak) Follow(earlier *Soak) {
	s.Previous, s.Known = earlier.Name, make(map[string]string)
	for _, g := range earlier.Failures {
		names := g.ids()
		if names == nil {
			names = strings.Split(g.What, CauseSeparator)
		}
		for _, name := range names {
			s.Known[name] = earlier.Name
		}
	}
	maps.Copy(s.Known, earlier.Known)
}

// listed reports whether the user has listed an ID as known, or each of some symptoms.
func (s *Soak) listed(names string) bool {
	return !slices.ContainsFunc(strings.Split(names, CauseSeparator), func(name string) bool { return !slices.Contains(s.Listed, name) })
}

// excused reports whether all findings of a run are listed as known.
func (s *Soak) excused(r Run) bool {
	return !slices.ContainsFunc(s.Failures, func(g Group) bool { return !g.listed && slices.Contains(g.Runs, r.Number) })
}

// status says whether a finding is new. It is empty if there is nothing to compare with. Symptoms
// count only where either side lacks IDs.
func (s *Soak) status(g Group) string {
	names := g.Symptoms
	if g.ID != "" && slices.ContainsFunc(slices.Collect(maps.Keys(s.Known)), finding.IDPattern.MatchString) {
		known := slices.IndexFunc(g.ids(), func(id string) bool { return s.Known[id] != "" })
		names = g.ids()[max(0, known):][:1]
	}
	if g.listed {
		return "listed as known"
	}
	since := ""
	for _, name := range names {
		switch first, known := s.Known[name]; {
		case known:
			since = first
		case slices.Contains(s.Listed, name):
		case s.Previous == "" && s.Flags["known"] == "":
			return ""
		default:
			return "new"
		}
	}
	return "known since " + since
}

// Name returns a group's ID and title, or else what happened in its runs.
func (g Group) Name() string { return strings.TrimSpace(g.ID + " " + cmp.Or(g.Title, g.What)) }

// title returns a group's name, with its status if it has one.
func (g Group) title() string {
	if g.Status == "" {
		return g.Name()
	}
	return "[" + g.Status + "] " + g.Name()
}

// Gate returns the verdict that decides the exit code. It is the soak's verdict, except that a run
// whose failures are all listed counts as valid.
func (s *Soak) Gate() checker.Verdict {
	if s.Verdict != checker.Invalid || slices.ContainsFunc(s.Failures, func(g Group) bool { return !g.listed }) {
		return s.Verdict
	}
	if c := s.Counts; 2*(c.Valid+c.Invalid) >= c.Ended() && !s.lacksParts() {
		return checker.Valid
	}
	return checker.Unknown
}
