package commands

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/shrinker"
	"rift/internal/search/trial"
	"rift/internal/search/trial/judge"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
)

// A search looks for a smaller run of a command. That has no operations to remove. What is left to
// find is the delay that makes a test fail, or the mildest fault that makes a check fail.
type search struct{ *shrinker.Search }

// Smaller proposes smaller runs of a command to the shrinker.
func Smaller(s *shrinker.Search) {
	x := search{s}
	if !s.Symptom.IsTest() {
		x.findFault()
		return
	}
	place, _ := finding.Assertion(s.Report, s.Symptom)
	s.Same = func(r checker.Report) bool {
		other, _ := finding.Assertion(r, s.Symptom)
		return other == place
	}
	x.findDelay()
	s.Minimal = s.Best.Test.Exec.Delays != nil
}

func (x search) accept(t history.Test) bool { return x.First(t) == 0 }

// limited returns the best test with a limit on its holds, which may be nil.
func (x search) limited(d *history.Delays) history.Test {
	t, e := x.Best.Test, *x.Best.Test.Exec
	t.Exec, e.Delays = &e, d
	return t
}

// findDelay finds the fewest delays that make a test fail, and shortens the last of them.
func (x search) findDelay() {
	x.dropSurroundings(x.accept)
	if x.Best.Test.Exec.Surroundings.Tests == 0 || !x.accept(x.limited(new(history.Delays))) { // or it may need the other tests
		x.isolateTest()
	}
	x.cutLater()
	if n := len(x.Best.Holds); n > 0 && x.Best.Holds[n-1].In == "" && x.acceptAnySeed(x.limited(&history.Delays{Count: math.MaxInt32, InCode: true})) {
		x.cutLater()
	}
	if len(x.Best.Holds) == 0 { // other surroundings give a seed another order of threads
		x.dropSurroundings(x.acceptAnySeed)
	}
	if len(x.Best.Holds) > 1 && !x.Best.Test.NamesHolds() && x.holdOnlyLast() {
		x.cutLater()
	}
	if x.cutEarlier() {
		x.cutLater()
	}
	if len(x.Best.Holds) > 0 {
		x.dropSurroundings(x.accept)
	}
	for n := len(x.Best.Holds); n > 0 && x.Best.Test.Exec.Delays != nil && x.Best.Holds[n-1].For > finding.ShortDelay; {
		d := *x.Best.Test.Exec.Delays
		if d.Last = history.Duration(x.Best.Holds[n-1].For / 2); !x.accept(x.limited(&d)) {
			break
		}
	}
}

// dropSurroundings makes as many parts of the surroundings the usual ones as try allows.
func (x search) dropSurroundings(try func(history.Test) bool) {
	with := func(s history.Surroundings) bool {
		t := x.limited(x.Best.Test.Exec.Delays)
		t.Exec.Surroundings = s
		return try(t)
	}
	if parts := len(x.Best.Test.Exec.Surroundings.Fewer()); parts == 0 || with(history.Surroundings{}) {
		return
	}
	for kept := 0; len(x.Best.Test.Exec.Surroundings.Fewer()) > max(kept, 1); {
		if !with(x.Best.Test.Exec.Surroundings.Fewer()[kept]) {
			kept++
		}
	}
}

// acceptAnySeed is like accept, but also tries later seeds: at least a few, and more while that has
// cost less than a few runs like the best.
func (x search) acceptAnySeed(t history.Test) bool {
	const few = 6
	limit := x.Pool.Spent() + few*trial.Cost(x.Best)
	for first := true; !x.Stopped() && (first || x.Pool.Spent() < limit); first = false {
		var tests []history.Test
		for ; len(tests) < x.Pool.Jobs || first && len(tests) < few; t.Seed++ {
			tests = append(tests, t)
		}
		if x.First(tests...) >= 0 {
			return true
		}
	}
	return false
}

// bisect returns a limit that fails next to one that passes, given two such limits. It first tries
// the one next to passes, and then as many at once as there are workers.
func (x search) bisect(passes, fails int, with func(limit int) history.Delays) int {
	for limits := []int{passes + cmp.Compare(fails, passes)}; max(fails-passes, passes-fails) > 1; {
		tests := lists.Map(limits, func(n int) history.Test { return x.limited(new(with(n))) })
		if at := x.First(tests...); at >= 0 {
			fails, limits = limits[at], limits[:at]
		}
		if len(limits) > 0 {
			passes = limits[len(limits)-1]
		}
		limits = nil
		for i, parts := 1, min(x.Pool.Jobs+1, max(fails-passes, passes-fails)); i < parts; i++ {
			limits = append(limits, (passes*(parts-i)+fails*i)/parts)
		}
	}
	return fails
}

