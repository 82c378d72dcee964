package network

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/remote"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/sockets"
)

const closeConnections = "close-connections"

// How connections are closed: argument mode of close-connections.
const (
	closeReset = "reset" // the socket is aborted, and its peer gets an RST
	closeHalf  = "half"  // the socket can no longer send, and its peer reads the end of the stream
)

// Close resets or half-closes TCP connections.
var Close = fault.Kind{
	Name: closeConnections,
	Doc: "Resets the TCP connections over links (mode=reset), or closes them in one direction until the heal resets them (mode=half). " +
		"With mode=message, it resets only the connection of the request or response that its trigger waits for, which is then lost. " +
		"New connections are not affected, and clients only with the target clients.",
	Targets: LinkTargets, Named: []string{fault.Clients},
	Class:     faultclass.Network,
	Simulated: true,
	Harmless:  true,
	How:       "one end of each connection is aborted through sock_diag(7), or shut down for writing through pidfd_getfd(2)",
	Needs:     "Linux 5.6, CONFIG_INET_DIAG_DESTROY, CAP_NET_ADMIN over the nodes' namespaces, permission to trace the nodes' processes",
	Proof:     "the kernel no longer lists the other ends as established; after the heal no half-closed socket is left",
	Draw: func(r *rand.Rand, allowed []string) history.PlannedFault {
		p := fault.DrawAimed(r, allowed)
		p.Args = map[string]string{argMode: closeHalf}
		if r.IntN(2) == 0 { // the duration of a reset only delays the next fault
			p.Args[argMode], p.For = closeReset, history.Duration(fault.LogUniform(r, 100*time.Millisecond, time.Second))
		}
		return p
	},
	Fits: needsLinks,
	New:  newClose,
	Here: sockets.Able,
	Able: fault.NewHostCheck("sockets.able", func(fault.Host) error { return sockets.Able() }),
}

func newClose(p history.PlannedFault) (fault.Fault, error) {
	if p.Args[argMode] == oneMessage {
		return newMessageLoss(p)
	}
	args := []string{argMode}
	switch p.Target {
	case Links:
		args = append(args, argLinks)
	case fault.Clients:
		args = append(args, argNodes)
	}
	if err := cmp.Or(fault.Check(p, append(slices.Clone(LinkTargets), fault.Clients), args), checkClients(p)); err != nil {
		return nil, err
	}
	mode := cmp.Or(p.Args[argMode], closeReset)
	if modes := []string{closeReset, closeHalf, oneMessage}; !slices.Contains(modes, mode) {
		return nil, fault.UnknownError{Field: p.Kind + " argument mode", Given: mode, Allowed: modes}
	}
	a, err := newAim(p, func(order []string, r *rand.Rand) linkSet { return targetLinks(p.Target, order, r) })
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(a.named, func(l link) bool { return l[0] == fault.Clients }) {
		return nil, fmt.Errorf("invalid %s argument links %q: each must begin at a node, whose end is closed", p.Kind, p.Args[argLinks])
	}
	return &closing{aim: a, half: mode == closeHalf}, nil
}

// closing closes the connections over certain links, at the nodes where the links begin.
type closing struct {
	aim
	half   bool
	nodes  []string
	closed map[link][]sockets.Connection
}

