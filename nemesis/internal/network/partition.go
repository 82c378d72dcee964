// Package network implements the network faults: partitions of many shapes, packet delay, loss,
// duplication, reordering, corruption and rate limits, held traffic and closed connections. They
// affect the links between nodes, and client links only if targeted. Traps let any fault wait for a
// message. Start with Partition, then read Delay and packetFault.
package network

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/reach"
)

// Partition cuts links.
var Partition = fault.Kind{
	Name:    "partition",
	Doc:     "Cuts links between nodes in one or both directions, silently dropping their packets. Clients are affected only with the target clients.",
	Targets: Shapes, Named: []string{fault.Clients},
	Class:     faultclass.Network,
	Simulated: true,
	Harmless:  true,
	Effects:   []history.Effect{history.EffectCut},
	How: "an nftables table of the bridge family drops the packets as the nodes' bridge forwards them; " +
		"on kernels without that family, a table in each receiver's network namespace does",
	Needs: "CAP_NET_ADMIN, nftables (Linux 5.12, CONFIG_NF_TABLES_BRIDGE or CONFIG_NF_TABLES_INET), nodes without IPv6",
	Proof: "connections over cut links time out and are counted as dropped, while others succeed; all succeed after the heal",
	Draw:  drawPartition,
	Fits:  needsLinks,
	New:   newPartition,
	Able:  ableToCut,
}

// argDirection is the argument of target one-way: outgoing or incoming.
const argDirection = "direction"

func drawPartition(r *rand.Rand, allowed []string) history.PlannedFault {
	p := fault.DrawAimed(r, allowed)
	switch p.Target {
	case OneWay:
		p.Args = map[string]string{argDirection: []string{Outgoing, Incoming}[r.IntN(2)]}
	case fault.Clients:
		p.Args = drawClients(r)
	}
	return p
}

func newPartition(p history.PlannedFault) (fault.Fault, error) {
	var args []string
	switch p.Target {
	case OneWay:
		args = []string{argDirection}
	case Links:
		args = []string{argLinks}
	case fault.Clients:
		args = clientArgs
	}
	if err := cmp.Or(fault.Check(p, append(slices.Clone(Shapes), fault.Clients), args), checkClients(p)); err != nil {
		return nil, err
	}
	direction := p.Args[argDirection]
	if directions := []string{Outgoing, Incoming}; p.Target == OneWay && !slices.Contains(directions, direction) {
		return nil, fault.UnknownError{Field: "partition argument direction", Given: direction, Allowed: directions}
	}
	a, err := newAim(p, func(order []string, r *rand.Rand) linkSet { return shapeLinks(p.Target, direction, order, r) })
	if err != nil {
		return nil, err
	}
	return &partition{aim: a}, nil
}

// ableToCut creates and removes a barrier, and checks for IPv6, which would bypass it.
func ableToCut(c fault.Cluster) error {
	if err := tryBarrier(c); err != nil {
		return fmt.Errorf("it needs root and nftables (Linux 5.12, CONFIG_NF_TABLES_BRIDGE or CONFIG_NF_TABLES_INET): %w", err)
	}
	return withoutIPv6(c)
}

type partition struct {
	aim
	hit     linkSet
	barrier *barrier // nil before the links are cut, and once they are known to be healed
	dropped uint64   // packets, when the barrier was removed
}

// Inject cuts all links at once. It then probes them, and every other pair of running nodes, from
// inside the nodes' namespaces.
func (p *partition) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (history.Evidence, error) {
	var err error
	if p.hit, err = p.choose(ctx, c, r); err != nil {
		return history.Evidence{}, err
	}
	c = seeClients(c)
	if len(running(c, p.hit.links)) == 0 {
		return fault.Skip("none of the links to cut has running nodes at both ends"), nil
	}
	e := history.Evidence{Nodes: p.hit.nodes, Links: p.hit.links}
	began := time.Now()
	if p.barrier, err = newBarrier(c, p.table(c), p.hit.links); err != nil {
		return e, err
	}
	e.Applied = time.Since(began)
	ctx, cancel := proving(ctx)
	defer cancel()
	tried, silent, err := p.tryCut(ctx, c, p.hit.links)
	if err != nil {
		return e, err
	}
	others, err := awaitAnswers(ctx, c, pairs(c.Nodes()))
	if err != nil {
		return e, err
	}
	e.Proven = tried > 0 && silent == tried && others.all()
	e.Measures = map[string]float64{
		"cut_links": float64(len(e.Links)), "probed_links": float64(tried), "silent_links": float64(silent),
		"other_pairs": float64(others.tried), "other_pairs_answered": float64(others.answered),
	}
	e.Summary = fmt.Sprintf("%s: %d of %d probes over cut links timed out, %d of %d other pairs connected",
		p.hit.describe(p.planned.Target), silent, tried, others.answered, others.tried)
	return e, nil
}

