package ledger

import (
	"slices"

	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/ledger/guarantee"
)

// isCurrent reports whether a run has tested the soak's present build.
func (s *Soak) isCurrent(r Run) bool { return r.Build == s.Build.Digest || s.Merged != nil }

// Cases returns the violations of a soak's findings and its misbehaviour, each placed in its class
// of faults.
func Cases(s *Soak) (cases []guarantee.Case) {
	repeated := repeatsOf(s)
	for at, g := range s.Failures {
		for _, c := range g.cases {
			c.Finding = at
			for _, r := range repeated[c.Run] {
				if r.Retry.Control || r.Retry.Attempt > 0 || !r.Ended() || Unfinished(*r) {
					continue
				}
				if c.Retried = append(c.Retried, r.Retry.Faults.Class()); repeated.experiment(r.Retry, failureOf(s, c)).proven() {
					c.Cleared = lists.AddOnce(c.Cleared, append(r.Retry.Faults.Widened().List(), faultclass.None)...)
				}
			}
			if s.Command != nil { // its milder states come first, and do not depend on timing
				c.Minimal, c.Cleared = true, faultclass.All
			}
			cases = append(cases, c)
		}
	}
	for _, g := range s.Misbehaviour {
		cases = append(cases, g.cases...)
	}
	guarantee.Place(cases)
	return cases
}

// casesOf returns the cases of a run's failure, given the status of its excuse. Any workload may
// notice the same wrong data, but crashes and outages are told apart by their messages.
func casesOf(r Run, f finding.Failure, excuse string) []guarantee.Case {
	return lists.Map(finding.Violations(f), func(v guarantee.Violation) guarantee.Case {
		c := guarantee.Case{Violation: v, Run: r.Number, Symptom: f.Function + f.Detail, Harm: finding.Harm(f)}
		if c.Unproven, c.Misbehaviour = excuse == CauseUnknown, r.Outcome != OutcomeInvalid; excuse != "" {
			c.Unpromised = r.Unpromised
		} else if r.unpromised(f) { // it has recurred without those faults
			c.Minimal, c.Traced = false, 0
		}
		if v.Guarantee == guarantee.Results {
			c.Symptom = f.Checker
		}
		return c
	})
}

// sumGuarantees orders the findings by harm, and derives the table of guarantees. Searches and the
// tests of a command have none.
func (s *Soak) sumGuarantees() {
	if s.Guarantees = nil; s.IsSearch() || s.Command != nil && s.Scope == nil {
		if s.Command != nil {
			slices.SortStableFunc(s.Failures, func(a, b Group) int { return finding.TestRank(a.Finding) - finding.TestRank(b.Finding) })
		}
		return
	}
	for _, c := range Cases(s) {
		if c.Misbehaviour {
			continue
		}
		if g := &s.Failures[c.Finding]; g.Guarantee == "" || guarantee.CompareHarm(c, g.worst) < 0 {
			g.worst, g.Guarantee, g.Faults = c, c.Guarantee, c.Class()
		}
	}
	slices.SortStableFunc(s.Failures, func(a, b Group) int { return guarantee.CompareHarm(a.worst, b.worst) })
	t := guarantee.Table{Scope: s.Scope, Cases: Cases(s), Cluster: s.Replication, Exercised: s.Exercised, Effective: s.Faults, Enumeration: s.Enumeration}
	t.LacksParts = s.Flags["part"] != "" || LacksParts(s)
	if t.Evidence.Add(s.Omitted.Evidence); s.Command != nil { // it has passed its check before the first run
		t.States = s.Command.Checklists
		survey := guarantee.Tally{Faults: faultclass.None, Held: []guarantee.Name{guarantee.CommandCheck}, Extent: guarantee.Extent{Runs: 1}}
		t.Evidence.Add(guarantee.Evidence{Tallies: []guarantee.Tally{survey}})
	}
	for _, r := range s.Runs {
		if s.isCurrent(r) && !Unfinished(r) {
			t.Evidence.Add(r.Evidence)
		}
	}
	s.Guarantees = t.Cells()
}

// SeenWith returns the class of faults with which a finding's own runs have shown it. Its Faults
// may be milder, if another finding has the same symptom.
func (g Group) SeenWith() faultclass.Class {
	needs := g.worst.Needs
	if needs == g.worst.Faults || slices.ContainsFunc(g.cases, func(c guarantee.Case) bool { return c.Faults == needs }) {
		return g.Faults
	}
	return g.worst.Faults.Class()
}

// numberEntries gives the findings that have only occurred together one entry in the summaries,
// unless shrinking has separated them. It returns the number of entries.
func (s *Soak) numberEntries() (entries int) {
	for i := range s.Failures {
		g := &s.Failures[i]
		first := slices.IndexFunc(s.Failures[:i], func(other Group) bool {
			apart := g.Example.Minimal && other.Example.Minimal || g.Faults != other.Faults
			return s.Command == nil && !apart && g.Status == other.Status && slices.Equal(g.Runs, other.Runs)
		})
		if first >= 0 {
			g.Entry = s.Failures[first].Entry
		} else {
			entries++
			g.Entry = entries
		}
	}
	return entries
}
