package ledger

import (
	"cmp"
	"fmt"
	"slices"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/prose"
	"rift/internal/search/ledger/finding"
)

// Base returns the build that a soak compares its failures with, or "" unless it tests a change.
func Base(s *Soak) string { return s.Flags["base"] }

// Blames reports whether a soak's change has caused a finding, or made it much more frequent.
func Blames(g Group) bool { return finding.Baseline{Origin: finding.Origin(g.Status)}.Blames() }

// excuses reports whether the base build has a failure too, or the user has listed it.
func (s *Soak) excuses(f finding.Failure) bool { return f.Baseline.Excuses() || s.lists(f) }

// setOrigin sets the status of a finding in the soak of a change, given those of its members that
// break a promise. The list of known findings excuses only what the comparison has left open, since
// a new bug may look like a listed one.
func (s *Soak) setOrigin(g *Group, promised []int, failures []finding.Failure) {
	switch g.unexcused = lists.Filter(promised, func(i int) bool { return failures[i].Baseline.Blames() }); {
	case len(g.unexcused) > 0:
		g.Status = string(failures[g.unexcused[0]].Baseline.Origin)
	case g.Example.Baseline.Excuses():
		g.Status = string(finding.AlreadyPresent)
	case slices.ContainsFunc(promised, func(i int) bool { return !s.lists(failures[i]) }):
		g.Status = string(finding.OriginUnknown)
	default:
		g.Status = listedAsKnown
	}
}

// Uncompared returns the failures and the misbehaviour that need a further comparison with the base
// build. Those that a promise may yet excuse are included only if all is set.
func Uncompared(s *Soak, all bool) (places []Place) {
	excuses := statusesOf(excusesOf(s))
	for _, r := range s.Runs {
		for i, f := range Troubles(r) {
			excuse, tried := excuses[Place{r.Number, i}], f.Baseline.Origin != ""
			if s.isCurrent(r) && !f.Baseline.Final && (excuse == "" && (!tried || !s.lists(f)) || excuse == CauseUnknown && all && !tried) {
				places = append(places, Place{r.Number, i})
			}
		}
	}
	return places
}

// RecheckSource is the source of the runs that rechecks and comparisons with a base propose.
const RecheckSource = "rechecks"

// Milder reports whether a run is the milder form of one that the base build fails too.
func (r Run) Milder() bool { return r.Source == RecheckSource && r.Recheck == "" }

// ComparedShare returns the share of a soak's cost that has gone to comparisons with its base, and
// to the shrinking and the milder runs for those.
func ComparedShare(s *Soak) float64 {
	compared, searched := s.Shrinking, history.Duration(1)
	for _, r := range s.Runs {
		for _, f := range Troubles(r) {
			compared += f.Baseline.Cost
		}
		if r.Milder() {
			compared += r.Cost
		} else {
			searched += r.Cost
		}
	}
	return float64(compared) / float64(compared+searched)
}

// hiddenByBase names the guarantees in which an old bug may hide a new one, or returns "".
func (s *Soak) hiddenByBase() string {
	var cells []string
	for _, g := range s.Failures {
		if g.Status == string(finding.AlreadyPresent) && g.Guarantee != "" {
			cells = lists.AddOnce(cells, fmt.Sprintf("%s (%s)", g.Guarantee, g.Faults))
		}
	}
	if len(cells) == 0 {
		return ""
	}
	return fmt.Sprintf("They may hide a new violation of %s.", prose.FirstFew(cells, maxNamed))
}

// whyUndecided describes the first finding that the change may or may not have caused, or returns
// "".
func (s *Soak) whyUndecided() string {
	g, ok := lists.Find(s.Failures, func(g Group) bool { return g.Status == string(finding.OriginUnknown) })
	if !ok {
		return ""
	}
	name := cmp.Or(g.ID, g.Example.Symptom.String())
	return fmt.Sprintf("It is not clear whether the change has caused the failure of run %d. %s If it is an old bug, add this line to a file for --known: %s", g.example, g.Example.Baseline, name)
}