// tryCut probes the cut links whose nodes are both running. A link is silent if the connection
// times out and the kernel has counted dropped packets for it. A link whose node exited meanwhile
// is not counted.
func (p *partition) tryCut(ctx context.Context, c fault.Cluster, links []link) (tried, silent int, err error) {
	links = running(c, links)
	outcomes := connect(ctx, c, links)
	dropped, err := p.barrier.dropped()
	if err != nil {
		return 0, 0, err
	}
	for i, l := range links {
		if !outcomes[i].Tried {
			continue
		}
		tried++
		if outcomes[i].Silent && dropped[reach.Address(c, l)] > 0 {
			silent++
		}
	}
	return tried, silent, nil
}

// Heal removes the barrier, and probes the links until all respond, except those that another
// partition cuts.
func (p *partition) Heal(ctx context.Context, c fault.Cluster) (history.Evidence, error) {
	if p.barrier == nil {
		return fault.Skip("nothing was cut"), nil
	}
	c = seeClients(c)
	e := history.Evidence{Nodes: p.hit.nodes, Links: p.hit.links}
	start := time.Now()
	if err := p.removeBarrier(c); err != nil {
		return e, err
	}
	e.Applied = time.Since(start)
	again, err := awaitAnswers(ctx, c, p.hit.links)
	if err != nil {
		return e, err
	}
	took := fault.Milliseconds(time.Since(start))
	e.Proven = again.all()
	e.Measures = map[string]float64{
		"dropped_packets": float64(p.dropped), "probed_links": float64(again.tried), "answered_links": float64(again.answered), "answered_ms": took,
	}
	e.Summary = fmt.Sprintf("dropped %d packets; %d of %d links that no other partition cuts were working again within %.1f ms",
		p.dropped, again.answered, again.tried, took)
	if e.Proven {
		p.barrier = nil
	}
	return e, nil
}

// Reapply cuts and probes a node's links again, if the cut was lost with its network namespace.
func (p *partition) Reapply(ctx context.Context, c fault.Cluster, node string) (history.Evidence, bool, error) {
	if p.barrier == nil {
		return history.Evidence{}, false, nil
	}
	c = seeClients(c)
	e := history.Evidence{Nodes: []string{node}, Links: linksAt(node, p.hit.links)}
	began := time.Now()
	// on all nodes, since this one may have come back with another address
	if err := p.barrier.placeAll(c); err != nil {
		return e, true, err
	}
	if !p.barrier.at(node) {
		return history.Evidence{}, false, nil
	}
	e.Applied = time.Since(began)
	tried, silent, err := p.tryCut(ctx, c, e.Links)
	if err != nil {
		return e, true, err
	}
	if tried == 0 {
		return unmeasured(node), true, nil
	}
	e.Proven = silent == tried
	e.Measures = map[string]float64{"cut_links": float64(len(e.Links)), "probed_links": float64(tried), "silent_links": float64(silent)}
	e.Summary = fmt.Sprintf("reapplied on %s: %d of %d probes over cut links timed out", node, silent, tried)
	return e, true, nil
}

// removeBarrier removes the barrier, and asks the kernel whether it is gone.
func (p *partition) removeBarrier(c fault.Cluster) error {
	dropped, failed := p.barrier.close()
	p.dropped += dropped
	there, err := p.barrier.exists(c)
	if err == nil && there {
		err = fmt.Errorf("nftables table %s still exists", p.table(c))
	}
	if err != nil {
		return errors.Join(failed, err)
	}
	return nil
}

// table is the name of the fault's own table.
func (p *partition) table(c fault.Cluster) string {
	return fmt.Sprintf("%s-partition%d", c.Tag(), p.planned.ID)
}
