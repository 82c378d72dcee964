package ledger

import (
	"fmt"
	"slices"

	"rift/checker/verdict"
	"rift/internal/base/cli/plural"
	"rift/internal/base/lists"
	"rift/internal/history/replication"
	"rift/internal/search/ledger/tally"
)

// A FeatureCheck has the further tries of a feature that never worked in a soak's runs. A try fails
// if the feature does not work in it.
type FeatureCheck struct {
	Feature verdict.Feature `json:"feature"`
	Own     tally.Tally     `json:"own"`
	Base    tally.Tally     `json:"base,omitzero"`
}

// FeatureTries is how many tries must fail before an earlier soak shows a feature to be broken.
const FeatureTries = 3

// sumExercised counts the tries of each feature in the runs of the current build.
func (s *Soak) sumExercised() {
	s.Exercised = nil
	s.Exercised.Add(s.Omitted.Exercised)
	for _, r := range s.Runs {
		if s.isCurrent(r) {
			s.Exercised.Add(r.Exercised)
		}
	}
}

// FirstToTry returns the first run of a soak's build that has tried a feature, or the zero value.
func FirstToTry(s *Soak, f verdict.Feature) Run {
	return lists.First(s.Runs, func(r Run) bool { return s.isCurrent(r) && r.Exercised[f].Tried > 0 })
}

// UsedToWork reports whether clients have seen a feature work in an earlier soak. The lines of a
// log and the fields of a view are left out, since they may depend on what a soak happens to try.
func UsedToWork(s *Soak, f verdict.Feature) bool {
	return (f.Kind == verdict.Function || f.Kind == verdict.Failover) && slices.Contains(s.WorkedBefore, f)
}

// Broken describes the first feature that never works in a soak's build, but does work in its base
// or did in an earlier soak. It returns "" if there is none.
func Broken(s *Soak) string {
	for _, c := range s.FeatureChecks {
		if s.Exercised.Has(c.Feature) || c.Own.Passed() > 0 {
			continue
		}
		missing, tries := s.describeMissing(c.Feature), plural.Count(c.Own.Tries, "try")
		switch answer := tally.OfBase(c.Base, c.Own, true); {
		case answer == tally.Absent, answer == tally.Rarer:
			return fmt.Sprintf("The change has broken what the base could do. %s That worked in %d of %s on the base build, and in none of %d on this one.",
				missing, c.Base.Passed(), plural.Count(c.Base.Tries, "try"), c.Own.Tries)
		case Base(s) == "" && UsedToWork(s, c.Feature) && c.Own.Failed >= FeatureTries:
			return fmt.Sprintf("This build has broken what an earlier soak saw working. %s It failed in %s more.", missing, tries)
		}
	}
	return ""
}

// whyUnexercised describes the first feature that was tried and never worked, or returns "".
func (s *Soak) whyUnexercised() string {
	never := s.Exercised.NeverWorked()
	if len(never) == 0 {
		return ""
	}
	if never[0].Kind == verdict.Failover {
		return s.describeMissing(never[0]) + " " + replication.NoFailoverAdvice
	}
	return "Part of the test never worked. " + s.describeMissing(never[0])
}

// describeMissing says that a feature never worked, and where the user can see that.
func (s *Soak) describeMissing(f verdict.Feature) string {
	switch r := FirstToTry(s, f); {
	case r.Outcome == OutcomeUnknown && len(r.Exercised.NeverWorked()) == 1 && len(r.Misbehaviour) == 0 && f.Kind != verdict.Function && f.Kind != verdict.Failover:
		return fmt.Sprintf("In run %d: %s", r.Number, sentence(r.Reason)) // it has advice
	case r.Number > 0:
		return fmt.Sprintf("%s See run %d.", f.Missing(), r.Number)
	}
	return f.Missing()
}
