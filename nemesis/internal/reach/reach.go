// Package reach finds the links that partitions have cut, and connects to nodes from inside their
// own network namespace, where partitions have no effect. Start with CutLinks and Connect.
package reach

import (
	"context"
	"errors"
	"maps"
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"rift/internal/base/remote"
	"rift/nemesis/internal/fault"
	"rift/nemesis/netfilter"
)

// UpTime limits how long a restarted node may take to accept connections. It must be shorter than
// the time that a fault has to heal.
const UpTime = 15 * time.Second

// CutLinks returns the links that this run's partitions currently cut. A simulated cluster reports
// them itself.
func CutLinks(c fault.Cluster) (map[netfilter.Link]bool, error) {
	own, ok := c.(interface{ CutLinks() [][2]string })
	if !ok {
		return Blocked(c)
	}
	cut := make(map[netfilter.Link]bool)
	for _, l := range own.CutLinks() {
		cut[Address(c, l)] = true
	}
	return cut, nil
}

// Address converts a link from node names to addresses.
func Address(c fault.Cluster, l [2]string) netfilter.Link {
	return netfilter.Link{From: c.Peer(l[0]).Addr(), To: c.Peer(l[1]).Addr()}
}

// Blocked asks the kernel which links this run's partitions currently cut, and adds those on which
// a fault holds back all packets.
func Blocked(c fault.Cluster) (map[netfilter.Link]bool, error) {
	all := make(map[netfilter.Link]bool)
	for _, l := range c.Board().Withheld() {
		all[Address(c, l)] = true
	}
	for _, p := range Places(c) {
		links, err := p.Links(c.Tag() + "-")
		if err != nil && !errors.Is(err, os.ErrNotExist) { // that node has just exited
			return nil, err
		}
		for _, l := range links {
			all[l] = true
		}
	}
	return all, nil
}

// Place is where links may be cut: a machine's bridges, or a network namespace there.
type Place struct {
	machine *remote.Machine
	netNS   string
}

// Places returns the places where the links of a cluster may be cut.
func Places(c fault.Cluster) []Place {
	if !netfilter.NoBridges.Load() && !fault.Remote(c) {
		return []Place{{}}
	}
	var places []Place
	for _, node := range fault.Linked(c) {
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

// Able returns an error if Connect cannot reach the nodes. A refused connection counts as reached,
// since the node may not be listening yet.
var Able = fault.NewHostCheck("reach.able", func(h fault.Host) error {
	if err := connectOnce(h); !errors.Is(err, unix.ECONNREFUSED) {
		return err
	}
	return nil
})

var listens = remote.NewFunc("reach.listens", func(_ context.Context, h fault.Host) (bool, error) {
	return connectOnce(h) == nil, nil
})

// Listens reports whether a node's peer port accepts a connection.
func Listens(ctx context.Context, h fault.Host) bool {
	ok, err := listens.Call(ctx, h.Machine, h)
	return ok && err == nil && ctx.Err() == nil
}

func connectOnce(h fault.Host) error {
	k, err := Connect(h, 1)
	if err == nil {
		k.Close()
	}
	return err
}
