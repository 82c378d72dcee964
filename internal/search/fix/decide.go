package fix

import (
	"cmp"
	"fmt"
	"math"

	"rift/internal/base/cli/plural"
	"rift/internal/search/ledger/tally"
)

const (
	// alike is after how many tries without a pass no more are made.
	alike = 6
	// settled is after how many failures of the old build its needs are unlikely to be accidental.
	settled = 3
	// After a third of the tries without a failure, the old build is unlikely to give a proof.
	giveUpShare = 3
)

// A standing is what all stages of a test have shown so far.
type standing struct {
	Counts
	stages
}

// violated reports whether the new build has had any violation.
func (s standing) violated() bool {
	return s.with[tally.Failed]+s.with[tally.Hidden] != "" || s.Build.Failed+s.hidden > 0
}

// inconclusive returns how many tries had no verdict for a reason other than what they lacked.
func (s standing) inconclusive() int { return s.Build.Skipped - s.hidden - s.untested }

// stuck reports whether so many tries have ended alike, without a pass, that more would too. A need
// that they have all missed may still be dropped, unless it is final.
func (s standing) stuck(final bool) bool {
	return s.Build.All() >= alike && s.Build.Passed() == 0 && (s.misses == 0 || final && s.misses == s.untested)
}

// String gives the counts: "the old build fails 31 of 60 tries, the new one 0 of 60".
func (s standing) String() string {
	text := fmt.Sprintf("the new build fails %d of %s", s.Build.Failed, tries(s.Build.Tries))
	if s.Control.Tries > 0 {
		text = fmt.Sprintf("the old build fails %d of %s, the new one %d of %d", s.Control.Failed, tries(s.Control.Tries), s.Build.Failed, s.Build.Tries)
	}
	if n := s.Build.Skipped - s.hidden; n > 0 {
		text += fmt.Sprintf(" (and has no verdict in %d more)", n)
	}
	return text
}

func tries(n int) string {
	if n == 1 {
		return "1 try"
	}
	return plural.Thousands(n) + " tries"
}

// decide returns the outcome of a test, and its reason. A regression case says how many tries are
// wanted, since it has no old build. For a comparison, that is 0.
func (s standing) decide(wanted int) (Outcome, string) {
	passed, answer := s.Build.Passed(), tally.OfFix(s.Build, s.Control)
	switch other := s.otherViolation(); {
	case s.with[tally.Failed] != "":
		return NotFixed, fmt.Sprintf("The new build fails %s.", s.with[tally.Failed])
	case answer == tally.Present:
		return NotFixed, fmt.Sprintf("With other timing, %s.", s)
	case other != "" && answer != tally.Absent:
		return OtherViolation, other
	case other != "":
		return FixedBut, other + " " + s.odds()
	case s.with[tally.Unreadable] != "" || s.Unreadable():
		return Unknown, fmt.Sprintf("The new build's final reads fail %s. It may have lost that data.", cmp.Or(s.with[tally.Unreadable], "with other timing"))
	case s.Build.All() > 0 && (passed == 0 || 2*passed < wanted || s.inconclusive() > passed || wanted == 0 && answer != tally.Absent && s.untested > passed):
		if 2*s.misses > s.Build.Skipped {
			return Unknown, s.WhySkipped("the new build") + " If the change puts that work off, bring it on with an option; if it removes it, test the build with a soak."
		}
		return Unknown, s.WhySkipped("the new build")
	case s.spared != "":
		return Unknown, s.spared
	case s.exhausted:
		return Fixed, fmt.Sprintf("The new build passed all %s and disk errors.", plural.Count(s.around, "crash state"))
	case passed == 0:
		return Unknown, "The test was interrupted."
	case wanted > 0 && s.around > 0:
		return Fixed, fmt.Sprintf("No violation with the seed, in %s with other timing, or in %d with other faults.", tries(passed), s.around)
	case wanted > 0:
		return Fixed, fmt.Sprintf("No violation with the seed, or in %s with other timing.", tries(passed))
	case answer == tally.Absent:
		return Fixed, s.odds()
	case s.Control.Tries == 0:
		return Unknown, fmt.Sprintf("With other timing, %s, which proves little without the old build.", s)
	}
	return Unknown, fmt.Sprintf("With other timing, %s. That may be chance: it takes %d failures of the old build.", s, tally.Proof)
}

// otherViolation says when the new build had another violation, if it did.
func (s standing) otherViolation() string {
	switch {
	case s.hidden > 0:
		return fmt.Sprintf("The new build has another violation in %d of %s.", s.hidden, tries(s.Build.All()))
	case s.with[tally.Hidden] != "":
		return fmt.Sprintf("The new build has another violation %s.", s.with[tally.Hidden])
	}
	return ""
}

// odds says how sure the tries make it that the bug is gone.
func (s standing) odds() string {
	return fmt.Sprintf("With other timing, %s. The odds that this is chance are 1 in %s; with 95%% confidence, the new build fails under %.0f%% of such tries.",
		s, plural.Thousands(1<<min(s.Control.Failed, 20)), math.Ceil(100*(1-math.Pow(0.05, 1/float64(s.Build.Passed())))))
}
