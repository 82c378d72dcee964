package tally

import (
	"math/rand/v2"
	"testing"
)

func try(r *rand.Rand, t *Tally, chance float64) {
	t.Add(map[bool]Result{true: Failed, false: Passed}[r.Float64() < chance])
}

func ofBase(base, changed Tally) Answer { return OfBase(base, changed, false) }

var rules = map[string]Rule{"fix": OfFix, "base": ofBase, "cause": OfCause, "recheck": ByOdds(0, 1000), "bisection": ByOdds(500, 1000)}

func TestNoRuleAnswersWithoutEvidence(t *testing.T) {
	const most = 24
	var all []Tally
	for tries := range most {
		for failed := range tries + 1 {
			all = append(all, Tally{Failed: failed, Tries: tries, Skipped: most})
		}
	}
	for name, rule := range rules {
		seen := make(map[Answer]bool)
		for _, build := range all {
			for _, control := range all {
				got := rule(build, control)
				if seen[got] = true; got == Absent && (build.Failed > 0 || build.Tries == 0 || control.Failed == 0) || (got == Present || got == Rarer) && build.Failed == 0 {
					t.Fatalf("%s: answer %d for %+v, with the control %+v", name, got, build, control)
				}
			}
		}
		if !seen[Absent] || !seen[Present] {
			t.Errorf("%s gives only the answers %v", name, seen)
		}
	}
}

func TestComparisonsOfBuildsWithKnownRates(t *testing.T) {
	const rounds, limit = 2000, 200
	r := rand.New(rand.NewPCG(1, 2))
	for _, c := range []struct {
		changed, base           float64
		leastBlamed, mostBlamed int
		mostExcused             int
	}{
		{1, 1, 0, 0, rounds},
		{0.5, 0.5, 0, rounds / 1000, rounds},
		{0.15, 0.15, 0, rounds / 1000, rounds},
		{1, 0, rounds, rounds, 0},
		{0.3, 0, rounds - 1, rounds, 0},
		{0.9, 0.05, rounds * 9 / 10, rounds, rounds / 10},
		{0, 0, 0, 0, 0},
	} {
		got := make(map[Answer]int)
		for range rounds {
			var changed, base Tally
			for changed.Tries < limit && ofBase(base, changed) == Undecided {
				try(r, &changed, c.changed)
				try(r, &base, c.base)
			}
			got[ofBase(base, changed)]++
		}
		blamed, excused := got[Absent]+got[Rarer], got[Present]
		if blamed < c.leastBlamed || blamed > c.mostBlamed || excused > c.mostExcused || c.changed > 0 && c.changed == c.base && excused < rounds*99/100 {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestABisectionDoesNotBlameACommitForARarerBug(t *testing.T) {
	r, rule := rand.New(rand.NewPCG(1, 2)), rules["bisection"]
	for _, c := range []struct {
		control Tally
		chance  float64
		want    Answer
	}{
		{Tally{Failed: 6, Tries: 6}, 0.9, Present},
		{Tally{Failed: 6, Tries: 22}, 0.3, Present},
		{Tally{Failed: 6, Tries: 6}, 0.02, Absent},
		{Tally{Failed: 6, Tries: 46}, 0, Absent},
		{Tally{Failed: 1, Tries: 120}, 0, Absent},
		{Tally{Tries: 120}, 0, Undecided},
	} {
		for range 200 {
			var seen Tally
			for seen.Tries < 1200 && rule(seen, c.control) == Undecided {
				try(r, &seen, c.chance)
			}
			want := c.want
			if want == Absent && seen.Failed > 0 {
				want = Rarer
			}
			if got := rule(seen, c.control); got != want {
				t.Fatalf("%+v: answer %d after %+v", c, got, seen)
			}
		}
	}
}

func TestTheLastAnswerNeedsAFailureOfTheBaseAndASimilarRate(t *testing.T) {
	for failed, want := range map[[2]int]Answer{{1, 3}: Present, {0, 0}: Undecided, {0, 3}: Undecided, {1, 4}: Undecided, {1, 20}: Rarer, {0, 20}: Absent} {
		if got := OfBase(Tally{Failed: failed[0], Tries: 25}, Tally{Failed: failed[1], Tries: 25}, true); got != want {
			t.Errorf("%d and %d failures in 25 tries give %d, want %d", failed[0], failed[1], got, want)
		}
	}
}
