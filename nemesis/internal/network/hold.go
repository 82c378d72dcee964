package network

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"rift/harness/history"
	"rift/internal/base/sched"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
	"rift/nemesis/netspace"
	"rift/nemesis/packets"
)

const holdTraffic = "hold-traffic"

// Arguments of hold-traffic, besides argDirection.
const (
	argMode    = "mode"
	allPackets = "all"     // mode: everything on the target's links
	oneMessage = "message" // mode: the message that the trigger waits for
	// how long after a change of leader the packets are released; default: at the heal
	argLate = "late"
)

// Hold holds packets back, and delivers them late.
var Hold = fault.Kind{
	Name: holdTraffic,
	Doc: "Holds back all packets on links, and delivers them in order at the heal, or some time after another node has become the leader (late). " +
		"With mode=message, it holds only the message that its trigger waits for, and what follows on that connection. " +
		"Clients are affected only with the target clients.",
	Targets: []string{fault.Leader, fault.One, Pair, fault.Minority, Links}, Named: []string{fault.Clients},
	Class:     faultclass.Network,
	Simulated: true,
	Harmless:  true,
	Effects:   []history.Effect{history.EffectCut},
	How:       "NFQUEUE passes each packet to Rift, which keeps it until the release",
	Needs:     needsQueue,
	Proof:     "connections over the links time out, and the kernel counts the waiting packets; after the heal the rules are gone and packets arrive",
	Draw:      drawHold,
	Fits:      needsLinks,
	New:       newHold,
	Here:      packets.Able,
	Able:      ableToDelay,
}

func drawHold(r *rand.Rand, allowed []string) history.PlannedFault {
	p := fault.DrawAimed(r, allowed)
	if p.Target == Pair || p.Target == Links || p.Target == fault.Clients {
		return p
	}
	if p.Target == fault.One && r.IntN(2) == 0 {
		p.Args = map[string]string{argMode: oneMessage}
		p.For = history.Duration(fault.LogUniform(r, 100*time.Millisecond, 3*time.Second))
		p.Trigger = &history.Trigger{On: history.OnSend, Nth: 1 + r.IntN(10), Within: history.Duration(2 * time.Second)}
		return p
	}
	p.Args = map[string]string{argDirection: []string{Outgoing, Outgoing, Incoming, Both}[r.IntN(4)]}
	if p.Target == fault.Leader && r.IntN(3) > 0 {
		p.Args[argLate] = fault.LogUniform(r, time.Millisecond, time.Second).String()
		p.For = max(p.For, history.Duration(3*time.Second)) // for an election
	}
	return p
}

func newHold(p history.PlannedFault) (fault.Fault, error) {
	switch mode, given := p.Args[argMode]; {
	case mode == oneMessage:
		return newMessageHold(p)
	case given && mode != allPackets:
		return nil, fault.UnknownError{Field: p.Kind + " argument mode", Given: mode, Allowed: []string{allPackets, oneMessage}}
	}
	args := []string{argMode, argLate}
	if p.Target != Pair && p.Target != Links && p.Target != fault.All && p.Target != fault.Clients {
		args = append(args, argDirection)
	}
	effect := packetEffect{filter: filterSpec{Kind: holding}, probe: netspace.Stream{Packets: 5, Size: 64}, measure: oneWayTimes, clients: true}
	base, err := parsePacketFault(p, effect, args...)
	if err != nil {
		return nil, err
	}
	f := &hold{packetFault: base, stop: func() {}}
	switch direction, given := p.Args[argDirection]; {
	case direction == Outgoing || direction == Incoming:
		f.narrow = func(s linkSet) linkSet { return s.directed(direction) }
	case given && direction != Both:
		return nil, fault.UnknownError{Field: p.Kind + " argument direction", Given: direction, Allowed: []string{Outgoing, Incoming, Both}}
	}
	if _, given := p.Args[argLate]; given {
		if f.late, err = (fault.Span{Min: time.Millisecond, Max: time.Minute}).Parse(p, argLate); err != nil {
			return nil, err
		}
	}
	return f, nil
}

// directed returns the links that leave the set's nodes, or those that lead to them.
func (s linkSet) directed(direction string) linkSet {
	s.links = slices.DeleteFunc(slices.Clone(s.links), func(l link) bool {
		return slices.Contains(s.nodes, l[0]) != (direction == Outgoing)
	})
	s.text += ", only " + direction
	return s
}

// hold holds back the packets of certain links.
type hold struct {
	*packetFault
	late time.Duration // 0: it does not wait for a change of leader
	tell fault.Teller
	stop func() // ends the wait for a change of leader

	changing sync.Mutex // held while filters are placed or removed after Inject
	released bool
	waited   int // packets, at the release
}

// Report implements fault.Reporter.
func (f *hold) Report(tell fault.Teller) { f.tell = tell }

