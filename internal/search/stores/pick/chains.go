package pick

import (
	"cmp"
	"time"

	"rift/internal/search/trial/runspec"
	"rift/nemesis"
)

// Chains is the item whose faults are those of [nemesis.Chains]. It is not among [Series.Items],
// since a soak gives it a share of its own.
var Chains = Item{Name: chains.name, style: chains}

// HasChains reports whether the series can have [Chains].
func (s Series) HasChains() bool {
	return s.isStore() && s.fits()(chains)
}

// Few operations pass between two faults of a chain, so a node needs a snapshot only if the store's
// limits are very low.
var chains = &style{
	name: "chains", faults: choice.chains, minNodes: 3, maxNodes: 3,
	workloads: [][]use{{lastingSets, currentRegisters, appends, lastingSets, currentRegisters, lastingRegisters}}, lengths: weights[time.Duration]{{1, long}},
	thresholds: weights[thresholds]{{1, usualLimits}, {1, lowLimits}, {1, manyLowest}, {2, mostLowest}},
}

// forChains fits a run of chains to the time that the store takes for a failover, and returns its
// load.
func (s Series) forChains(o runspec.Options) (runspec.Options, weights[load]) {
	const failovers, longest, perFailover = 50, 5 * time.Minute, 7
	pace := paceOf(o, cmp.Or(s.Failover, nemesis.ChainPace))
	return s.paced(o, pace, min(failovers*pace, longest), perFailover/pace.Seconds())
}
