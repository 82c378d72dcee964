package network

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/base/remote"
	"rift/internal/wire"
	"rift/nemesis/internal/fault"
	"rift/nemesis/packets"
)

// A Tapper is a cluster that watches requests itself, since its network is simulated.
type Tapper interface {
	// TapRequests taps a node until the result is closed. services is as for wire.NewTap.
	TapRequests(node string, services []netip.AddrPort) remote.Ref[*wire.Tap]
	// ResetConnection resets both ends of a connection, and returns how many were open.
	ResetConnection(one, other netip.AddrPort) int
}

// Taps watch the requests that the nodes of a cluster send to each other. They last for the whole
// run, since a statement is prepared long before it is executed. The zero value watches nothing. It
// is safe for concurrent use.
type Taps struct {
	mu      sync.Mutex
	all     map[string]tap // by node
	earlier []wire.Count   // of taps that were lost with their namespaces
}

type tap struct {
	remote.Ref[*wire.Tap]
	namespace namespace
}

// Set taps the nodes that have no tap, or have lost theirs in a restart.
func (ts *Taps) Set(c fault.Cluster) (err error) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	own, simulated := c.(Tapper)
	if simulated && ts.all != nil {
		return nil
	}
	if ts.all == nil {
		ts.all = make(map[string]tap)
	}
	services := lists.Map(fault.Linked(c), c.Peer)
	for _, node := range c.Nodes() {
		if simulated {
			ts.all[node] = tap{Ref: own.TapRequests(node, services)}
			continue
		}
		h, up := c.Host(node)
		in, exists := findNamespace(h)
		if old, tapped := ts.all[node]; !up || !exists || tapped && old.namespace == in {
			continue
		}
		ts.remove(node)
		ref, failed := setTap.Call(context.Background(), h.Machine, tapRequest{h, c.Tag(), services})
		if failed == nil {
			ts.all[node] = tap{ref, in}
		} else if _, exists := findNamespace(h); exists {
			err = errors.Join(err, fmt.Errorf("watch the requests of %s: %w", node, failed))
		}
	}
	return err
}

// remove removes a node's tap, if it has one. Even if that fails, its tables have lost their owner.
func (ts *Taps) remove(node string) {
	if t, ok := ts.all[node]; ok {
		seen, _ := listRequests.Get(t.Ref)
		ts.earlier = append(ts.earlier, seen...)
		_ = t.Close()
		delete(ts.all, node)
	}
}

// Close removes all taps.
func (ts *Taps) Close() {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	for _, node := range slices.Sorted(maps.Keys(ts.all)) {
		ts.remove(node)
	}
}

func (ts *Taps) current() map[string]tap {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	return maps.Clone(ts.all)
}

// Requests returns the requests that have been seen, sorted by name.
func (ts *Taps) Requests() (sum []history.RequestCount) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	all := slices.Clone(ts.earlier)
	for _, node := range slices.Sorted(maps.Keys(ts.all)) {
		seen, _ := listRequests.Get(ts.all[node].Ref) // its machine may be gone
		all = append(all, seen...)
	}
	slices.SortStableFunc(all, func(a, b wire.Count) int { return strings.Compare(a.Name, b.Name) })
	for _, r := range all {
		if last := len(sum) - 1; last >= 0 && sum[last].Name == r.Name {
			sum[last].Count += r.Sent
		} else {
			sum = append(sum, history.RequestCount{Name: r.Name, Count: r.Sent, Reads: r.Reads})
		}
	}
	return sum
}

// Callers returns the names of the requests that each node has sent, if it has sent any.
func (ts *Taps) Callers() map[string][]string {
	names, taps := make(map[string][]string), ts.current()
	for _, node := range slices.Sorted(maps.Keys(taps)) {
		seen, _ := listRequests.Get(taps[node].Ref) // its machine may be gone
		for _, r := range seen {
			names[node] = append(names[node], r.Name)
		}
	}
	return names
}

// senders returns how often each node has sent the request with a digest.
func (ts *Taps) senders(digest uint64) map[string]int {
	counts, taps := make(map[string]int), ts.current()
	for _, node := range slices.Sorted(maps.Keys(taps)) {
		if n, _ := countSent.Call(context.Background(), taps[node].Ref, digest); n > 0 {
			counts[node] = n
		}
	}
	return counts
}

type tapRequest struct {
	Host     fault.Host
	Tag      string
	Services []netip.AddrPort
}

// tapQueue is the first of a tap's two packet queues. Those of faults and traps have lower numbers.
const tapQueue = 1<<16 - 2

var (
	setTap = remote.NewFunc("requests.tap", func(ctx context.Context, r tapRequest) (ref remote.Ref[*wire.Tap], err error) {
		site := packets.Site{NetNS: r.Host.NetNS, Table: r.Tag + "tap", Queue: tapQueue}
		for _, s := range r.Services {
			if s.Addr().IsValid() && s.Addr() != r.Host.IP {
				site.Senders = append(site.Senders, s.Addr())
			}
		}
		began := time.Now()
		t := wire.NewTap(r.Host.IP, r.Services, func() time.Duration { return time.Since(began) })
		queue, err := packets.NewTap(site, func(m packets.Message, payload []byte, hold func() func()) {
			t.See(wire.Flow{From: m.From, To: m.To}, payload, hold)
		})
		if err != nil {
			return ref, err
		}
		return remote.Keep(ctx, t, queue.Close), nil
	})
	listRequests = remote.NewGetter("requests.list", func(t *wire.Tap) ([]wire.Count, error) { return t.Requests(), nil })
	countSent    = remote.NewMethod("requests.sent", func(t *wire.Tap, _ context.Context, digest uint64) (int, error) { return t.Sent(digest), nil })
)
