package network

import (
	"fmt"
	"math/rand/v2"

	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
	"rift/nemesis/netspace"
	"rift/nemesis/packets"
)

// Duplicate duplicates packets.
var Duplicate = fault.Kind{
	Name:      "duplicate",
	Doc:       "Duplicates a random share of the packets. Clients are not affected.",
	Targets:   LinkTargets,
	Class:     faultclass.Network,
	Simulated: true,
	Harmless:  true,
	How:       "NFQUEUE in the receiver's network namespace passes each packet to Rift, which sends the copies through a raw socket there",
	Needs:     needsQueue,
	Proof:     "that share of the probe packets arrives twice; after the heal the rules are gone and packets arrive",
	Draw: func(r *rand.Rand, allowed []string) history.PlannedFault {
		p := fault.DrawAimed(r, allowed)
		p.Args = map[string]string{fault.ArgShare: fault.Shares{Min: 0.1, Max: 0.5}.Draw(r)}
		return p
	},
	Fits: needsLinks,
	New:  newDuplicate,
	Here: packets.Able,
	Able: ableToRewrite,
}

func newDuplicate(p history.PlannedFault) (fault.Fault, error) {
	share, err := fault.Shares{Min: 0.02, Max: 0.9}.Parse(p, fault.ArgShare)
	if err != nil {
		return nil, err
	}
	return newPacketFault(p, packetEffect{
		what:     fmt.Sprintf("duplicated (%s)", percent(share)),
		filter:   filterSpec{Kind: duplicating, Share: share},
		probe:    netspace.Stream{Packets: probePackets(share), Size: 64, Twice: true},
		shows:    func(t netspace.Trace) bool { return showsShare(t.Copies(), t.Sent, share) },
		measure:  shareOf("repeated", netspace.Trace.Copies),
		harmless: true,
	}, fault.ArgShare)
}
