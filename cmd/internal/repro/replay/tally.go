package replay

import (
	"fmt"
	"math"
	"slices"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/cli/plural"
)

// proof is how many failures of the old build show that a new one without any is better. Each try
// runs on both builds. If they were alike, each failure would be as likely to be the new one's, so
// all of these would be the old one's by a chance of 1 in 128.
const proof = 7

// A tally counts the tries of a fix.
type tally struct {
	old, oldFailed int // of the tries in which the new build passed or failed
	passed, failed int // of the new build
	other          int // tries in which it had only other violations
	inconclusive   int
	// needed has what hit the nodes in every failure of the old build, and hit what did so in any
	// try of the new one.
	needed, hit []string
}

// hits describes the faults that took effect in a run: each kind, and each crash point.
func hits(run *history.Run) (all []string) {
	for _, e := range run.Evidence {
		if e.Step != history.StepInject || e.Skipped || e.Unmet {
			continue
		}
		all = append(all, e.Kind+" fault")
		planned := slices.IndexFunc(run.Plan.Faults, func(f history.PlannedFault) bool { return f.ID == e.Fault })
		if e.Event != nil && !e.Event.Nearest && e.Event.Point.Call != "" && planned >= 0 && run.Plan.Faults[planned].Trigger.Aimed() {
			all = append(all, "fault "+e.Event.Point.String())
		}
	}
	return all
}

// addNew counts a try of the new build, and reports whether it is worth a try of the old one.
func (t *tally) addNew(result Result, run *history.Run) bool {
	switch result {
	case Failed:
		t.failed++
	case FailedOtherwise:
		t.other++
	case Inconclusive:
		t.inconclusive++
	case Passed:
		t.passed++
		for _, what := range hits(run) {
			if !slices.Contains(t.hit, what) {
				t.hit = append(t.hit, what)
			}
		}
	}
	return result == Passed
}

// addOld counts a try of the old build.
func (t *tally) addOld(result Result, run *history.Run) {
	if t.old++; result == Failed {
		t.oldFailed++
		own := hits(run)
		t.needed = slices.DeleteFunc(t.needed, func(what string) bool { return !slices.Contains(own, what) })
	}
}

func (t *tally) tries() int { return t.passed + t.failed + t.other + t.inconclusive }

// String gives the counts: "the old build fails 31 of 60 tries, the new one 0 of 60".
func (t *tally) String() string {
	text := fmt.Sprintf("the new build fails %d of %s", t.failed, tries(t.passed+t.failed))
	if t.old > 0 {
		text = fmt.Sprintf("the old build fails %d of %s, the new one %d of %d", t.oldFailed, tries(t.old), t.failed, t.passed+t.failed)
	}
	if t.inconclusive > 0 {
		text += fmt.Sprintf(" (and has no verdict in %d more)", t.inconclusive)
	}
	return text
}

func tries(n int) string {
	if n == 1 {
		return "1 try"
	}
	return plural.Thousands(n) + " tries"
}

// verdict returns valid if the tries show that the bug is fixed, and a line that says why.
func (t *tally) verdict() (checker.Verdict, string) {
	missed := slices.IndexFunc(t.needed, func(what string) bool { return !slices.Contains(t.hit, what) })
	switch {
	case t.failed > 0:
		return checker.Invalid, fmt.Sprintf("NOT FIXED  With other timing, %s.", t)
	case t.other > 0 && t.oldFailed < proof:
		return checker.Invalid, fmt.Sprintf("NOT FIXED  The new build has another violation in %d of %s.", t.other, tries(t.tries()))
	case t.passed == 0:
		return checker.Unknown, fmt.Sprintf("UNKNOWN  The new build has no verdict in any of %s.", tries(t.tries()))
	case t.old == 0:
		return checker.Unknown, fmt.Sprintf("UNKNOWN  With other timing, %s, which proves little without the old build.", t)
	case t.oldFailed < proof:
		return checker.Unknown, fmt.Sprintf("UNKNOWN  With other timing, %s. That may be chance: it takes %d failures of the old build.", t, proof)
	case missed >= 0:
		return checker.Unknown, fmt.Sprintf("UNKNOWN  With other timing, %s. But the new build never got the %s, which every failure had. "+
			"If the fix has removed that step, a soak will test what replaces it.", t, t.needed[missed])
	}
	chance := 1 << min(t.oldFailed, 20)
	text := fmt.Sprintf("With other timing, %s. The odds that this is chance are 1 in %s; with 95%% confidence, the new build fails under %.0f%% of such tries.",
		t, plural.Thousands(chance), math.Ceil(100*(1-math.Pow(0.05, 1/float64(t.passed)))))
	if t.other > 0 {
		return checker.Invalid, fmt.Sprintf("FIXED, BUT  The new build has another violation in %s. %s", tries(t.other), text)
	}
	return checker.Valid, "FIXED  " + text
}