// isolateTest leaves out the other tests of a suite, which makes all further runs cheaper.
func (x search) isolateTest() {
	t := x.limited(nil)
	if (t.Exec.Only == "" || strings.Contains(t.Exec.Only, "\n")) && x.Report.Results[0].Counts[judge.CountTests] > 1 && (t.Exec.Runner != "" || judge.Tests(x.Best).Pytest) {
		if t.Exec.Only = finding.Anomalies(x.Report, x.Symptom)[0].Key; t.Exec.Only != "" {
			x.acceptAnySeed(t)
		}
	}
}

// holdOnlyLast holds threads only at the place of the last hold, if that is in the code.
func (x search) holdOnlyLast() bool {
	t := x.limited(nil)
	t.Holds = []string{x.Best.Holds[len(x.Best.Holds)-1].Place}
	return t.Holds[0] != history.WakeUps && !strings.HasPrefix(t.Holds[0], history.SlowCall) && x.acceptAnySeed(t)
}

// cutLater bisects the number of holds that take effect. Up to the first that does not, a run is
// the same as with all of them. So the last one that is left decides whether the run fails.
func (x search) cutLater() {
	was := cmp.Or(x.Best.Test.Exec.Delays, new(history.Delays))
	first := func(n int) history.Delays {
		return history.Delays{Skip: was.Skip, Count: was.Skip + n, InCode: was.InCode}
	}
	limit := first(x.bisect(-1, len(x.Best.Holds), first))
	if d := x.Best.Test.Exec.Delays; d == nil || d.Count != limit.Count { // the limit makes the run describe its last hold
		x.accept(x.limited(&limit))
	}
}

// cutEarlier leaves out as many of the first holds as it can, and reports whether that is any. The
// run then takes another course, so this is only a guess.
func (x search) cutEarlier() bool {
	if x.Best.Test.Exec.Delays == nil {
		return false
	}
	d := *x.Best.Test.Exec.Delays
	return x.bisect(d.Count, d.Skip, func(n int) history.Delays { return history.Delays{Skip: n, Count: d.Count, InCode: d.InCode} }) > d.Skip
}

// findFault makes the faults of a run milder, and finds where the failure begins.
func (x search) findFault() {
	faults := runspec.PlannedFaults(x.Best)
	try := func(other []history.PlannedFault) bool {
		t := x.Best.Test
		t.Plan = nemesis.Text(other)
		ok := x.accept(t)
		if ok {
			faults = other
		}
		return ok
	}
	replace := func(i int, change func(f *history.PlannedFault)) bool {
		other := slices.Clone(faults)
		change(&other[i])
		return try(other)
	}
	for i := len(faults) - 1; i >= 0 && len(faults) > 1; i-- {
		try(slices.Delete(slices.Clone(faults), i, i+1))
	}
	for i, f := range faults {
		switch {
		case f.Kind == "power" && f.Trigger != nil && replace(i, func(f *history.PlannedFault) { f.Kind, f.Args = "kill", nil }):
		case f.Kind == "power" && cmp.Or(f.Args["loss"], "all") != "all":
			replace(i, func(f *history.PlannedFault) { f.Args = shrinker.WithArg(f.Args, "loss", "all") })
		case f.Kind == "disk-error" && cmp.Or(f.Args["error"], "eio") != "eio":
			replace(i, func(f *history.PlannedFault) { f.Args = shrinker.WithArg(f.Args, "error", "eio") })
		}
	}
	if !x.Narrow(faults) && len(faults) > 0 && faults[len(faults)-1].Trigger != nil {
		last := len(faults) - 1
		for back := 1; back > 0; { // to a call at which it fails, although it passes at the one before
			on := *faults[last].Trigger
			if on.Nth -= back; on.Nth > 0 && replace(last, func(f *history.PlannedFault) { f.Trigger = &on }) {
				back *= 2
			} else {
				back /= 2
			}
		}
		if e := x.Best.Evidence[len(x.Best.Evidence)-1].Event; e != nil {
			x.Window = []history.CrashPoint{e.Point}
		}
	}
}
