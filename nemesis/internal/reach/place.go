package reach

import (
	"context"
	"maps"
	"slices"

	"rift/internal/remote"
	"rift/nemesis/internal/fault"
	"rift/nemesis/netfilter"
)

// Place is where links may be cut: a machine's bridges, or a network namespace there.
type Place struct {
	machine *remote.Machine
	netNS   string
}

// Places are where the links of a cluster may be cut.
func Places(c fault.Cluster) []Place {
	if !netfilter.NoBridges.Load() && !fault.Remote(c) {
		return []Place{{}}
	}
	var places []Place
	for _, node := range c.Nodes() {
		if h, up := c.Host(node); up {
			places = append(places, Place{h.Machine, h.NetNS})
		}
	}
	return places
}

// Tables returns the names of the tables of cuts that begin with the prefix.
func (p Place) Tables(prefix string) ([]string, error) {
	return listTables.Call(context.Background(), p.machine, query{p.netNS, prefix})
}

// Links returns the links that those tables cut.
func (p Place) Links(prefix string) ([]netfilter.Link, error) {
	return listLinks.Call(context.Background(), p.machine, query{p.netNS, prefix})
}

type query struct{ NetNS, Prefix string }

var (
	listTables = remote.NewFunc("reach.tables", func(_ context.Context, q query) ([]string, error) {
		return netfilter.Place{NetNS: q.NetNS}.Tables(q.Prefix)
	})
	listLinks = remote.NewFunc("reach.links", func(_ context.Context, q query) ([]netfilter.Link, error) {
		links, err := netfilter.Place{NetNS: q.NetNS}.Links(q.Prefix)
		return slices.Collect(maps.Keys(links)), err
	})
)
