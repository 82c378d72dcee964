package network

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/base/remote"
	"rift/internal/base/sched"
	"rift/nemesis/internal/fault"
	"rift/nemesis/netspace"
	"rift/nemesis/packets"
)

// Pair targets both directions of the link between two random nodes.
const Pair = "pair"

// LinkTargets lists the targets of packet faults. A node stands for all its links, in both
// directions.
var LinkTargets = []string{fault.One, fault.Leader, Pair, fault.Minority, fault.All, Links}

// packetEffect is one way in which packets are disturbed, and how it is seen.
type packetEffect struct {
	what    string // what happens to packets, for a summary: "delayed by 50ms ± 20ms"
	filter  filterSpec
	probe   netspace.Stream             // what each link is measured with
	shows   func(t netspace.Trace) bool // reports whether a link that was measured has the effect
	measure func(all []netspace.Trace) (name string, value float64, saw string)
	// harmless says that elections still succeed over such links
	harmless bool
	clients  bool // it can be aimed at the clients' links
}

// packetFault disturbs the packets of certain links. Each node that receives them has a filter in
// its own network namespace; clients are not touched.
type packetFault struct {
	aim
	packetEffect
	hit linkSet

	seeds   map[string]uint64 // of each node's filter
	mu      sync.Mutex        // nodes get their filters side by side
	filters map[string]placedFilter
	in      bool   // true from the first filter until all are known to be gone
	met     uint64 // packets hit by filters that have since been removed
}

// placedFilter is the filter of a node that receives. It keeps its namespace alive.
type placedFilter struct {
	remote.Ref[*packets.Filter]
	namespace namespace
	senders   []netip.Addr
}

// newPacketFault checks a planned fault on packets, whose kind has the given arguments besides
// links.
func newPacketFault(p history.PlannedFault, effect packetEffect, args ...string) (fault.Fault, error) {
	f, err := parsePacketFault(p, effect, args...)
	if err != nil {
		return nil, err
	}
	return f, nil
}

// parsePacketFault is newPacketFault for faults that extend packetFault.
func parsePacketFault(p history.PlannedFault, effect packetEffect, args ...string) (*packetFault, error) {
	if p.Target == Links {
		args = append(args, argLinks)
	}
	targets := LinkTargets
	if effect.clients {
		targets = append(slices.Clone(targets), fault.Clients)
	}
	if p.Target == fault.Clients {
		args = append(args, clientArgs...)
	}
	if err := cmp.Or(fault.Check(p, targets, args), checkClients(p)); err != nil {
		return nil, err
	}
	a, err := newAim(p, func(order []string, r *rand.Rand) linkSet { return targetLinks(p.Target, order, r) })
	if err != nil {
		return nil, err
	}
	a.harmless = effect.harmless
	return &packetFault{aim: a, packetEffect: effect, filters: make(map[string]placedFilter), seeds: make(map[string]uint64)}, nil
}

// targetLinks are the links of a target between at least two nodes. The order says which node plays
// which part.
func targetLinks(target string, order []string, r *rand.Rand) linkSet {
	var s linkSet
	switch target {
	case Pair:
		s = twoSides(order[:2], 1)
	case fault.Minority:
		s = twoSides(order, max(1, (len(order)-1)/2))
	case fault.All:
		s = linkSet{nodes: order, text: "links"}
		for i, node := range order {
			s.links = append(s.links, linksBetween([]string{node}, order[i+1:])...)
		}
	case Links:
		if s = someLinks(order, r); len(s.links) == 0 {
			s = namedLinks([]link{{order[0], order[1]}})
		}
	default: // one, leader
		s = twoSides(order, 1)
	}
	return s.sorted()
}

