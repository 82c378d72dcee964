package change

import (
	"math/rand/v2"
	"testing"

	"rift/checker"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/trial"
)

func try(r *rand.Rand, rate *finding.Rate, chance float64) {
	count(rate, map[bool]trial.Result{true: trial.Failed, false: trial.Passed}[r.Float64() < chance])
}

func TestComparisonsOfBuildsWithKnownRates(t *testing.T) {
	const rounds = 2000
	r := rand.New(rand.NewPCG(1, 2))
	for _, c := range []struct {
		own, base               float64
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
		got := make(map[finding.Origin]int)
		for range rounds {
			var own, base finding.Rate
			for own.Tries < finalTries && originOf(own, base) == finding.OriginUnknown {
				try(r, &own, c.own)
				try(r, &base, c.base)
			}
			got[originOf(own, base)]++
		}
		blamed, excused := got[finding.Introduced]+got[finding.MoreFrequent], got[finding.AlreadyPresent]
		if blamed < c.leastBlamed || blamed > c.mostBlamed || excused > c.mostExcused || c.own > 0 && c.own == c.base && excused < rounds*99/100 {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestABisectionTellsABugFromARarerOne(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, c := range []struct {
		usual, chance float64
		want          checker.Verdict
	}{{0.6, 0.9, checker.Invalid}, {0.2, 0.3, checker.Invalid}, {0.6, 0.02, checker.Valid}, {0.1, 0, checker.Valid}, {0.0066, 0, checker.Valid}, {0, 0, checker.Unknown}} {
		for range 200 {
			var seen finding.Rate
			for seen.Tries < Bisecting.Tries && Bisecting.verdict(oddsOf(seen, c.usual)) == checker.Unknown {
				try(r, &seen, c.chance)
			}
			if got := Bisecting.verdict(oddsOf(seen, c.usual)); got != c.want {
				t.Fatalf("%+v: %v after %+v", c, got, seen)
			}
		}
	}
}

func TestPreferringAVariantIsFairAndSavesTries(t *testing.T) {
	const rounds = 2000
	r := rand.New(rand.NewPCG(1, 2))
	// Only recorded faults show the bug well. The base has it with some share of the change's rate.
	compare := func(share float64, pick func(variants, finding.Baseline) *variant) (blamed, tries int) {
		result := func(chance float64) trial.Result {
			return map[bool]trial.Result{true: trial.Failed, false: trial.Passed}[r.Float64() < chance]
		}
		for range rounds {
			b, all := finding.Baseline{Origin: finding.OriginUnknown}, variants{{generates: true}, {}, {plain: true}}
			for ; b.Own.Tries < finalTries && b.Origin == finding.OriginUnknown; tries++ {
				v := pick(all, b)
				chance := map[bool]float64{true: 0.1, false: 0.7}[v.generates]
				own, base := result(chance), result(share*chance)
				v.learn(own, base)
				count(&b.Own, own)
				count(&b.Base, base)
				b.Origin = originOf(b.Own, b.Base)
			}
			if b.Blames() {
				blamed++
			}
		}
		return blamed, tries
	}
	if blamed, _ := compare(1, variants.next); blamed > rounds/1000 {
		t.Errorf("%d equal builds got the blame", blamed)
	}
	_, inTurn := compare(0, func(all variants, b finding.Baseline) *variant { return all[b.Own.Tries%2] })
	if blamed, tries := compare(0, variants.next); blamed < rounds || tries > inTurn*3/4 {
		t.Errorf("%d got the blame after %d tries; taking turns needs %d", blamed, tries, inTurn)
	}
}
