package network

import (
	"fmt"
	"math/rand/v2"
	"time"

	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
	"rift/nemesis/netspace"
	"rift/nemesis/packets"
)

// argJitter is how far a packet's delay may be from the given one, to either side.
const argJitter = "jitter"

// Delay delays packets.
var Delay = fault.Kind{
	Name:    "delay",
	Doc:     "Delays packets by delay ± jitter in each direction, preserving their order. Clients are affected only with the target clients.",
	Targets: LinkTargets, Named: []string{fault.Clients},
	Class:     faultclass.Network,
	Simulated: true,
	Harmless:  true,
	How:       "NFQUEUE in the receiver's network namespace passes each packet to Rift, which releases it after the delay",
	Needs:     needsQueue,
	Proof:     "no probe packet arrives before delay - jitter; after the heal the rules are gone and packets arrive",
	Draw:      drawDelay,
	Fits:      needsLinks,
	New:       newDelay,
	Here:      packets.Able,
	Able:      ableToDelay,
}

// kernelQueue is what the kernel needs in order to pass packets to Rift.
const kernelQueue = "nftables with a packet queue (CONFIG_NFT_COMPAT, CONFIG_NETFILTER_XT_TARGET_NFQUEUE)"

// needsQueue is the Needs of a kind with such an effect.
const needsQueue = "CAP_NET_ADMIN over the nodes' namespaces, nftables, CONFIG_NETFILTER_XT_TARGET_NFQUEUE, CONFIG_NFT_COMPAT, nodes without IPv6"

// ableToDelay is the Able of kinds that let the kernel's packets wait for an answer.
func ableToDelay(c fault.Cluster) error {
	return ableToFilter(kernelQueue, filterSpec{Kind: delaying})(c)
}

// ableToRewrite is the Able of kinds that read whole packets, and send changed ones or copies.
func ableToRewrite(c fault.Cluster) error {
	return ableToFilter(kernelQueue, filterSpec{Kind: duplicating})(c)
}

// delays is the range of delays. Less cannot be told from a busy machine; more looks like a
// partition.
var delays = fault.Span{Min: 2 * time.Millisecond, Max: time.Second}

// harmlessDelay is the longest delay over which elections still succeed: followers wait for a
// leader several times as long.
const harmlessDelay = 50 * time.Millisecond

// drawDelay picks a log-uniform delay, from a few times the latency of a LAN to more than an
// election timeout.
func drawDelay(r *rand.Rand, allowed []string) history.PlannedFault {
	p := fault.DrawAimed(r, allowed)
	delay := fault.LogUniform(r, 5*time.Millisecond, 500*time.Millisecond)
	p.Args = map[string]string{fault.ArgDelay: delay.String(), argJitter: fault.Between(r, 0, delay/2+1).String()}
	return p
}

func newDelay(p history.PlannedFault) (fault.Fault, error) {
	if err := fault.CheckSpelling(p, fault.ArgDelay, argJitter); err != nil {
		return nil, err
	}
	delay, err := delays.Parse(p, fault.ArgDelay)
	if err != nil {
		return nil, err
	}
	var jitter time.Duration
	if _, given := p.Args[argJitter]; given {
		// no more than half the delay, so that every packet is delayed
		jitter, err = fault.Span{Min: 0, Max: delay / 2}.Parse(p, argJitter)
		if err != nil {
			return nil, err
		}
	}
	return newPacketFault(p, packetEffect{
		what:     fmt.Sprintf("delayed by %v ± %v", delay, jitter),
		filter:   filterSpec{Kind: delaying, Delay: delay, Jitter: jitter},
		probe:    netspace.Stream{Packets: 20, Size: 64},
		shows:    func(t netspace.Trace) bool { return len(t.Arrivals) > 0 && t.Fastest() >= delay-jitter },
		measure:  oneWayTimes,
		harmless: delay+jitter <= harmlessDelay,
		clients:  true,
	}, fault.ArgDelay, argJitter)
}

// oneWayTimes is the mean of the links' medians, and the range that their packets' times are in.
func oneWayTimes(all []netspace.Trace) (name string, value float64, saw string) {
	var fastest, slowest, sum time.Duration
	arrived := 0
	for _, t := range all {
		if len(t.Arrivals) == 0 {
			continue
		}
		if arrived == 0 || t.Fastest() < fastest {
			fastest = t.Fastest()
		}
		slowest = max(slowest, t.Slowest())
		sum += t.Median()
		arrived++
	}
	mean := fault.Milliseconds(sum / time.Duration(max(arrived, 1)))
	return "one_way_ms", mean, fmt.Sprintf("%.2f ms one way (%.2f to %.2f)", mean, fault.Milliseconds(fastest), fault.Milliseconds(slowest))
}
