package network

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"rift/internal/base/remote"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/reach"
	"rift/nemesis/netfilter"
)

// barrier drops the packets of cut links where the nodes' bridge forwards them. On a kernel without
// firewall tables for bridges, and on other machines, it drops them where nodes receive them.
type barrier struct {
	table string
	links []link               // none after close
	cuts  map[string]placedCut // by the node that receives; onBridge has that of the bridge
}

// onBridge is the key of a cut that is on the bridge, in the place of a node's name.
const onBridge = ""

// placedCut is a cut. It keeps the network namespace alive that it is in.
type placedCut struct {
	remote.Ref[*netfilter.Cut]
	namespace namespace
	links     []netfilter.Link
}

// newBarrier cuts links: on the bridge all at the same moment, where nodes receive one after the
// other.
func newBarrier(c fault.Cluster, table string, links []link) (*barrier, error) {
	b := &barrier{table: table, links: links, cuts: make(map[string]placedCut)}
	cut, err := cutOnBridge(c, table, links)
	if err == nil {
		b.cuts[onBridge] = placedCut{Ref: cut}
		return b, nil
	}
	if !errors.Is(err, netfilter.ErrNoBridges) {
		return nil, err
	}
	if err := b.placeAll(c); err != nil {
		_, failed := b.close()
		return nil, errors.Join(err, failed)
	}
	return b, nil
}

// placeAll calls place for each node on which packets ought to be dropped.
func (b *barrier) placeAll(c fault.Cluster) error {
	for _, node := range c.Nodes() {
		if !b.at(node) {
			continue
		}
		if err := b.place(c, node); err != nil {
			return err
		}
	}
	return nil
}

// tryBarrier makes a barrier that cuts nothing, and removes it.
func tryBarrier(c fault.Cluster) error {
	table := c.Tag() + "-able"
	if cut, err := cutOnBridge(c, table, nil); !errors.Is(err, netfilter.ErrNoBridges) {
		return cmp.Or(err, cut.Close())
	}
	for m, netNS := range namespacePerMachine(c) {
		cut, err := openCut.Call(context.Background(), m, cutRequest{Place: netfilter.Place{NetNS: netNS}, Table: table})
		if err := cmp.Or(err, cut.Close()); err != nil {
			return err
		}
	}
	return nil
}

// at reports whether packets are dropped, or ought to be, on the node.
func (b *barrier) at(node string) bool {
	_, bridge := b.cuts[onBridge]
	return !bridge && len(linksAt(node, b.links)) > 0
}

// linksAt are those of the links that are cut on a node: where it receives, or where it answers
// clients.
func linksAt(node string, links []link) []link {
	return slices.DeleteFunc(slices.Clone(links), func(l link) bool {
		return l[1] != node && l != link{node, fault.Clients}
	})
}

// place cuts the links to a node where it receives, unless that is done. A node that is down has no
// cut, and gets one when it has been started.
func (b *barrier) place(c fault.Cluster, node string) error {
	h, up := c.Host(node)
	in, exists := findNamespace(h)
	if !up || !exists {
		return nil
	}
	links := addresses(c, linksAt(node, b.links))
	if old, hit := b.cuts[node]; hit {
		if old.namespace == in && slices.Equal(old.links, links) {
			return nil
		}
		_ = old.Close() // the node has left its namespace, or a sender its address
		delete(b.cuts, node)
	}
	place := netfilter.Place{NetNS: h.NetNS, Clients: aimsAtClients(b.links)}
	cut, err := openCut.Call(context.Background(), h.Machine, cutRequest{place, b.table, links})
	if err != nil {
		if _, exists := findNamespace(h); !exists {
			return nil // the node has just exited
		}
		return fmt.Errorf("on %s: %w", node, err)
	}
	b.cuts[node] = placedCut{cut, in, links}
	return nil
}

// dropped counts the packets of each link that the cuts have dropped.
func (b *barrier) dropped() (map[netfilter.Link]uint64, error) {
	all := make(map[netfilter.Link]uint64)
	for _, cut := range b.cuts {
		dropped, err := countDropped.Get(cut.Ref)
		if err != nil {
			return nil, err
		}
		for _, d := range dropped {
			all[d.Link] = d.Packets // a link is cut in one place
		}
	}
	return all, nil
}

// close removes all cuts, and returns how many packets they dropped. Even if it fails, the kernel
// removes the tables, since they no longer have an owner.
func (b *barrier) close() (packets uint64, err error) {
	if dropped, err := b.dropped(); err == nil { // healing does not depend on the count
		for _, n := range dropped {
			packets += n
		}
	}
	for _, cut := range b.cuts {
		err = errors.Join(err, cut.Close())
	}
	clear(b.cuts)
	b.links = nil
	return packets, err
}

// exists reports whether the kernel has a table of the barrier.
func (b *barrier) exists(c fault.Cluster) (bool, error) {
	for _, p := range reach.Places(c) {
		tables, err := p.Tables(b.table)
		if err != nil && !errors.Is(err, os.ErrNotExist) { // that node has just exited
			return false, err
		}
		if slices.Contains(tables, b.table) {
			return true, nil
		}
	}
	return false, nil
}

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
