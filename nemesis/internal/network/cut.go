package network

import (
	"context"

	"rift/internal/remote"
	"rift/nemesis/internal/fault"
	"rift/nemesis/netfilter"
)

type cutRequest struct {
	Place netfilter.Place
	Table string
	Links []netfilter.Link
}

type droppedPackets struct {
	Link    netfilter.Link
	Packets uint64
}

var (
	openCut = remote.NewFunc("cut.open", func(ctx context.Context, r cutRequest) (remote.Ref[*netfilter.Cut], error) {
		cut, err := r.Place.NewCut(r.Table, r.Links)
		if err != nil {
			return remote.Ref[*netfilter.Cut]{}, err
		}
		return remote.Keep(ctx, cut, cut.Close), nil
	})
	countDropped = remote.NewGetter("cut.dropped", func(cut *netfilter.Cut) (all []droppedPackets, err error) {
		dropped, err := cut.Dropped()
		for l, n := range dropped {
			all = append(all, droppedPackets{l, n})
		}
		return all, err
	})
)

// cutOnBridge cuts links on this machine's bridges. The error is netfilter.ErrNoBridges if they
// have to be cut at the nodes instead.
func cutOnBridge(c fault.Cluster, table string, links []link) (remote.Ref[*netfilter.Cut], error) {
	if fault.Remote(c) {
		return remote.Ref[*netfilter.Cut]{}, netfilter.ErrNoBridges
	}
	place := netfilter.Place{Clients: aimsAtClients(links)}
	return openCut.Call(context.Background(), nil, cutRequest{place, table, addresses(c, links)})
}
