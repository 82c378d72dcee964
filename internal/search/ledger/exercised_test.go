package ledger

import (
	"strings"
	"testing"

	"rift/checker"
	"rift/checker/verdict"
	"rift/internal/search/ledger/tally"
)

// trying returns a soak of valid runs, in which the last run has only tried a feature.
func trying(f verdict.Feature, worked int) *Soak {
	s := &Soak{Name: "night", Flags: make(map[string]string), Runs: []Run{
		{Number: 1, Outcome: OutcomeValid},
		{Number: 2, Outcome: OutcomeValid, Exercised: verdict.Exercised{f: {Tried: worked, Worked: worked}}},
		{Number: 3, Outcome: OutcomeUnknown, Exercised: verdict.Exercised{f: {Tried: 5}}},
	}}
	s.Sum()
	return s
}

func TestAFeatureThatNeverWorkedFailsASoak(t *testing.T) {
	remove, vote := verdict.Feature{Kind: verdict.Function, Name: "delete"}, verdict.Feature{Kind: verdict.Pattern, Name: "invariants.vote"}
	never, always := tally.Tally{Failed: 7, Tries: 7}, tally.Tally{Tries: 7}
	for name, c := range map[string]struct {
		check   FeatureCheck
		worked  int
		base    string
		earlier bool
		want    checker.Verdict
	}{
		"it works in another run":  {check: FeatureCheck{remove, never, always}, worked: 1, base: "old", want: checker.Valid},
		"it never works":           {check: FeatureCheck{Feature: remove, Own: never}, want: checker.Unknown},
		"the base has it":          {check: FeatureCheck{remove, never, always}, base: "old", want: checker.Invalid},
		"the base lacks it too":    {check: FeatureCheck{remove, never, never}, base: "old", earlier: true, want: checker.Unknown},
		"too few tries":            {check: FeatureCheck{remove, tally.Tally{Failed: 1, Tries: 1}, tally.Tally{Tries: 1}}, base: "old", want: checker.Unknown},
		"the last soak had it":     {check: FeatureCheck{Feature: remove, Own: never}, earlier: true, want: checker.Invalid},
		"no try has confirmed":     {check: FeatureCheck{Feature: remove}, earlier: true, want: checker.Unknown},
		"the last soak had a line": {check: FeatureCheck{Feature: vote, Own: never}, earlier: true, want: checker.Unknown},
	} {
		s := trying(c.check.Feature, c.worked)
		if s.Flags["base"], s.FeatureChecks = c.base, []FeatureCheck{c.check}; c.earlier {
			s.Follow(trying(c.check.Feature, 1))
		}
		if s.Sum(); s.Gate() != c.want || s.Verdict != c.want || c.want != checker.Valid && !strings.Contains(s.Reason, "un 3") {
			t.Errorf("%s: got %s (%s), want %s", name, s.Gate(), s.Reason, c.want)
		}
	}
}

func TestASoakCannotPassBesideItself(t *testing.T) {
	s := trying(verdict.Feature{Kind: verdict.Function, Name: "read"}, 1)
	if s.LikeBase = "both run python3 with the same files"; s.Gate() != checker.Unknown {
		t.Errorf("got %s", s.Gate())
	}
}