// Inject closes the connections, and waits until their other ends have noticed.
func (f *closing) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (history.Evidence, error) {
	hit, err := f.choose(ctx, c, r)
	if err != nil {
		return history.Evidence{}, err
	}
	c = seeClients(c)
	open, err := uncut(c, oneEnd(hit.links, r))
	if err != nil {
		return history.Evidence{}, err
	}
	e, began, total := history.Evidence{Nodes: hit.nodes}, time.Now(), 0
	f.nodes, f.closed = hit.nodes, make(map[link][]sockets.Connection)
	for _, l := range open {
		h, _ := c.Host(l[0])
		closed, err := closeSockets.Call(ctx, h.Machine, closeRequest{h, c.Peer(l[1]).Addr(), f.half})
		if len(closed) > 0 {
			f.closed[l], e.Links, total = closed, append(e.Links, l), total+len(closed)
		}
		if _, exists := findNamespace(h); err != nil && exists {
			return e, fmt.Errorf("on %s: %w", l[0], err)
		}
	}
	if total == 0 {
		return fault.Skip("no uncut link has an established connection"), nil
	}
	e.Applied = time.Since(began)
	fault.InForce(ctx)
	const noticeTime = 2 * time.Second // another fault may drop or delay the notice
	waiting, cancel := fault.Bound(ctx, noticeTime)
	defer cancel()
	noticed := 0
	fault.Seen(waiting, func() bool {
		noticed = f.noticed(c)
		return noticed == total
	})
	did := "reset"
	if f.half {
		did = "half-closed"
	}
	e.Proven, e.Measures = noticed > 0, map[string]float64{"closed_connections": float64(total), "noticed_connections": float64(noticed)}
	e.Summary = fmt.Sprintf("%s: %s the connections, and %d of %d are no longer established", hit.describe(f.planned.Target), did, noticed, total)
	return e, nil
}

// oneEnd returns the links without those from clients. Of two between the same nodes, it keeps one
// at random, since a connection is closed at one end only.
func oneEnd(links []link, r *rand.Rand) (kept []link) {
	for _, i := range r.Perm(len(links)) {
		if l := links[i]; l[0] != fault.Clients && !slices.Contains(kept, link{l[1], l[0]}) {
			kept = append(kept, l)
		}
	}
	slices.SortFunc(kept, compareLinks)
	return kept
}

// noticed counts the closed connections whose other ends are no longer established. For those of
// clients, it looks at the node's end.
func (f *closing) noticed(c fault.Cluster) (n int) {
	for l, closed := range f.closed {
		end := l[1]
		if end == fault.Clients {
			end = l[0]
		}
		h, _ := c.Host(end)
		all, err := listSockets.Call(context.Background(), h.Machine, h.NetNS)
		for _, one := range closed {
			if err == nil && !slices.ContainsFunc(all, func(s sockets.Connection) bool { return s.Established && s.Same(one) }) {
				n++
			}
		}
	}
	return n
}

// Heal resets the half-closed connections that the nodes have kept.
func (f *closing) Heal(ctx context.Context, c fault.Cluster) (history.Evidence, error) {
	if !f.half || len(f.closed) == 0 {
		return fault.Skip("no connection was left half-closed"), nil
	}
	e, began, kept, total := history.Evidence{Nodes: f.nodes}, time.Now(), 0, 0
	var failed error
	for l, closed := range f.closed {
		total += len(closed)
		h, up := c.Host(l[0])
		if !up {
			continue
		}
		n, err := resetSockets.Call(ctx, h.Machine, resetRequest{h.NetNS, closed})
		if _, exists := findNamespace(h); err != nil && exists {
			failed = errors.Join(failed, fmt.Errorf("on %s: %w", l[0], err))
		}
		kept += n
	}
	e.Applied, e.Proven, e.Measures = time.Since(began), failed == nil, map[string]float64{"kept_connections": float64(kept)}
	e.Summary = fmt.Sprintf("the nodes had kept %d of %d half-closed connections; none is left", kept, total)
	if failed != nil {
		return history.Evidence{Nodes: f.nodes}, failed
	}
	f.closed = nil
	return e, nil
}

type closeRequest struct {
	Host fault.Host
	Peer netip.Addr
	Half bool
}

type resetRequest struct {
	NetNS       string
	Connections []sockets.Connection
}

var (
	closeSockets = remote.NewFunc("sockets.close", func(_ context.Context, r closeRequest) ([]sockets.Connection, error) {
		return sockets.Close(r.Host.NetNS, r.Host.PID, r.Peer, r.Half)
	})
	resetSockets = remote.NewFunc("sockets.reset", func(_ context.Context, r resetRequest) (int, error) {
		return sockets.Reset(r.NetNS, r.Connections)
	})
	listSockets = remote.NewFunc("sockets.list", func(_ context.Context, netNS string) ([]sockets.Connection, error) {
		return sockets.List(netNS)
	})
)
