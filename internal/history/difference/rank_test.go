package difference

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
)

func branch(function string, line int, at time.Duration) history.Activity {
	frame := history.Frame{Function: function, Line: fmt.Sprint("a.c:", line), File: "a", Address: uint64(line)}
	return history.Activity{Kind: history.RanCode, Frames: []history.Frame{frame}, Time: at}
}

func runs(n int, failed bool, activities ...history.Activity) []Sample {
	return slices.Repeat([]Sample{{Failed: failed, Activities: activities}}, n)
}

func TestRank(t *testing.T) {
	common, early, late := branch("common", 1, 1), branch("early", 2, 2), branch("late", 3, 3)
	entry := branch("entry", 4, 1)
	entry.Entry = true
	logged := history.Activity{Kind: history.LoggedLine, What: "term", Line: "term 2", Time: 9}
	failedSync := history.Activity{Kind: history.CalledFile, What: "sync log", Outcome: "EIO", Time: 9}
	afterViolation := slices.Repeat([]Sample{{Failed: true, Violation: 2, Activities: []history.Activity{early, late}}}, 8)
	for name, c := range map[string]struct {
		samples [][]Sample
		want    string
	}{
		"the earliest of equals is first": {
			[][]Sample{runs(8, true, common, late, early), runs(8, false, common)},
			"took a branch in early (a.c:2); took a branch in late (a.c:3)",
		},
		"evidence counts more than time": {
			[][]Sample{runs(8, true, early, late), runs(7, false), runs(1, false, early)},
			"took a branch in late (a.c:3); took a branch in early (a.c:2)",
		},
		"a failed call, a branch, the rest, and what is missing": {
			[][]Sample{runs(8, true, entry, logged, late, failedSync), runs(8, false, common)},
			"file call: sync log, which failed with EIO; took a branch in late (a.c:3); called entry (a.c:4); logged term 2; " +
				"did not take a branch in common (a.c:1)",
		},
		"a function is named once": {
			[][]Sample{runs(8, true, early, branch("early", 7, 5)), runs(8, false)}, "took a branch in early (a.c:2)",
		},
		"nothing after the violation is a cause": {[][]Sample{afterViolation, runs(8, false)}, "took a branch in early (a.c:2)"},
		"nor is it missing":                      {[][]Sample{afterViolation, runs(8, false, early, late)}, ""},
		"the same activities":                    {[][]Sample{runs(8, true, common), runs(8, false, common)}, ""},
		"too few runs":                           {[][]Sample{runs(3, true, early), runs(3, false)}, ""},
		"one failing run":                        {[][]Sample{runs(1, true, early), runs(40, false)}, ""},
		"half of the failing runs":               {[][]Sample{runs(10, true, early), runs(10, true), runs(20, false)}, ""},
		"no passing run":                         {[][]Sample{runs(20, true, early)}, ""},
	} {
		var got []string
		for _, d := range Rank(slices.Concat(c.samples...)) {
			got = append(got, d.String())
		}
		if got := strings.Join(got, "; "); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, c.want)
		}
	}
}

func TestOnlyTheFirstFewFunctionsAreReturned(t *testing.T) {
	var many []history.Activity
	for i := range 20 {
		many = append(many, branch(fmt.Sprint("f", i), i, time.Duration(20-i)))
	}
	if got := Rank(slices.Concat(runs(8, true, many...), runs(8, false))); len(got) != 5 || got[0].Frames[0].Function != "f19" {
		t.Errorf("got %v", got)
	}
}

// Each of many activities occurs in a random half of the runs.
func TestChanceSeldomGivesASuspect(t *testing.T) {
	const trials = 200
	r, named := rand.New(rand.NewPCG(1, 2)), 0
	for range trials {
		samples := make([]Sample, 16)
		for i := range samples {
			samples[i].Failed = i%2 == 0
			for line := range 50 {
				if r.IntN(2) == 0 {
					samples[i].Activities = append(samples[i].Activities, branch("f", line, 1))
				}
			}
		}
		named += min(1, len(Rank(samples)))
	}
	if named > trials/20 {
		t.Errorf("%d of %d comparisons name a suspect", named, trials)
	}
}

func TestAHintNeedsMoreSamples(t *testing.T) {
	a := branch("f", 1, 1)
	for i, c := range []struct {
		samples [][]Sample
		enough  bool
	}{
		{[][]Sample{runs(4, true, a), runs(4, false)}, false},
		{[][]Sample{runs(8, true, a), runs(8, false)}, true},
		{[][]Sample{runs(8, true, a), runs(8, false, a)}, true},
		{[][]Sample{runs(8, true, a), runs(6, false), runs(2, false, a)}, false},
	} {
		if got := Enough(slices.Concat(c.samples...)); got != c.enough {
			t.Errorf("case %d: got %t", i, got)
		}
	}
}

func TestChance(t *testing.T) {
	for c, want := range map[[4]int]float64{{3, 3, 0, 3}: 1.0 / 20, {3, 4, 1, 4}: 17.0 / 70, {0, 4, 2, 4}: 1, {5, 5, 0, 0}: 1} {
		if got := Chance(c[0], c[1], c[2], c[3]); math.Abs(got-want) > 1e-9 {
			t.Errorf("%v: got %g, want %g", c, got, want)
		}
	}
}

func TestASummarySaysWhyNothingIsNamed(t *testing.T) {
	for want, c := range map[string]Comparison{
		"No run passed among 9 that branched at 1.500 s": {From: history.Duration(1500 * time.Millisecond), Failing: 9},
		"too few to tell a difference from chance":       {Failing: 1, Passing: 9},
		"No function, log line or file call separates":   {Failing: 8, Passing: 8},
		"cannot see the functions":                       {Failing: 8, Passing: 8, NoCode: true},
	} {
		if got := c.Summary(); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q in it", got, want)
		}
	}
}
