package shrinker

import (
	"slices"
	"time"

	"rift/harness/history"
	"rift/harness/shrink"
	"rift/internal/base/lists"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/replay"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
)

// Holds in many functions can open one race, since any delay lets other threads queue up. Shrinking
// keeps whichever were lucky. But only holds in the function with the mistake open it reliably, so
// that function identifies the race.

// raceTries is how many runs measure the effect of some holds. Unlikely ones get only
// quickTries to show any.
const raceTries, quickTries = 6, 2

// race returns the function in which holds cause the failure of a case most often, and a case that
// fails with only those. It returns "" if the case is no race, or no function stands out.
func (p *prober) race(c shrink.Case) (string, shrink.Case) {
	const operations, longest = 500, 5 * time.Second
	const leastClients, mostClients = 4, 8 // with more, any hold makes a long queue
	length := time.Second
	if rate := p.run.Test.Rate; rate > 0 {
		length = min(time.Duration(operations/rate*float64(time.Second)).Round(time.Millisecond), longest)
	}
	if !p.mayRace(c) {
		return "", c
	}
	own, busy := functionsAt(c.Holds), c
	busy.Ops, busy.Faults, busy.Time, busy.Clients = nil, nil, max(c.Time, length), min(max(p.run.Test.Concurrency, leastClients), mostClients)
	adopt := func(seed int64) {
		if c.Ops == nil { // a list of operations is smaller
			c = busy
			c.Seed = seed
		}
	}
	function, most, needsNothing := "", raceTries/3, len(c.Faults) == 0 && slices.Contains(c.Holds, history.NoHolds)
	if needsNothing {
		if _, often := p.failsOften(c); often { // it is much shorter
			return "", c
		}
		most = raceTries - 1
	} else if len(own) == 1 && len(c.Faults) == 0 {
		if function, most = own[0], max(most, len(p.failingSeeds(busy, most, quickTries))); most == raceTries {
			return function, c
		}
	}
	busy.Holds = []string{history.NoHolds}
	if seed, often := p.failsOften(busy); often { // any holds would seem to cause it
		if !needsNothing {
			adopt(seed)
		}
		return "", c
	}
	candidates, best := lists.AddOnce(own, p.heldFunctions(busy)...), 0
	for _, other := range candidates[:min(len(candidates), maxProbes)] {
		if busy.Holds = []string{other}; other == function {
			continue
		}
		toBeat, patience := most, quickTries
		if len(own) > 1 && slices.Contains(own, other) { // one failure shows that it needs no other
			toBeat, patience = best, raceTries
		}
		if seeds := p.failingSeeds(busy, toBeat, patience); len(seeds) > toBeat {
			function, best, most = other, len(seeds), max(most, len(seeds))
			adopt(seeds[0])
		}
	}
	return function, c
}

// failsOften reports whether a third of a case's tries fail, and returns the seed of one.
func (p *prober) failsOften(c shrink.Case) (seed int64, often bool) {
	const tries, enough = 9, 3
	boot, failed := runspec.BootSeed(c.Seed), 0
	for i := 0; failed < enough && failed+tries-i >= enough; i++ {
		if c.Seed = runspec.WithSameBoot(boot, maxProbes+i); p.fails(c) != nil {
			failed++
		}
	}
	return c.Seed, failed == enough
}

// mayRace reports whether a case needs nothing but delays. Stalling the only node is one too.
func (p *prober) mayRace(c shrink.Case) bool {
	onlyDelays := !slices.ContainsFunc(c.Faults, func(f history.PlannedFault) bool {
		kind, _ := nemesis.Find(f.Kind) // it is that of a run
		return c.Ops != nil || c.Nodes > 1 || !slices.Contains(kind.Effects, history.EffectPause) && !slices.Contains(kind.Effects, history.EffectSlow)
	})
	return onlyDelays && p.run.Test.Engine == history.Native && p.symptom.Function == ""
}

// failingSeeds returns those of a case's tries. It gives up once they cannot exceed a number, or if
// the first few have all passed.
func (p *prober) failingSeeds(c shrink.Case, toBeat, few int) (seeds []int64) {
	boot := runspec.BootSeed(c.Seed)
	for i := 0; i < raceTries && len(seeds)+raceTries-i > toBeat && (len(seeds) > 0 || i < few); i++ {
		if c.Seed = runspec.WithSameBoot(boot, maxProbes+i); p.fails(c) != nil {
			seeds = append(seeds, c.Seed)
		}
	}
	return seeds
}

// heldFunctions returns those in which the original run has held threads, the likeliest first, and
// then those of a case that holds them anywhere.
func (p *prober) heldFunctions(c shrink.Case) []string {
	places := slices.Clone(p.found.Held)
	c.Holds = []string{history.AllHolds}
	if t, err := p.trialOf(c); err == nil {
		if made, err := p.try(p.ctx, t); err == nil {
			places = append(places, heldPlaces(made.Run, finding.Anomalies(made.Report, p.symptom))...)
		}
	}
	return functionsAt(places)
}

// functionsAt returns the functions of some places at which threads are held.
func functionsAt(places []string) []string {
	named := lists.Filter(places, func(place string) bool { return place != history.WakeUps && place != history.AllHolds })
	return lists.AddOnce(nil, lists.Map(named, replay.HeldFunction)...)
}
