package pick

import (
	"cmp"
	"fmt"
	"time"

	"rift/harness/history"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
)

// Storms is the item whose faults are those of [nemesis.Storm]. It is not among [Series.Items],
// since a soak gives it a share of its own.
var Storms = Item{Name: storms.name, style: storms}

// Three nodes are the cheapest that can disagree, and a node needs a snapshot after a brief fault
// only if the store's limits are low.
var storms = &style{
	name: "storm", faults: choice.storm, minNodes: 3, maxNodes: 3,
	workloads: [][]use{{currentRegisters, lastingSets, appends, currentRegisters}, {lastingRegisters}}, keepsWorkloads: true, lengths: weights[time.Duration]{{1, long}},
	thresholds: weights[thresholds]{{1, lowLimits}, {1, manyLowest}, {2, mostLowest}},
}

// slowestStorm is the longest failover with which a storm is worth its time.
const slowestStorm = 10 * time.Second

// HasStorms reports whether the series can have [Storms]. Their pace is that of the store's
// failovers, so it must have had one.
func (s Series) HasStorms() bool {
	return s.Failover > 0 && s.Failover <= slowestStorm && s.Learned.FailedOver() && s.isStore() && s.fits()(storms)
}

// storm leaves out the faults that would excuse a violation, since a retry without them would
// seldom reach the same state. The first storm has only the faults that every store must recover
// from. A power failure would hide all else in a store that never syncs.
func (c choice) storm() []string {
	if c.candidates = c.promised(); c.turn == 0 {
		c.candidates = c.where(func(candidate string) bool {
			kind, _ := nemesis.Find(kindOf(candidate)) // it is that of a test
			return kind.Harmless
		})
	}
	return scenarioGroup(nemesis.Storms)(c)
}

// forStorm fits a storm to the time that the store takes for a failover, and returns its load.
// That time varies with the store's settings, so the pace does too. A slow store gets fewer
// failovers, since even idle time costs, and every storm gets about as many operations.
func (s Series) forStorm(o runspec.Options) (runspec.Options, weights[load]) {
	const failovers, fewestFailovers, usualLength, operations = 15, 12, 15 * time.Second, 130
	measured := cmp.Or(max(time.Duration(s.Learned.Quickest), s.Failover/3), nemesis.ChainPace) // the quickest may be luck
	pace := paceOf(o, time.Duration(float64(measured)*(0.4+0.6*history.Rand(o.Seed, "soak/pace").Float64())))
	length := min(failovers*pace, max(usualLength, fewestFailovers*pace))
	if s.Cluster != history.Simulated {
		length = min(length, o.Time)
	}
	return s.paced(o, pace, length, operations/length.Seconds())
}

// paceOf returns the pace of a run of chains or a storm, given the time of a failover.
func paceOf(o runspec.Options, failover time.Duration) time.Duration {
	const quickest = 300 * time.Millisecond
	return max(cmp.Or(o.Pace.Fixed(), failover), quickest).Round(100 * time.Millisecond)
}

// paced returns the options of such a run with a pace and a length, and a load of at least some
// rate. It needs time rather than operations, and virtual time is cheap while there are few. Clumps
// still leave a node with many unconfirmed writes.
func (s Series) paced(o runspec.Options, pace, length time.Duration, leastRate float64) (runspec.Options, weights[load]) {
	if o.Pace = cmp.Or(o.Pace, history.Pace(pace.String())); !s.Options.Fixed.Time {
		o.Time = length
	}
	if o.Holds == nil && o.Engine == history.Native { // a chain aims its own, and they would slow a storm down
		o.Holds = []string{history.NoHolds}
	}
	least := max(2, int(leastRate))
	rate := values{fmt.Sprint(least, "..", least*5/2)}
	clump := values{fmt.Sprint(pace.Milliseconds()/4, "ms..", pace.Milliseconds()*3/2, "ms")}
	return o, weights[load]{
		{2, load{few.real, runspec.Traffic{Clients: values{"12..30"}, Rate: rate}}},
		{1, load{few.real, runspec.Traffic{Clients: values{"24..56"}, Rate: rate, Clump: clump}}},
	}
}
