package network

import (
	"fmt"
	"math"
	"math/rand/v2"

	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
	"rift/nemesis/netspace"
)

// Loss drops packets.
var Loss = fault.Kind{
	Name:    "loss",
	Doc:     "Drops a random share of the packets. Clients are affected only with the target clients.",
	Targets: LinkTargets, Named: []string{fault.Clients},
	Class:     faultclass.Network,
	Simulated: true,
	Harmless:  true,
	How:       "an nftables rule in the receiver's network namespace drops packets at random (numgen)",
	Needs:     "CAP_NET_ADMIN over the nodes' namespaces, nftables (CONFIG_NFT_NUMGEN), nodes without IPv6",
	Proof:     "that share of the probe packets is missing; after the heal the rules are gone and packets arrive",
	Draw: func(r *rand.Rand, allowed []string) history.PlannedFault {
		p := fault.DrawAimed(r, allowed)
		p.Args = map[string]string{fault.ArgShare: fault.Shares{Min: 0.1, Max: 0.5}.Draw(r)}
		return p
	},
	Fits: needsLinks,
	New:  newLoss,
	Able: ableToFilter("nftables (CONFIG_NF_TABLES, CONFIG_NFT_NUMGEN)", filterSpec{Kind: losing, Share: 0.5}),
}

func newLoss(p history.PlannedFault) (fault.Fault, error) {
	share, err := fault.Shares{Min: 0.02, Max: 0.9}.Parse(p, fault.ArgShare)
	if err != nil {
		return nil, err
	}
	return newPacketFault(p, packetEffect{
		what:    fmt.Sprintf("lost (%s)", percent(share)),
		filter:  filterSpec{Kind: losing, Share: share},
		probe:   netspace.Stream{Packets: probePackets(share), Size: 64},
		shows:   func(t netspace.Trace) bool { return len(t.Arrivals) > 0 && showsShare(t.Missing(), t.Sent, share) },
		measure: shareOf("missing", netspace.Trace.Missing),
		clients: true,
	}, fault.ArgShare)
}

// percent formats a share without the rounding errors of its multiplication.
func percent(share float64) string { return fmt.Sprintf("%.4g %%", share*100) }

// probePackets is how many packets a share is measured with: on average at least twenty of them are
// hit, and at least twenty are not.
func probePackets(share float64) int { return int(math.Ceil(20 / min(share, 1-share))) }

// showsShare reports whether the hits among the packets sent show an effect of the share: a quarter
// of the average is enough. An effect makes fewer than that about once in fifty thousand
// measurements, and it is then measured again.
func showsShare(hits, sent int, share float64) bool {
	return sent > 0 && float64(hits) >= share*float64(sent)/4
}

// shareOf makes a measure: the share of all packets that count finds in the traces.
func shareOf(what string, count func(netspace.Trace) int) func([]netspace.Trace) (string, float64, string) {
	return func(all []netspace.Trace) (name string, value float64, saw string) {
		var n, sent int
		for _, t := range all {
			n += count(t)
			sent += t.Sent
		}
		share := math.Round(float64(n)/float64(max(sent, 1))*1000) / 1000
		return what + "_share", share, fmt.Sprintf("%d of %d packets %s", n, sent, what)
	}
}
