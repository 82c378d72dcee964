package network

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"

	"rift/harness/history"
	"rift/nemesis/internal/fault"
	"rift/nemesis/netspace"
	"rift/nemesis/packets"
)

// prove measures the evidence's links until it has seen the effect on each one that stays open.
// Other faults, or chance, may hide the effect for a moment. A link on which nothing arrived counts
// as not measured.
func (f *packetFault) prove(ctx context.Context, c fault.Cluster, e *history.Evidence) (err error) {
	measured := make(map[link]netspace.Trace)
	shown := 0
	fault.Seen(ctx, func() bool {
		// A node that has just started has no filter yet, and its Reapply waits for this proof.
		if err = f.placeAll(c); err != nil {
			return true
		}
		var open []link
		if open, err = uncut(c, e.Links); err != nil || len(open) == 0 {
			return true
		}
		maps.DeleteFunc(measured, func(l link, t netspace.Trace) bool { return !f.shows(t) && !slices.Contains(open, l) })
		todo := slices.DeleteFunc(open, func(l link) bool { return f.shows(measured[l]) })
		maps.Copy(measured, f.traces(ctx, c, todo))
		shown = 0
		for _, t := range measured {
			if f.shows(t) {
				shown++
			}
		}
		return shown > 0 && shown == len(measured)
	})
	open, failed := uncut(c, e.Links)
	if err := errors.Join(err, failed); err != nil {
		return err
	}
	maps.DeleteFunc(measured, func(l link, t netspace.Trace) bool {
		return !f.shows(t) && (len(t.Arrivals) == 0 || !slices.Contains(open, l))
	})
	hits := f.hits()
	name, value, saw := f.measure(slices.Collect(maps.Values(measured)))
	e.Proven = shown > 0 && shown == len(measured) && hits > 0
	e.Measures = map[string]float64{
		name: value, "measured_links": float64(len(measured)), "disturbed_links": float64(shown), "hit_packets": float64(hits),
	}
	e.Summary = fmt.Sprintf("packets %s on %d of %d measured links: %s", f.what, shown, len(measured), saw)
	return nil
}

// hits returns the number of packets that the fault has hit. A filter whose namespace is gone
// counts as zero.
func (f *packetFault) hits() uint64 {
	all := f.met
	for _, filter := range f.filters {
		n, _ := filterHits.Get(filter.Ref)
		all += n
	}
	return all
}

// traces measures the links in parallel. It omits those whose node exited meanwhile.
func (f *packetFault) traces(ctx context.Context, c fault.Cluster, links []link) map[link]netspace.Trace {
	var streams []stream
	for _, l := range links {
		from, _ := c.Host(l[0])
		to, _ := c.Host(l[1])
		s := f.probe
		s.From, s.To, s.Address, s.Greet = from.NetNS, to.NetNS, c.Peer(l[1]).Addr(), l[1] == fault.Clients
		probe := stream{Stream: s, Sender: c.Peer(l[0]).Addr(), from: from.Machine, to: to.Machine}
		if filter, ok := f.filters[l[1]]; ok && filter.Machine() == to.Machine {
			probe.filter = &filter.Ref
		}
		streams = append(streams, probe)
	}
	measured := make(map[link]netspace.Trace)
	for i, t := range measureStreams(ctx, streams) {
		if t.Err == nil {
			measured[links[i]] = t
		}
	}
	return measured
}

// tables counts the fault's own tables that are left.
func (f *packetFault) tables(c fault.Cluster) (left int, err error) {
	for _, node := range f.receivers() {
		names, err := filterTables(c, node)
		if err != nil {
			return 0, err
		}
		if slices.Contains(names, f.table(c)) {
			left++
		}
	}
	return left, nil
}

// undisturbedLinks are those of the fault's links that are open, and lead to nodes at which no
// fault disturbs packets.
func (f *packetFault) undisturbedLinks(c fault.Cluster) ([]link, error) {
	open, err := uncut(c, f.hit.links)
	if err != nil {
		return nil, err
	}
	disturbed, err := disturbedNodes(c, f.receivers())
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(open, func(l link) bool { return disturbed[l[1]] }), nil
}

// disturbedNodes are those of the nodes at which a fault of this run disturbs packets.
func disturbedNodes(c fault.Cluster, nodes []string) (map[string]bool, error) {
	disturbed := make(map[string]bool)
	for _, node := range nodes {
		names, err := filterTables(c, node)
		if err != nil {
			return nil, err
		}
		disturbed[node] = len(names) > 0
	}
	return disturbed, nil
}

// filterTables are the tables of this run's faults on packets in a node's namespace.
func filterTables(c fault.Cluster, node string) ([]string, error) {
	h, up := c.Host(node)
	if !up {
		return nil, nil
	}
	names, err := listFilters.Call(context.Background(), h.Machine, packets.Site{NetNS: h.NetNS, Table: c.Tag() + "-"})
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil // the node has just exited
	}
	return names, err
}
