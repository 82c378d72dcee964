package ledger

import (
	"slices"

	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/ledger/guarantee"
)

// A Retry says that a run repeats an invalid one, with only some classes of its faults.
type Retry struct {
	Run    int            `json:"run"`
	Faults faultclass.Set `json:"faults"`
	// Promised means that those are all the classes for which the store promises anything.
	Promised bool `json:"promised,omitempty"`
}

// NotPromised is the status of a finding that needs faults for which the store promises nothing.
const NotPromised = "not promised"

// unpromised reports whether a failure of a run came after such a fault.
func (r Run) unpromised(f finding.Failure) bool {
	return r.Unpromised != 0 && !slices.ContainsFunc(finding.Violations(f), func(v guarantee.Violation) bool { return v.Faults&r.Unpromised == 0 })
}

// HasUnpromised reports whether a run has a failure that its store's promises may excuse.
func HasUnpromised(r Run) bool {
	return r.Outcome == OutcomeInvalid && slices.ContainsFunc(r.Failures, r.unpromised)
}

// Unsettled returns the runs with such a failure that have not been repeated without the faults
// that excuse it. Each may hide a violation that needs only its other faults.
func Unsettled(s *Soak) (runs []int) {
	settled := make(map[int]bool)
	for _, r := range slices.Backward(s.Runs) {
		if r.Retry.Promised && r.Ended() && !Unfinished(r) {
			settled[r.Retry.Run] = true
		}
		if s.isCurrent(r) && HasUnpromised(r) && !settled[r.Number] {
			runs = append(runs, r.Number)
		}
	}
	slices.Reverse(runs)
	return runs
}

// isCurrent reports whether a run has tested the soak's present build.
func (s *Soak) isCurrent(r Run) bool { return r.Build == s.Build.Digest || s.Merged != nil }

// Cases returns the violations of a soak's findings, each placed in its class of faults.
func Cases(s *Soak) (cases []guarantee.Case) {
	retried := make(map[int][]faultclass.Class)
	for _, r := range s.Runs {
		if r.Retry.Run > 0 && r.Ended() && !Unfinished(r) {
			retried[r.Retry.Run] = append(retried[r.Retry.Run], r.Retry.Faults.Class())
		}
	}
	for at, g := range s.Failures {
		for _, c := range g.cases {
			c.Finding, c.Retried = at, retried[c.Run]
			c.Minimal = c.Minimal || s.Command != nil // its milder states come first
			cases = append(cases, c)
		}
	}
	guarantee.Place(cases)
	return cases
}

// casesOf returns the cases of a run's failure. Any workload may notice the same wrong data, but
// crashes and outages are told apart by their messages.
func casesOf(r Run, f finding.Failure) []guarantee.Case {
	return lists.Map(finding.Violations(f), func(v guarantee.Violation) guarantee.Case {
		c := guarantee.Case{Violation: v, Run: r.Number, Unpromised: r.Unpromised, Symptom: f.Function + f.Detail}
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
		if g := &s.Failures[c.Finding]; g.Guarantee == "" || guarantee.CompareHarm(c, g.worst) < 0 {
			g.worst, g.Guarantee, g.Faults = c, c.Guarantee, c.Class()
		}
	}
	slices.SortStableFunc(s.Failures, func(a, b Group) int { return guarantee.CompareHarm(a.worst, b.worst) })
	t := guarantee.Table{Scope: s.Scope, Cases: Cases(s), NeedsFailover: slices.Contains(s.Required, Failover) && !s.Replication.LacksFailover()}
	if t.Evidence.Add(s.Omitted.Evidence); s.Command != nil { // it has passed its check before the first run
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
