package tally

import (
	"math"

	"rift/internal/history/difference"
)

// An Answer says whether a build has a failure.
type Answer int

// The answers.
const (
	Undecided Answer = iota
	Present
	Rarer // it has the failure, but far less often than the control
	Absent
)

// A Rule returns what the tries of a build and of its control show so far.
type Rule func(build, control Tally) Answer

// Proof is how many failures of the control show that a build without any is better, if each try
// has run on both. If the two were alike, each failure would be as likely to be the build's, so all
// of these would be the control's by a chance of 1 in 128.
const Proof = 7

// OfFix is the rule for a fix, whose control is the build with the bug.
func OfFix(build, control Tally) Answer {
	switch {
	case build.Failed > 0:
		return Present
	case build.Tries > 0 && control.Failed >= Proof:
		return Absent
	}
	return Undecided
}

// Clearly is the factor by which a change must have raised the rate or the harm of an old failure.
const Clearly = 4

// OfBase is the rule for the base of a change, whose control is the changed build. The base needs
// about as many failures as the change, since a single one may be that of an old bug with the same
// symptom. If no further tries can follow, it is enough that the change has not clearly more.
func OfBase(base, changed Tally, last bool) Answer {
	// maxChance is how likely it may be that two equal builds differ as much as a change that gets
	// the blame. Few old failures get that far, since most recur with the same seed.
	const maxChance = 5e-4
	ratio := float64(changed.Failed*base.Tries) / float64(max(1, base.Failed*changed.Tries))
	switch differs := chance(base, changed) <= maxChance; {
	case differs && base.Failed == 0:
		return Absent
	case differs && ratio >= Clearly:
		return Rarer
	case base.Failed > 0 && ratio < Clearly && (last || ratio <= float64(base.Failed)):
		return Present
	}
	return Undecided
}

// OfCause is the rule for runs that leave out some faults, whose control has them all. Four failing
// controls and five passing runs show that the failure needs those faults.
func OfCause(without, control Tally) Answer {
	const maxChance = 0.01
	switch {
	case without.Failed > 0:
		return Present
	case chance(without, control) <= maxChance:
		return Absent
	}
	return Undecided
}

// chance returns how likely it is that a control fails so much more often than an equal build.
func chance(build, control Tally) float64 {
	if build.Tries == 0 || control.Failed == 0 {
		return 1
	}
	return difference.Chance(control.Failed, control.Tries, build.Failed, build.Tries)
}

// ByOdds returns the rule for a control that was measured earlier. It compares how well the tries
// fit a build that fails as often as the control, and one that fails a tenth as often, as another
// bug with the same symptom might. present and absent are the odds that it needs for each side.
func ByOdds(present, absent float64) Rule {
	const seldom, margin = 10, 0.8
	return func(build, control Tally) Answer {
		usual := margin * float64(control.Failed) / float64(control.Tries+2) // few tries may overstate it
		odds := math.Pow(seldom, float64(build.Failed)) * math.Pow((1-usual)/(1-usual/seldom), float64(build.Passed()))
		switch {
		case build.Failed > 0 && odds >= present:
			return Present
		case odds > 1/absent:
			return Undecided
		case build.Failed > 0:
			return Rarer
		}
		return Absent
	}
}
