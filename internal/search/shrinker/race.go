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
)

// Holds in many functions can open one race, since any delay lets other threads queue up. Shrinking
// keeps whichever were lucky. But only holds in the function with the mistake open it reliably, so
// that function identifies the race.

// raceTries is how many runs measure the effect of some holds.
const raceTries = 6

// race returns the function in which holds cause the failure of a case most often, or "" if the
// case is no plain race, or no function stands out.
func (p *prober) race(c shrink.Case) (best string) {
	const length, leastClients = 2 * time.Second, 4
	if len(c.Faults) > 0 || p.run.Test.Engine != history.Native || slices.Contains(c.Holds, history.NoHolds) || p.symptom.Function != "" {
		return ""
	}
	own := functionsAt(c.Holds)
	c.Ops, c.Time, c.Clients = nil, max(c.Time, length), max(p.run.Test.Concurrency, leastClients)
	most := 1
	if len(own) == 1 {
		if best, most = own[0], max(most, p.failures(c, 0)); most == raceTries {
			return best
		}
	}
	candidates := lists.AddOnce(own, p.heldFunctions(c)...)
	for _, function := range candidates[:min(len(candidates), maxProbes)] {
		if c.Holds = []string{function}; function != best && most < raceTries {
			if n := p.failures(c, most); n > most {
				best, most = function, n
			}
		}
	}
	return best
}

// failures returns how many tries of a case fail. It gives up once that cannot exceed a number, or
// if the first half have all passed.
func (p *prober) failures(c shrink.Case, toBeat int) (n int) {
	boot := runspec.BootSeed(c.Seed)
	for i := 0; i < raceTries && n+raceTries-i > toBeat && (n > 0 || i < raceTries/2); i++ {
		if c.Seed = runspec.WithSameBoot(boot, maxProbes+i); p.fails(c) != nil {
			n++
		}
	}
	return n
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
