// Package difference finds what separates failing runs from similar ones that pass: the functions,
// log lines and file calls that only one group has.
//
// This is a diagnosis. It never affects a verdict.
package difference

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"rift/harness/history"
)

// A Sample is one of the runs that are compared.
type Sample struct {
	Failed bool
	// Violation is when a failing run's violation had shown, or 0 if that is not known. Nothing
	// later can have caused it.
	Violation  time.Duration
	Activities []history.Activity
}

// A Difference is an activity that one group of runs has, and the other mostly lacks.
type Difference struct {
	history.Activity // as the first run with it has it
	// Failing and Passing count the runs that have it.
	Failing int `json:"failing"`
	Passing int `json:"passing"`
	// Missing means that it is the failing runs that lack it.
	Missing bool `json:"missing,omitempty"`

	chance float64       // that a random choice of runs differs as much
	median time.Duration // of its first occurrences
}

// The evidence that a difference needs. There are many activities, so some would separate a few
// runs by chance.
const (
	maxChance = 0.002
	minShare  = 0.8 // of its group's runs that have it
)

// The most differences of each kind that [Rank] returns.
var most = map[string]int{history.RanCode: 5, history.HeldThread: 1, history.CalledFile: 2, history.LoggedLine: 2}

// Rank returns the first few differences between the failing and the passing samples, the most
// telling first. Each function has at most one of each kind. It returns none if nothing separates
// the groups better than chance might.
func Rank(samples []Sample) (first []Difference) {
	all := differences(samples, maxChance)
	slices.SortStableFunc(all, compare)
	counts := make(map[string]int)
	for _, d := range all {
		if counts[d.Kind] < most[d.Kind] && !slices.ContainsFunc(first, d.repeats) {
			counts[d.Kind]++
			first = append(first, d)
		}
	}
	return first
}

// Enough reports whether further samples are unlikely to change the result of [Rank]: there are as
// good as eight of each group, and they show either a difference or no hint of one.
func Enough(samples []Sample) bool {
	const eightOfEach, hint = 1e-4, 0.02
	failing, passing := count(samples)
	return Chance(failing, failing, 0, passing) <= eightOfEach && (len(differences(samples, hint)) == 0 || len(Rank(samples)) > 0)
}

func count(samples []Sample) (failing, passing int) {
	for _, s := range samples {
		if s.Failed {
			failing++
		}
	}
	return failing, len(samples) - failing
}

// differences returns those that are at most so likely to be chance.
func differences(samples []Sample, chance float64) (all []Difference) {
	failing, passing := count(samples)
	for _, o := range occurrencesIn(samples) {
		if d, ok := o.difference(failing, passing); ok && d.chance <= chance {
			all = append(all, d)
		}
	}
	return all
}

// compare orders differences by their evidence. Among equals, the earliest is nearest to the cause.
func compare(a, b Difference) int {
	return cmp.Or(cmp.Compare(a.chance, b.chance), a.class()-b.class(), cmp.Compare(a.median, b.median))
}

// class orders differences with the same evidence. A branch shows where the runs part, and a whole
// function only follows from some branch in its callers.
func (d Difference) class() int {
	switch {
	case d.Missing:
		return 3
	case d.Outcome != "", d.Kind == history.HeldThread:
		return 0
	case d.Kind == history.RanCode && !d.Entry:
		return 1
	}
	return 2
}

// repeats reports whether a difference adds little to another.
func (d Difference) repeats(other Difference) bool {
	return d.Kind == other.Kind && len(d.Frames) > 0 && slices.EqualFunc(d.Frames, other.Frames, func(a, b history.Frame) bool {
		return a.Function == b.Function && a.File == b.File
	})
}

// occurrences has the times at which an activity first occurred in each sample that has it.
type occurrences struct {
	history.Activity
	failing, passing []time.Duration
	late             int // the failing samples that have it only after their violation
}

// occurrencesIn returns the activities of some samples, in the order of their appearance.
func occurrencesIn(samples []Sample) (all []*occurrences) {
	known := make(map[string]*occurrences)
	for _, s := range samples {
		seen := make(map[*occurrences]bool)
		for _, a := range s.Activities {
			key := fmt.Sprintf("%q %q %q %#v", a.Kind, a.What, a.Outcome, a.Frames)
			o := known[key]
			if o == nil {
				o = &occurrences{Activity: a}
				known[key], all = o, append(all, o)
			}
			switch {
			case seen[o]:
			case !s.Failed:
				o.passing = append(o.passing, a.Time)
			case s.Violation > 0 && a.Time > s.Violation:
				o.late++
			default:
				o.failing = append(o.failing, a.Time)
			}
			seen[o] = true
		}
	}
	return all
}

// difference returns the activity as a difference between groups of some sizes, if most runs of one
// group have it.
func (o *occurrences) difference(failing, passing int) (d Difference, ok bool) {
	d = Difference{Activity: o.Activity, Failing: len(o.failing), Passing: len(o.passing)}
	times, group := o.failing, failing
	d.chance = Chance(d.Failing, failing, d.Passing, passing)
	if reverse := Chance(d.Passing, passing, d.Failing+o.late, failing); reverse < d.chance {
		d.Missing, d.Failing, d.chance, times, group = true, d.Failing+o.late, reverse, o.passing, passing
	}
	if len(times) == 0 || float64(len(times)) < minShare*float64(group) {
		return d, false
	}
	d.median = slices.Sorted(slices.Values(times))[len(times)/2]
	return d, true
}

// Chance returns how likely it is that at least hits of one group's runs have something by chance,
// if otherHits of another group's have it. This is Fisher's exact test, one-sided.
func Chance(hits, runs, otherHits, otherRuns int) (p float64) {
	total := hits + otherHits
	for n := hits; n <= min(runs, total); n++ {
		p += choose(runs, n) * choose(otherRuns, total-n)
	}
	return p / choose(runs+otherRuns, total)
}

// choose returns the number of ways to choose k of n things.
func choose(n, k int) float64 {
	ways := 1.0
	for i := range min(k, n-k) {
		ways = ways * float64(n-i) / float64(i+1)
	}
	return ways
}
