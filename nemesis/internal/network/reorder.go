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

// argHold is how long a packet is held back, so that others overtake it.
const argHold = "hold"

// Reorder reorders packets.
var Reorder = fault.Kind{
	Name:      "reorder",
	Doc:       "Holds back a random share of the packets, so that later ones overtake them. Clients are not affected.",
	Targets:   LinkTargets,
	Class:     faultclass.Network,
	Simulated: true,
	Harmless:  true,
	How:       "NFQUEUE in the receiver's network namespace passes each packet to Rift, which releases some of them late",
	Needs:     needsQueue,
	Proof:     "that share of the probe packets arrives out of order; after the heal the rules are gone and packets arrive",
	Draw: func(r *rand.Rand, allowed []string) history.PlannedFault {
		p := fault.DrawAimed(r, allowed)
		p.Args = map[string]string{
			fault.ArgShare: fault.Shares{Min: 0.1, Max: 0.5}.Draw(r),
			argHold:        fault.LogUniform(r, 5*time.Millisecond, 200*time.Millisecond).String(),
		}
		return p
	},
	Fits: needsLinks,
	New:  newReorder,
	Here: packets.Able,
	Able: ableToDelay,
}

func newReorder(p history.PlannedFault) (fault.Fault, error) {
	if err := fault.CheckSpelling(p, fault.ArgShare, argHold); err != nil {
		return nil, err
	}
	share, err := fault.Shares{Min: 0.02, Max: 0.9}.Parse(p, fault.ArgShare)
	if err != nil {
		return nil, err
	}
	hold, err := fault.Span{Min: 5 * time.Millisecond, Max: time.Second}.Parse(p, argHold)
	if err != nil {
		return nil, err
	}
	return newPacketFault(p, packetEffect{
		what:     fmt.Sprintf("held back for %v (%s)", hold, percent(share)),
		filter:   filterSpec{Kind: reordering, Share: share, Delay: hold},
		probe:    netspace.Stream{Packets: probePackets(share), Size: 64},
		shows:    func(t netspace.Trace) bool { return showsShare(t.Overtaken(), t.Sent, share) },
		measure:  shareOf("overtaken", netspace.Trace.Overtaken),
		harmless: true,
	}, fault.ArgShare, argHold)
}