// Inject measures the links, installs the filters, and measures the links again. A link that is
// cut, or has a stopped node at one end, cannot be measured. If there are no others, the fault is
// skipped.
func (f *packetFault) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (history.Evidence, error) {
	var err error
	if f.hit, err = f.choose(ctx, c, r); err != nil {
		return history.Evidence{}, err
	}
	c = seeClients(c)
	nothing := fault.Skip("no uncut link has running nodes at both ends")
	open, err := uncut(c, f.hit.links)
	if err != nil || len(open) == 0 {
		return nothing, err
	}
	before := f.traces(ctx, c, open)
	for _, node := range fault.Linked(c) {
		f.seeds[node] = r.Uint64()
	}
	f.seeds[fault.Clients] = f.seeds[c.Nodes()[0]] + 1
	e := history.Evidence{Nodes: f.hit.nodes, Links: f.hit.links}
	began := time.Now()
	f.in = true
	if err := f.placeAll(c); err != nil {
		return e, err
	}
	e.Applied = time.Since(began)
	ctx, cancel := proving(ctx)
	defer cancel()
	if err := f.prove(ctx, c, &e); err != nil {
		return e, err
	}
	if e.Measures["measured_links"] == 0 { // a partition or a kill has come between
		if err := f.removeFilters(); err != nil {
			return e, err
		}
		f.in, f.met = false, 0
		return nothing, nil
	}
	name, value, saw := f.measure(slices.Collect(maps.Values(before)))
	e.Measures[name+"_before"] = value
	e.Summary = fmt.Sprintf("%s: %s; before: %s", f.hit.describe(f.planned.Target), e.Summary, saw)
	return e, nil
}

