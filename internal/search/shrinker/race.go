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

// raceTries is how many runs measure the effect of some holds.
const raceTries = 6

// race returns the function in which holds cause the failure of a case most often, and a case that
// fails with only those. It returns "" and c if the case is no race, or no function stands out.
func (p *prober) race(c shrink.Case) (string, shrink.Case) {
	const length, leastClients = time.Second, 4
	if !p.mayRace(c) {
		return "", c
	}
	own, busy := functionsAt(c.Holds), c
	busy.Ops, busy.Time, busy.Clients = nil, max(c.Time, length), max(p.run.Test.Concurrency, leastClients)
	function, most := "", 1
	if len(own) == 1 && len(c.Faults) == 0 {
		function, most = own[0], max(most, len(p.failingSeeds(busy, 0)))
	} else if slices.Contains(c.Holds, history.NoHolds) {
		most = 2*len(p.failingSeeds(busy, 0)) + 1 // holds must make a clear difference
	}
	if busy.Faults = nil; most >= raceTries {
		return function, c
	}
	candidates := lists.AddOnce(own, p.heldFunctions(busy)...)
	for _, other := range candidates[:min(len(candidates), maxProbes)] {
		if busy.Holds = []string{other}; other == function {
			continue
		}
		if seeds := p.failingSeeds(busy, most); len(seeds) > most {
			if function, most = other, len(seeds); c.Ops == nil { // a list of operations is smaller
				c = busy
				c.Seed = seeds[0]
			}
		}
	}
	return function, c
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
func (p *prober) failingSeeds(c shrink.Case, toBeat int) (seeds []int64) {
	const few = 2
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
