package fix

import (
	"fmt"
	"math"
	"slices"

	"rift/internal/base/cli/plural"
	"rift/internal/base/lists"
	"rift/internal/search/trial"
)

const (
	// proof is how many failures of the old build show that a new one without any is better. Each
	// try runs on both builds. If they were alike, each failure would be as likely to be the new
	// one's, so all of these would be the old one's by a chance of 1 in 128.
	proof = 7
	// alike is after how many tries without a pass no more are made.
	alike = 6
	// settled is after how many failures of the old build its needs are unlikely to be accidental.
	settled = 3
	// After a third of the tries without a failure, the old build is unlikely to give a proof.
	giveUpShare = 3
)

// A try is what a run of the new build with other timing has shown.
type try struct {
	result trial.Result
	missed func() []string // see [Subject]
}

// A tally holds the results of a test.
type tally struct {
	new []try  // in the order of their numbers
	old []bool // whether each try of the old build failed

	// How a run that is not among the tries differed, if it had the bug's violation or another.
	failedWith, otherWith string
	// unreadableWith says the same of the first one whose data could not be read.
	unreadableWith string

	around    int    // variations that the new build passed
	untried   int    // variations beyond the limit
	spared    string // why the variations have not put the new build to the test
	exhausted bool   // they cover all that can happen, and none is left
}

// violated reports whether the new build has had any violation.
func (t *tally) violated() bool {
	return t.failedWith != "" || t.otherWith != "" || slices.ContainsFunc(t.new, func(one try) bool {
		return one.result == trial.Failed || one.result == trial.FailedOtherwise
	})
}

// whenUnreadable says in which run the new build's data could not be read, or returns "".
func (t *tally) whenUnreadable() string {
	if t.unreadableWith == "" && slices.ContainsFunc(t.new, func(one try) bool { return one.result == trial.Unreadable }) {
		return "with other timing"
	}
	return t.unreadableWith
}

// counts sums up a tally.
type counts struct {
	*tally
	passed, failed int // tries of the new build that put it to the test
	other          int // those with only other violations
	inconclusive   int
	untested       int // those without a violation that missed something that the bug needs
	// oldTries and oldFailed count the old build's tries in which the new one passed or failed.
	oldTries, oldFailed int
	// missed is the need that the most tries missed, and misses is how many did.
	missed string
	misses int
}

// count sums up the tally. What the bug needs may be less with each failure of the old
// build, so the tries are counted anew each time.
func (t *tally) count() counts {
	c, misses := counts{tally: t}, make(map[string]int)
	for i, one := range t.new {
		unmet := one.missed()
		switch {
		case one.result == trial.FailedOtherwise:
			c.other++
			continue
		case one.result == trial.Inconclusive, one.result == trial.Unreadable:
			c.inconclusive++
			continue
		case one.result == trial.Failed:
			c.failed++
		case len(unmet) > 0:
			c.untested++
			for _, need := range unmet {
				if misses[need]++; misses[need] > c.misses {
					c.missed, c.misses = need, misses[need]
				}
			}
			continue
		default:
			c.passed++
		}
		if i < len(t.old) {
			c.oldTries++
			c.oldFailed += failures(t.old[i : i+1])
		}
	}
	return c
}

func failures(failed []bool) int {
	return lists.Count(failed, func(f bool) bool { return f })
}

// stuck reports whether so many tries have ended alike, without a pass, that more would too. A need
// that they have all missed may still be dropped, unless it is final.
func (c counts) stuck(final bool) bool {
	return len(c.new) >= alike && c.passed == 0 && (c.untested == 0 || final && c.misses == c.untested)
}

// String gives the counts: "the old build fails 31 of 60 tries, the new one 0 of 60".
func (c counts) String() string {
	text := fmt.Sprintf("the new build fails %d of %s", c.failed, tries(c.passed+c.failed))
	if c.oldTries > 0 {
		text = fmt.Sprintf("the old build fails %d of %s, the new one %d of %d", c.oldFailed, tries(c.oldTries), c.failed, c.passed+c.failed)
	}
	if n := c.inconclusive + c.untested; n > 0 {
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

// decide returns what the counts show, and why. This is the one definition of fixed, for stores and
// commands alike. A regression case says how many tries are wanted, since it has no old build. For
// a comparison, that is 0.
func (c counts) decide(wanted int) (Outcome, string) {
	switch other := c.otherViolation(); {
	case c.failedWith != "":
		return NotFixed, fmt.Sprintf("The new build fails %s.", c.failedWith)
	case c.failed > 0:
		return NotFixed, fmt.Sprintf("With other timing, %s.", c)
	case other != "" && c.oldFailed < proof:
		return OtherViolation, other
	case other != "":
		return FixedBut, other + " " + c.odds()
	case c.whenUnreadable() != "":
		return Unknown, fmt.Sprintf("The new build's final reads fail %s. It may have lost that data.", c.whenUnreadable())
	case len(c.new) > 0 && (c.passed == 0 || 2*c.passed < wanted || wanted == 0 && c.oldFailed < proof && c.untested > c.passed):
		return Unknown, c.whyUntested()
	case c.spared != "":
		return Unknown, c.spared
	case c.exhausted:
		return Fixed, fmt.Sprintf("The new build passed all %s and disk errors.", plural.Count(c.around, "crash state"))
	case len(c.new) == 0:
		return Unknown, "The test was interrupted."
	case c.inconclusive > c.passed:
		return Unknown, c.whyUntested()
	case wanted > 0 && c.around > 0:
		return Fixed, fmt.Sprintf("No violation with the seed, in %s with other timing, or in %d with other faults.", tries(c.passed), c.around)
	case wanted > 0:
		return Fixed, fmt.Sprintf("No violation with the seed, or in %s with other timing.", tries(c.passed))
	case c.oldFailed >= proof:
		return Fixed, c.odds()
	case c.oldTries == 0:
		return Unknown, fmt.Sprintf("With other timing, %s, which proves little without the old build.", c)
	}
	return Unknown, fmt.Sprintf("With other timing, %s. That may be chance: it takes %d failures of the old build.", c, proof)
}

// otherViolation says when the new build had another violation, if it did.
func (c counts) otherViolation() string {
	switch {
	case c.other > 0:
		return fmt.Sprintf("The new build has another violation in %d of %s.", c.other, tries(len(c.new)))
	case c.otherWith != "":
		return fmt.Sprintf("The new build has another violation %s.", c.otherWith)
	}
	return ""
}

// whyUntested says why too few tries count.
func (c counts) whyUntested() string {
	if c.inconclusive >= c.untested {
		return fmt.Sprintf("The new build has no verdict in %d of %s.", c.inconclusive, tries(len(c.new)))
	}
	return fmt.Sprintf("In %d of %s, the new build never %s, as the old one did in every failure. "+
		"If the change puts that work off, bring it on with an option; if it removes it, test the build with a soak.",
		c.misses, tries(len(c.new)), c.missed)
}

// odds says how sure the tries make it that the bug is gone.
func (c counts) odds() string {
	return fmt.Sprintf("With other timing, %s. The odds that this is chance are 1 in %s; with 95%% confidence, the new build fails under %.0f%% of such tries.",
		c, plural.Thousands(1<<min(c.oldFailed, 20)), math.Ceil(100*(1-math.Pow(0.05, 1/float64(c.passed)))))
}
