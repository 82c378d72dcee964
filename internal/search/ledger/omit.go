package ledger

import (
	"cmp"
	"fmt"
	"slices"

	"rift/checker/verdict"
	"rift/internal/history/replication"
	"rift/internal/search/ledger/guarantee"
)

// RecentRuns is how many of its latest runs a record always lists.
const RecentRuns = 300

// Omitted sums up the runs that only the ledger lists, so that a record stays small.
type Omitted struct {
	Through   int    `json:"through"` // none has a higher number
	Counts    Counts `json:"counts"`
	Succeeded int    `json:"succeeded,omitempty"` // operations
	// Checked counts those with a verdict by workload, and Failures their failures by finding ID.
	Checked  map[string]int `json:"checked,omitempty"`
	Failures map[string]int `json:"failures,omitempty"`
	// Suspicions counts them by the [SuspicionGroup] that they belong to.
	Suspicions map[string]int `json:"suspicions,omitempty"`

	Replication replication.Summary `json:"replication,omitzero"`
	Evidence    guarantee.Evidence  `json:"evidence,omitzero"`
	Exercised   verdict.Exercised   `json:"exercised,omitempty"`
}

// Omit takes older runs out of the record if may allows that, and returns them. It leaves the first
// examples of each result, so the verdict stays the same under any list of known findings. Sum must
// be called next.
func Omit(s *Soak, may func(Run) bool) (omitted []Run) {
	seen, older, o := make(map[string]int), len(s.Runs)-RecentRuns, &s.Omitted
	examined, listed := Unsettled(s), make(map[int]bool)
	for _, r := range s.Runs {
		if r.Retry.Control { // the proof applies to other runs too
			examined = append(examined, r.Retry.Run)
		}
	}
	s.Runs = slices.DeleteFunc(s.Runs, func(r Run) bool {
		listed[r.Number] = true
		if older--; older < 0 || !r.Ended() || Unfinished(r) || len(r.Recovery) > 0 || r.Recheck != "" || len(r.Tried) > 0 && r.Failures[r.Tried[0]].Minimal {
			return false
		}
		if !r.Simulated && slices.Contains(s.Required, RealNodes) { // they are few, and decide the next ones
			return false
		}
		results, needed := []string{fmt.Sprint(r.Outcome, r.Incomplete, r.Difference != "", r.Workload, r.Alike)}, listed[r.Retry.Run] || slices.Contains(examined, r.Number)
		examples := MaxShown
		if r.Outcome == OutcomeValid { // no summary names these, but the first of a kind proves that it has passed
			results[0], examples = fmt.Sprintln(results[0], r.Source, r.Deployment), 1
		}
		for _, f := range Troubles(r) {
			results = append(results, fmt.Sprint(f.Symptom, f.IDs(), f.GoneWithout, f.Violates, f.Baseline.Origin, r.Unpromised))
			needed = needed || len(f.IDs())+len(f.GoneWithout) == 0 && !r.Thinned // shrinking may yet explain it
		}
		if results = append(results, suspicionKeys(r)...); needed || IsSuspicionExample(s, r) {
			return false
		}
		for _, result := range results {
			seen[result]++
			needed = needed || seen[result] <= examples
		}
		if needed || !may(r) {
			return false
		}
		if delete(listed, r.Number); s.isCurrent(r) {
			o.Evidence.Add(r.Evidence)
			o.Exercised.Add(r.Exercised)
			for _, key := range suspicionKeys(r) {
				increase(&o.Suspicions, key, 1)
			}
		}
		o.add(r)
		omitted = append(omitted, r)
		return true
	})
	return omitted
}

// Occurrences returns how many runs are in a group, including those that the record omits.
func Occurrences(s *Soak, g Group) int { return len(g.Runs) + s.Omitted.Failures[g.ID] }

func (o *Omitted) add(r Run) {
	o.Through, o.Succeeded = max(o.Through, r.Number), o.Succeeded+r.Succeeded
	o.Replication = o.Replication.Plus(replicationOf(r))
	if o.Counts.add(r.Outcome, 1); Checked(r) {
		increase(&o.Checked, r.Workload, 1)
	}
	for _, f := range r.Failures {
		increase(&o.Failures, cmp.Or(slices.Concat(f.IDs(), f.GoneWithout, []string{"unexplained"})...), 1)
	}
}

// AddPart adds the evidence of one part to a merged record, and counts the runs that it omits.
func AddPart(all, part *Soak) {
	all.Required, all.Shown, all.Sighted = union(all.Required, part.Required), union(all.Shown, part.Shown), union(all.Sighted, part.Sighted)
	if all.Build.Mixed = cmp.Or(all.Build.Mixed, part.Build.Mixed); part.Build.Programs != all.Build.Programs {
		all.Build.Mixed = "its parts have tested different builds; give all of them the same files"
	}
	for _, c := range part.Rechecks {
		if RecheckOf(all, c.Name).Name == "" {
			all.Rechecks = append(slices.Clip(all.Rechecks), c)
		}
	}
	all.Routine, all.Unsupported = union(slices.Clone(all.Routine), part.Routine), union(slices.Clone(all.Unsupported), part.Unsupported)
	all.FeatureChecks, all.LikeBase = slices.Concat(all.FeatureChecks, part.FeatureChecks), cmp.Or(all.LikeBase, part.LikeBase)
	all.Scope = guarantee.JoinScopes(all.Scope, part.Scope)
	o, more := &all.Omitted, part.Omitted
	o.Through, o.Succeeded = max(o.Through, more.Through), o.Succeeded+more.Succeeded
	o.Replication = o.Replication.Plus(more.Replication)
	o.Evidence.Add(more.Evidence)
	o.Exercised.Add(more.Exercised)
	o.Counts = Counts{Valid: o.Counts.Valid + more.Counts.Valid, Invalid: o.Counts.Invalid + more.Counts.Invalid, Unknown: o.Counts.Unknown + more.Counts.Unknown}
	for name, n := range more.Checked {
		increase(&o.Checked, name, n)
	}
	for key, n := range more.Suspicions {
		increase(&o.Suspicions, key, n)
	}
	for id, n := range more.Failures {
		increase(&o.Failures, id, n)
	}
}
