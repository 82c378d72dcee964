package fix

import (
	"cmp"
	"fmt"
	"math"

	"rift/internal/base/cli/plural"
	"rift/internal/prose"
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

// stuck reports whether so many tries have ended alike, without a pass, that more would too. A need
// that they have all missed may still be dropped, unless it is final.
func (t *test) stuck(final bool) bool {
	return t.OfBuild.All() >= alike && t.OfBuild.Passed() == 0 && (t.misses == 0 || final && t.misses == t.results[tally.Untested])
}

// rates gives the counts: "the old build fails 31 of 60 tries, the new one 0 of 60".
func (t *test) rates() string {
	text := fmt.Sprintf("the new build fails %d of %s", t.OfBuild.Failed, tries(t.OfBuild.Tries))
	if t.OfControl.Tries > 0 {
		text = fmt.Sprintf("the old build fails %d of %s, the new one %d of %d", t.OfControl.Failed, tries(t.OfControl.Tries), t.OfBuild.Failed, t.OfBuild.Tries)
	}
	if n := t.OfBuild.Skipped - t.results[tally.Hidden]; n > 0 {
		text += fmt.Sprintf(" (and has no verdict in %d more)", n)
	}
	return text
}

func tries(n int) string { return plural.Count(n, "try") }

// decide returns the outcome of a test, and its reason. A regression case says how many tries are
// wanted, since it has no old build. For a comparison, that is 0.
func (t *test) decide(wanted int) (Outcome, string) {
	passed, answer := t.OfBuild.Passed(), tally.OfFix(t.OfBuild, t.OfControl)
	switch other := t.otherViolation(); {
	case t.examples[tally.Failed].how != "":
		return NotFixed, fmt.Sprintf("The new build fails %s.", t.examples[tally.Failed].how)
	case answer == tally.Present:
		return NotFixed, fmt.Sprintf("With other timing, %s.", t.rates())
	case other != "" && answer != tally.Absent:
		return OtherViolation, other
	case other != "":
		return FixedBut, other + " " + t.odds()
	case t.Example(tally.Unreadable) != nil:
		return Unknown, fmt.Sprintf("The new build's final reads fail %s. It may have lost that data.", cmp.Or(t.examples[tally.Unreadable].how, "with other timing"))
	case t.OfBuild.All() > 0 && (passed == 0 || 2*passed < wanted || t.results[tally.Inconclusive] > passed || wanted == 0 && answer != tally.Absent && t.results[tally.Untested] > passed):
		if 2*t.misses > t.OfBuild.Skipped {
			return Unknown, t.WhySkipped("the new build") + " If the change puts that work off, bring it on with an option; if it removes it, test the build with a soak."
		}
		return Unknown, t.WhySkipped("the new build")
	case t.spared != "":
		return Unknown, t.spared
	case t.exhausted:
		return Fixed, fmt.Sprintf("The new build passed all %s and disk errors.", plural.Count(t.around, "crash state"))
	case passed == 0:
		return Unknown, "The test was interrupted."
	case wanted > 0 && t.around > 0:
		return Fixed, fmt.Sprintf("No violation with the seed, in %s with other timing, or in %d with other faults.", tries(passed), t.around)
	case wanted > 0:
		return Fixed, fmt.Sprintf("No violation with the seed, or in %s with other timing.", tries(passed))
	case answer == tally.Absent:
		return Fixed, t.odds()
	case t.OfControl.Tries == 0:
		return Unknown, fmt.Sprintf("With other timing, %s, which proves little without the old build.", t.rates())
	}
	return Unknown, fmt.Sprintf("With other timing, %s. That may be chance: it takes %d failures of the old build.", t.rates(), tally.Proof)
}

// otherViolation says when the new build had another violation, and what the first one was. It
// returns "" if there was none, or if the test ignores other violations.
func (t *test) otherViolation() string {
	if !t.strict {
		return ""
	}
	first := t.examples[tally.Hidden]
	when := first.how
	if n := t.results[tally.Hidden]; n > 0 {
		when = fmt.Sprintf("in %d of %s", n, tries(t.OfBuild.All()))
	} else if when == "" {
		return ""
	}
	return fmt.Sprintf("The new build has another violation %s. %s", when, prose.Lead(first.Report.Reason))
}

// odds says how sure the tries make it that the bug is gone.
func (t *test) odds() string {
	return fmt.Sprintf("With other timing, %s. The odds that this is chance are 1 in %s; with 95%% confidence, the new build fails under %.0f%% of such tries.",
		t.rates(), plural.Thousands(1<<min(t.OfControl.Failed, 20)), math.Ceil(100*(1-math.Pow(0.05, 1/float64(t.OfBuild.Passed())))))
}
