package network

import (
	"fmt"
	"math"
	"math/rand/v2"
	"time"

	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
	"rift/nemesis/netspace"
	"rift/nemesis/packets"
)

// argRate is what each link carries, in Mbit/s.
const argRate = "mbit"

// Bandwidth limits the rate of links.
var Bandwidth = fault.Kind{
	Name:      "bandwidth",
	Doc:       "Limits each link to a rate in Mbit/s in each direction, and drops packets that would queue for more than half a second. Clients are not affected.",
	Targets:   LinkTargets,
	Class:     faultclass.Network,
	Simulated: true,
	Harmless:  true,
	How:       "NFQUEUE in the receiver's network namespace passes each packet to Rift, which releases it when the link's token bucket allows",
	Needs:     needsQueue,
	Proof:     "a burst between the namespaces takes as long as the rate requires; after the heal the rules are gone and packets arrive",
	Draw: func(r *rand.Rand, allowed []string) history.PlannedFault {
		p := fault.DrawAimed(r, allowed)
		p.Args = map[string]string{argRate: fmt.Sprint(math.Round(math.Pow(rates.Max/rates.Min, r.Float64())*rates.Min*10) / 10)}
		return p
	},
	Fits: needsLinks,
	New:  newBandwidth,
	Here: packets.Able,
	Able: ableToDelay,
}

// rates is the range of rates, in Mbit/s. A lower rate is too slow for a probe, and a higher one
// cannot be told from a busy machine.
var rates = fault.Shares{Min: 0.5, Max: 20}

// Links are measured with a burst of as many packets as the rate lets through in burstTime, and
// minBurst at least. The link drops what waits for longer than maxWait, which is longer than any
// burst takes.
const (
	burstTime    = 100 * time.Millisecond
	minBurst     = 10
	burstSize    = 1400 // bytes of each packet
	burstHeaders = 28   // bytes of IPv4 and UDP before them
	maxWait      = 500 * time.Millisecond
)

func newBandwidth(p history.PlannedFault) (fault.Fault, error) {
	mbit, err := rates.Parse(p, argRate)
	if err != nil {
		return nil, err
	}
	rate := mbit * 1e6 / 8 // bytes a second
	// The rate needs at least as long for a burst as for its bytes.
	held := func(t netspace.Trace) bool {
		return burstTook(t).Seconds() >= float64(len(t.Arrivals)*(burstSize+burstHeaders))/rate
	}
	return newPacketFault(p, packetEffect{
		what:    fmt.Sprintf("limited to %v Mbit/s", mbit),
		filter:  filterSpec{Kind: throttling, Rate: rate},
		probe:   netspace.Stream{Packets: max(minBurst, int(rate*burstTime.Seconds()/burstSize)), Size: burstSize},
		shows:   func(t netspace.Trace) bool { return len(t.Arrivals) > 1 && held(t) },
		measure: burstRates,
	}, argRate)
}

// burstTook is the time from the first packet's departure to the last one's arrival.
func burstTook(t netspace.Trace) time.Duration {
	if len(t.Arrivals) == 0 {
		return 0
	}
	first := t.Arrivals[0].Sent
	for _, a := range t.Arrivals {
		first = min(first, a.Sent)
	}
	return t.Arrivals[len(t.Arrivals)-1].At - first
}

// burstRates is the mean of the links' rates.
func burstRates(all []netspace.Trace) (name string, value float64, saw string) {
	var sum float64
	measured := 0
	for _, t := range all {
		if took := burstTook(t); took > 0 {
			sum += float64(len(t.Arrivals)*(burstSize+burstHeaders)*8) / took.Seconds() / 1e6
			measured++
		}
	}
	mean := math.Round(sum/float64(max(measured, 1))*100) / 100
	return "mbit_per_s", mean, fmt.Sprintf("%v Mbit/s", mean)
}