// Inject installs the filters, and probes the links.
func (f *hold) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (e history.Evidence, err error) {
	if f.hit, err = f.choose(ctx, c, r); err != nil {
		return e, err
	}
	leader := ""
	if f.late > 0 {
		if leader, err = fault.AskLeader(ctx, c); err != nil {
			return e, err
		}
	}
	all := seeClients(c)
	open, err := uncut(all, f.hit.links)
	if err != nil || len(open) == 0 {
		return fault.Skip("no uncut link has running nodes at both ends"), err
	}
	e = history.Evidence{Nodes: f.hit.nodes, Links: f.hit.links}
	began := time.Now()
	f.in = true
	if !aimsAtClients(f.hit.links) {
		c.Board().Withhold(f.hit.links, f.planned.ID)
	}
	if err := f.placeAll(all); err != nil {
		return e, err
	}
	e.Applied = time.Since(began)
	ctx, cancel := proving(ctx)
	defer cancel()
	f.probeHeld(ctx, all, open, &e)
	e.Summary = f.hit.describe(f.planned.Target) + ": " + e.Summary
	if f.late > 0 {
		f.stop = sched.Start(context.WithoutCancel(ctx), func(ctx context.Context) { f.releaseLate(ctx, c, leader) })
	}
	return e, nil
}

// probeHeld records in e whether connections over the links time out while packets wait.
func (f *hold) probeHeld(ctx context.Context, c fault.Cluster, links []link, e *history.Evidence) {
	tried, silent := 0, 0
	for _, o := range connect(ctx, c, fromClients(links)) {
		if o.Tried {
			tried++
		}
		if o.Silent {
			silent++
		}
	}
	waiting := f.waiting(c)
	e.Proven = tried > 0 && silent == tried && waiting > 0
	e.Measures = map[string]float64{"probed_links": float64(tried), "silent_links": float64(silent), "waiting_packets": float64(waiting)}
	e.Summary = fmt.Sprintf("%d of %d probes over held links timed out, and %d packets are waiting", silent, tried, waiting)
}

// waiting asks the kernel how many packets the filters hold. A node that is down counts as none.
func (f *hold) waiting(c fault.Cluster) (all int) {
	for node := range f.filters {
		if h, up := c.Host(node); up {
			n, _ := countWaiting.Call(context.Background(), h.Machine, f.site(c, h))
			all += n
		}
	}
	return all
}

// releaseLate waits until another node leads, and a little longer, and then releases the packets.
func (f *hold) releaseLate(ctx context.Context, c fault.Cluster, old string) {
	const interval = 20 * time.Millisecond
	leader := old
	for leader == old {
		if !sched.Sleep(ctx, interval) {
			return
		}
		if now, err := fault.AskLeader(ctx, c); err == nil {
			leader = now
		}
	}
	if !sched.Sleep(ctx, f.late) {
		return
	}
	began := time.Now()
	err := f.release(seeClients(c))
	f.tell(history.StepChange, time.Since(began), history.Evidence{
		Nodes: f.hit.nodes, Links: f.hit.links, Proven: true, Measures: map[string]float64{"released_packets": float64(f.waited)},
		Summary: fmt.Sprintf("released %d packets %s after the leader changed from %s to %s", f.waited, f.late, old, leader),
	}, err)
}

// release delivers the packets and removes the filters, unless it has done so before.
func (f *hold) release(c fault.Cluster) error {
	f.changing.Lock()
	defer f.changing.Unlock()
	if f.released {
		return nil
	}
	f.released, f.waited = true, f.waiting(c)
	defer c.Board().Relieve(f.planned.ID)
	return f.removeFilters()
}

// Reapply holds the packets to a node again, if its filter was lost with its network namespace.
func (f *hold) Reapply(ctx context.Context, c fault.Cluster, node string) (history.Evidence, bool, error) {
	f.changing.Lock()
	defer f.changing.Unlock()
	if !f.in || f.released {
		return history.Evidence{}, false, nil
	}
	c = seeClients(c)
	e := history.Evidence{Nodes: []string{node}, Links: linksTo(node, f.hit.links)}
	if err := f.placeAll(c); err != nil || len(e.Links) == 0 {
		return e, err != nil, err
	}
	if f.probeHeld(ctx, c, running(c, e.Links), &e); e.Measures["probed_links"] == 0 || e.Measures["waiting_packets"] == 0 {
		return unmeasured(node), true, nil // a partition may drop the probes first
	}
	e.Summary = "reapplied on " + node + ": " + e.Summary
	return e, true, nil
}

// Heal releases the packets, and verifies that the links work again.
func (f *hold) Heal(ctx context.Context, c fault.Cluster) (history.Evidence, error) {
	if !f.in {
		return fault.Skip("no link was affected"), nil
	}
	f.stop()
	began := time.Now()
	// If that fails, the tables have lost their owner. The heal verifies that they are gone.
	_ = f.release(seeClients(c))
	applied := time.Since(began)
	e, err := f.packetFault.Heal(ctx, c)
	if err == nil {
		e.Applied, e.Measures["released_packets"] = applied, float64(f.waited)
		e.Summary = fmt.Sprintf("%d packets were delivered late; %s", f.waited, e.Summary)
	}
	return e, err
}
