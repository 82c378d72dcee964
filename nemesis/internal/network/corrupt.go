package network

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
	"rift/nemesis/netspace"
	"rift/nemesis/packets"
)

// argChecksum is what becomes of the checksum of a packet that is corrupted.
const argChecksum = "checksum"

// What becomes of the checksum.
const (
	stale  = "stale"  // the receiver's kernel drops the packet: what a bad cable does
	mended = "mended" // the program reads the wrong byte: what a bad router or network card does
)

// Corrupt changes bytes of packets.
var Corrupt = fault.Kind{
	Name: "corrupt",
	Doc: "Corrupts one payload byte in a share of the TCP and UDP packets. With checksum=stale the kernel drops them; " +
		"with checksum=mended the program reads them. Clients are not affected.",
	Targets:   LinkTargets,
	Class:     faultclass.Network,
	Simulated: true,
	How:       "NFQUEUE in the receiver's network namespace passes each packet to Rift, which returns it modified",
	Needs:     needsQueue,
	Proof:     "that share of the probe packets is missing (stale) or changed (mended); after the heal the rules are gone and packets arrive",
	Draw: func(r *rand.Rand, allowed []string) history.PlannedFault {
		p := fault.DrawAimed(r, allowed)
		// Only the program could detect a packet with a mended checksum, and most do not. So that
		// mode is never generated; a plan has to ask for it.
		p.Args = map[string]string{fault.ArgShare: fault.Shares{Min: 0.1, Max: 0.3}.Draw(r), argChecksum: stale}
		return p
	},
	Fits: needsLinks,
	New:  newCorrupt,
	Here: packets.Able,
	Able: ableToRewrite,
}

func newCorrupt(p history.PlannedFault) (fault.Fault, error) {
	share, err := fault.Shares{Min: 0.02, Max: 0.9}.Parse(p, fault.ArgShare)
	if err != nil {
		return nil, err
	}
	checksum := p.Args[argChecksum]
	if allowed := []string{stale, mended}; !slices.Contains(allowed, checksum) {
		return nil, fault.UnknownError{Field: "corrupt argument checksum", Given: checksum, Allowed: allowed}
	}
	seen, count := "missing", netspace.Trace.Missing
	if checksum == mended {
		seen, count = "changed", func(t netspace.Trace) int { return t.Strange }
	}
	return newPacketFault(p, packetEffect{
		what:    fmt.Sprintf("corrupted (%s, checksum %s)", percent(share), checksum),
		filter:  filterSpec{Kind: corrupting, Share: share, Mend: checksum == mended},
		probe:   netspace.Stream{Packets: probePackets(share), Size: 64},
		shows:   func(t netspace.Trace) bool { return len(t.Arrivals) > 0 && showsShare(count(t), t.Sent, share) },
		measure: shareOf(seen, count),
	}, fault.ArgShare, argChecksum)
}
