package network

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"rift/harness/history"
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
	Doc: "Changes a byte of what a share of the TCP and UDP packets on links carry, with the checksum stale, so that kernels drop them, " +
		"or mended, so that programs read them; those of clients are left alone.",
	Targets: LinkTargets,
	How:     "the kernel asks rift about each packet (NFQUEUE in the receiver's network namespace), which answers with changed bytes",
	Needs:   needsQueue,
	Proof:   "of packets sent from namespace to namespace the share is missing (stale) or comes changed (mended); after the heal no rule of it is left, and packets come",
	Draw: func(r *rand.Rand, allowed []string) history.PlannedFault {
		p := fault.DrawAimed(r, allowed)
		// Only programs could notice a packet with a mended checksum, and most do not: it is never
		// drawn, and there for those who ask for it.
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
		return nil, fault.UnknownError{Field: "argument checksum of corrupt", Given: checksum, Allowed: allowed}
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
