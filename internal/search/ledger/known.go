package ledger

import (
	"cmp"
	"slices"
	"strings"

	"rift/internal/base/lists"
	"rift/internal/search/ledger/finding"
)

// CauseSeparator separates the symptoms in [Run.Alike], and in the What of a finding.
const CauseSeparator = finding.CauseSeparator

// listed reports whether the user has listed an ID or a symptom as known.
func (s *Soak) listed(name string) bool { return slices.Contains(s.Listed, name) }

// lists reports whether the user has listed a failure's own symptom or ID.
func (s *Soak) lists(f finding.Failure) bool {
	return s.listed(f.Symptom.String()) || s.listed(f.Parent().String()) || slices.ContainsFunc(f.IDs(), s.listed)
}

// ids returns the IDs by which a finding may be known.
func (g Group) ids() []string {
	if g.ID == "" {
		return g.OtherIDs
	}
	return append([]string{g.ID}, g.OtherIDs...)
}

// listedByID reports whether the user has listed one of a finding's IDs.
func (s *Soak) listedByID(g Group) bool { return slices.ContainsFunc(g.ids(), s.listed) }

// known reports whether the user's list excuses a failure of g, which is one of the soak's
// findings. An entry excuses only the failure that it names, and no other of the same run. An ID
// excuses only what is shown to have its cause, and not what looks like it.
func (s *Soak) known(f finding.Failure, g Group, findings []Group) bool {
	unlisted := func(id string) bool {
		return !slices.ContainsFunc(findings, func(g Group) bool { return g.ID == id && s.listedByID(g) })
	}
	return s.lists(f) || s.listedByID(g) && g.Has(f) && !slices.ContainsFunc(f.GoneWithout, unlisted)
}

// setStatuses sets those of some findings, given the status of each failure's excuse.
func (s *Soak) setStatuses(groups []Group, failures []finding.Failure, excuses []string) {
	for at := range groups {
		g := &groups[at]
		g.Trend, g.Since = s.trendOf(*g)
		promised := lists.Filter(g.Members, func(i int) bool { return excuses[i] == "" })
		if len(promised) == 0 {
			switch open := lists.Filter(g.Members, func(i int) bool { return excuses[i] == CauseUnknown }); {
			case len(open) == 0:
				g.Status = NotPromised
			case g.Example.Baseline.Excuses():
				g.Status = string(finding.AlreadyPresent)
			case slices.ContainsFunc(open, func(i int) bool { return !s.lists(failures[i]) }):
				g.Status = CauseUnknown
			default:
				g.Status = listedAsKnown
			}
			continue
		}
		if Base(s) != "" {
			s.setOrigin(g, promised, failures)
			continue
		}
		g.unexcused = slices.DeleteFunc(promised, func(i int) bool { return len(s.Listed) > 0 && s.known(failures[i], *g, groups) })
		g.Status = s.status(*g)
	}
}

// Doubtful returns the failures that may turn out to be listed as known once they are shrunk, as
// indexes into [Soak.AllFailures]. It returns none if the soak has a bug that is certainly not.
func (s *Soak) Doubtful() (failures []int) {
	if Base(s) != "" || !slices.ContainsFunc(s.Listed, finding.IDPattern.MatchString) {
		return nil
	}
	for _, g := range s.Failures {
		if g.ID != "" && len(g.unexcused) > 0 && !s.listedByID(g) {
			return nil
		}
		failures = append(failures, g.unexcused...)
	}
	return failures
}

// UnexcusedRuns returns the numbers of the runs with a failure, among some groups, that the list of
// known findings does not excuse.
func UnexcusedRuns(s *Soak, groups ...Group) (runs []int) {
	_, places := s.AllFailures()
	for _, g := range groups {
		for _, i := range g.unexcused {
			runs = append(runs, places[i].Run)
		}
	}
	slices.Sort(runs)
	return slices.Compact(runs)
}

// listedAsKnown is the status of a finding that does not affect the exit code.
const listedAsKnown = "listed as known"

// New is the status of a finding that no earlier soak had, and that is not listed.
const New = "new"

// PartlyListed is the status of a finding whose ID is listed, but does not excuse all of its runs.
const PartlyListed = "partly listed as known"

// knownPrefix and the name of a soak are the status of a finding that is [StillFailing].
const knownPrefix = "known since "

// status says whether a finding is new. It is empty if there is nothing to compare with.
func (s *Soak) status(g Group) string {
	switch {
	case len(g.unexcused) == 0:
		return listedAsKnown
	case s.listedByID(g):
		return PartlyListed
	case g.Trend == StillFailing:
		return knownPrefix + g.Since
	case g.Trend == "" && s.Flags["known"] != "":
		return New
	}
	return string(g.Trend)
}

// Name returns a group's ID and title, or else what happened in its runs.
func (g Group) Name() string { return strings.TrimSpace(g.ID + " " + cmp.Or(g.Title, g.What)) }