// receivers are the nodes at the ends of the links, sorted.
func (f *packetFault) receivers() []string {
	nodes := lists.Map(f.hit.links, func(l link) string { return l[1] })
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// placeAll calls place for all receivers at once.
func (f *packetFault) placeAll(c fault.Cluster) error {
	receivers := f.receivers()
	return sched.Each(context.Background(), len(receivers), func(i int) error { return f.place(c, receivers[i]) })
}

// place installs a node's filter, unless its namespace already has it. A node that is down gets its
// filter when it starts.
func (f *packetFault) place(c fault.Cluster, node string) error {
	h, up := c.Host(node)
	in, exists := findNamespace(h)
	if !up || !exists {
		return nil
	}
	site := f.site(c, h)
	f.mu.Lock()
	old, placed := f.filters[node]
	f.mu.Unlock()
	if placed && old.namespace == in && slices.Equal(old.senders, site.Senders) {
		return nil
	}
	if placed {
		hits, _ := filterHits.Get(old.Ref) // none if its machine is lost
		_ = old.Close()                    // the node has left its namespace, or a sender its address
		f.mu.Lock()
		f.met += hits
		delete(f.filters, node)
		f.mu.Unlock()
	}
	seed := fault.Seed{f.seeds[node], uint64(f.planned.ID)}
	filter, err := openFilter.Call(context.Background(), h.Machine, filterRequest{f.filter, site, seed})
	if err != nil {
		if _, exists := findNamespace(h); !exists {
			return nil // the node has just exited
		}
		return fmt.Errorf("on %s: %w", node, err)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.filters[node] = placedFilter{filter, in, site.Senders}
	return nil
}

// site is where the filter of a node goes, and whose packets it is for.
func (f *packetFault) site(c fault.Cluster, h fault.Host) packets.Site {
	s := packets.Site{NetNS: h.NetNS, Table: f.table(c), Queue: uint16(f.planned.ID)}
	for _, l := range linksTo(h.Node, f.hit.links) {
		s.Senders = append(s.Senders, c.Peer(l[0]).Addr())
	}
	if h.Node == fault.Clients { // a machine that receives other packets, too
		s.To, s.Queue = h.IP, clientQueue(c.Tag(), f.planned.ID)
	}
	return s
}

// Reapply reinstalls the filter of a node whose namespace was lost in a restart, and measures the
// links to it.
func (f *packetFault) Reapply(ctx context.Context, c fault.Cluster, node string) (history.Evidence, bool, error) {
	if !f.in {
		return history.Evidence{}, false, nil
	}
	c = seeClients(c)
	e := history.Evidence{Nodes: []string{node}, Links: linksTo(node, f.hit.links)}
	began := time.Now()
	// on all nodes, since this one may have come back with another address
	if err := f.placeAll(c); err != nil {
		return e, true, err
	}
	if len(e.Links) == 0 {
		return history.Evidence{}, false, nil
	}
	e.Applied = time.Since(began)
	err := f.prove(ctx, c, &e)
	if err == nil && e.Measures["measured_links"] == 0 {
		return unmeasured(node), true, nil
	}
	e.Summary = "reapplied on " + node + ": " + e.Summary
	return e, true, err
}

// unmeasured is the evidence of a Reapply that had no link to measure.
func unmeasured(node string) history.Evidence {
	return fault.Skip("reapplied on " + node + ", but none of its links could be measured")
}

// removeFilters removes all filters. Even if it fails, their sockets are closed, and the kernel
// removes what they owned.
func (f *packetFault) removeFilters() error {
	if len(f.filters) == 0 {
		return nil
	}
	f.met = f.hits()
	all := slices.Collect(maps.Values(f.filters))
	clear(f.filters)
	return sched.Each(context.Background(), len(all), func(i int) error { return all[i].Close() })
}

// Heal removes the filters. It is proven when none of the fault's tables is left, and packets
// arrive over all links that no other fault affects. Their latency also depends on the machine, so
// it appears only in the summary.
func (f *packetFault) Heal(ctx context.Context, c fault.Cluster) (history.Evidence, error) {
	if !f.in {
		return fault.Skip("no link was affected"), nil
	}
	c = seeClients(c)
	e := history.Evidence{Nodes: f.hit.nodes, Links: f.hit.links}
	began := time.Now()
	failed := f.removeFilters()
	e.Applied = time.Since(began)
	left, err := f.tables(c)
	if err == nil && left > 0 {
		err = fmt.Errorf("%d of its nftables tables still exist", left)
	}
	if err != nil {
		return e, errors.Join(failed, err)
	}
	open, err := f.undisturbedLinks(c)
	if err != nil {
		return e, err
	}
	traces := f.traces(ctx, c, open)
	passed := 0
	for _, t := range traces {
		if len(t.Arrivals) > 0 {
			passed++
		}
	}
	name, value, saw := f.measure(slices.Collect(maps.Values(traces)))
	e.Proven = passed == len(traces)
	e.Measures = map[string]float64{name: value, "hit_packets": float64(f.met), "measured_links": float64(len(traces)), "calm_links": float64(passed)}
	e.Summary = fmt.Sprintf("the fault hit %d packets; its rules are gone, and packets arrive on %d of %d links that no other fault affects: %s",
		f.met, passed, len(traces), saw)
	f.in = !e.Proven
	return e, nil
}

// table is the name of the fault's own table in each namespace.
func (f *packetFault) table(c fault.Cluster) string {
	return fmt.Sprintf("%s-%s%d", c.Tag(), f.planned.Kind, f.planned.ID)
}

// ableToFilter returns the Kind.Able of a packet fault. On each machine, it installs and removes a
// filter that matches nothing. It also checks for IPv6.
func ableToFilter(needs string, spec filterSpec) func(fault.Cluster) error {
	return func(c fault.Cluster) error {
		for m, netNS := range namespacePerMachine(c) {
			site := packets.Site{NetNS: netNS, Table: c.Tag() + "-able", Queue: 1<<16 - 1}
			f, err := openFilter.Call(context.Background(), m, filterRequest{Spec: spec, Site: site})
			if err != nil {
				return fmt.Errorf("it needs root and %s: %w", needs, err)
			}
			if err := f.Close(); err != nil {
				return err
			}
		}
		return withoutIPv6(c)
	}
}
