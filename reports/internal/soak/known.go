package soak

import (
	"maps"
	"slices"
	"strings"

	"rift/checker"
)

// CauseSeparator separates the causes in [Run.Alike], and in the What of a group of failures.
const CauseSeparator = " + "

// Follow makes the failures of an earlier soak known to s, with those that it knew itself.
func (s *Soak) Follow(earlier *Soak) {
	s.Previous, s.Known = earlier.Name, make(map[string]string)
	for _, g := range earlier.Failures {
		for cause := range strings.SplitSeq(g.What, CauseSeparator) {
			s.Known[cause] = earlier.Name
		}
	}
	maps.Copy(s.Known, earlier.Known)
}

// listed reports whether the user has listed all causes of a failure as known.
func (s *Soak) listed(causes string) bool {
	return !slices.ContainsFunc(strings.Split(causes, CauseSeparator), func(cause string) bool { return !slices.Contains(s.Listed, cause) })
}

// status says whether a group of failures is new. It is empty if there is nothing to compare with.
func (s *Soak) status(g Group) string {
	if s.listed(g.What) {
		return "listed as known"
	}
	since := ""
	for cause := range strings.SplitSeq(g.What, CauseSeparator) {
		switch first, known := s.Known[cause]; {
		case known:
			since = first
		case slices.Contains(s.Listed, cause):
		case s.Previous == "" && s.Flags["known"] == "":
			return ""
		default:
			return "new"
		}
	}
	return "known since " + since
}

// title returns what happened in a group, with its status if it has one.
func (g Group) title() string {
	if g.Status == "" {
		return g.What
	}
	return "[" + g.Status + "] " + g.What
}

// Gate returns the verdict that decides the exit code. It is the soak's verdict, except that a run
// whose failures are all listed counts as valid.
func (s *Soak) Gate() checker.Verdict {
	if s.Verdict != checker.Invalid || slices.ContainsFunc(s.Failures, func(g Group) bool { return !s.listed(g.What) }) {
		return s.Verdict
	}
	if c := s.Counts; 2*(c.Valid+c.Invalid) >= c.Ended() && !s.lacksParts() {
		return checker.Valid
	}
	return checker.Unknown
}
