package network

import (
	"context"
	"math/rand/v2"
	"time"

	"rift/internal/base/remote"
	"rift/nemesis/internal/fault"
	"rift/nemesis/packets"
)

// filterSpec describes what a filter does to packets.
type filterSpec struct {
	Kind          filterKind
	Share         float64
	Delay, Jitter time.Duration
	Rate          float64 // in bytes a second
	Mend          bool    // the checksums of corrupted packets
}

type filterKind int

const (
	losing filterKind = iota
	delaying
	duplicating
	reordering
	corrupting
	throttling
	holding
)

func (s filterSpec) open(at packets.Site, r *rand.Rand) (*packets.Filter, error) {
	switch s.Kind {
	case delaying:
		return packets.Disturb(at, packets.Delay(s.Delay, s.Jitter, r))
	case duplicating:
		return packets.Disturb(at, packets.Duplicate(s.Share, r))
	case reordering:
		return packets.Disturb(at, packets.Reorder(s.Share, s.Delay, r))
	case corrupting:
		return packets.Disturb(at, packets.Corrupt(s.Share, s.Mend, r))
	case throttling:
		return packets.Disturb(at, packets.Bandwidth(s.Rate, maxWait))
	case holding:
		return packets.Disturb(at, packets.Hold())
	}
	return packets.Lose(at, s.Share)
}

type filterRequest struct {
	Spec filterSpec
	Site packets.Site
	Seed fault.Seed
}

var (
	openFilter = remote.NewFunc("filter.open", func(ctx context.Context, r filterRequest) (remote.Ref[*packets.Filter], error) {
		f, err := r.Spec.open(r.Site, r.Seed.Rand())
		if err != nil {
			return remote.Ref[*packets.Filter]{}, err
		}
		return remote.Keep(ctx, f, f.Close), nil
	})
	filterHits   = remote.NewGetter("filter.hits", (*packets.Filter).Hits)
	countWaiting = remote.NewFunc("filter.waiting", func(_ context.Context, s packets.Site) (int, error) { return packets.Waiting(s) })
	// listFilters lists the tables at a site whose names begin with the site's Table.
	listFilters = remote.NewFunc("filter.list", func(_ context.Context, s packets.Site) ([]string, error) {
		return packets.Tables(s.NetNS, s.Table)
	})
)
