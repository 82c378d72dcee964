package network

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"rift/harness/history"
	"rift/nemesis/internal/fault"
	"rift/nemesis/packets"
)

// maxContent limits what a trigger looks for in a message. It must fit into one packet.
const maxContent = 1024

// Content returns the bytes that the Match of a message trigger stands for: hexadecimal digits
// after 0x, or else the text itself.
func Content(match string) (content []byte, err error) {
	content = []byte(match)
	if digits, ok := strings.CutPrefix(match, "0x"); ok {
		if content, err = hex.DecodeString(digits); err != nil || digits == "" {
			return nil, fmt.Errorf("invalid message content %q: must have pairs of hexadecimal digits after 0x", match)
		}
	}
	if len(content) > maxContent {
		return nil, fmt.Errorf("invalid message content of %d bytes: must have at most %d", len(content), maxContent)
	}
	return content, nil
}

// AbleToTrap returns an error if faults cannot wait for messages in the cluster.
func AbleToTrap(c fault.Cluster) error { return ableToDelay(c) }

// Traps wait for the message of one fault's trigger. Each is in the network namespace of the node
// that sends or receives the message.
type Traps struct {
	cluster fault.Cluster
	planned history.PlannedFault
	all     map[string]*Trap // by node
	watched []string
}

// A Trap waits for a message on one node, and holds it.
type Trap struct {
	node      string
	catcher   Catcher
	filter    MessageFilter
	namespace namespace
	message   packets.Message // that it has caught
	request   *caughtRequest  // nil unless it has waited for one
	taken     atomic.Bool     // a fault decides when the message passes
	once      sync.Once
}

// Caught returns the trap for a message of a node that a catcher holds already.
func Caught(node string, c Catcher, m packets.Message) *Trap {
	return &Trap{node: node, catcher: c, message: m}
}

// A MessageFilter says which message of a node to catch.
type MessageFilter struct {
	Outgoing bool
	Peers    []netip.Addr // at its other end
	Content  []byte
	Nth      int  // 0 means the first
	Unsynced bool // the node must have written data that it has not synced
}

// A Catcher catches one message, and holds it and what follows on its connection.
type Catcher interface {
	// Await returns the message once it has been caught.
	Await(ctx context.Context) (packets.Message, error)
	// Waiting returns how many packets are being held.
	Waiting() int
	// Release lets all packets pass.
	Release()
	// Close removes the catcher.
	Close()
}

// A Trapper is a cluster that catches messages itself, since its network is simulated.
type Trapper interface {
	TrapMessage(node string, f MessageFilter) Catcher
}

// NewTraps returns the traps for a fault that waits for a message. The caller must close them.
func NewTraps(c fault.Cluster, p history.PlannedFault) *Traps {
	return &Traps{cluster: c, planned: p, all: make(map[string]*Trap)}
}

// Await sets a trap on each node, returns the first that catches a message, and releases the
// others. It returns nil if the context ends first. The event has no time. Await may be called only
// once.
func (ts *Traps) Await(ctx context.Context, nodes []string) (first *Trap, e history.Event, err error) {
	const interval = 100 * time.Millisecond // between checks for nodes that have been restarted
	ts.watched = nodes
	ctx, stop := context.WithCancel(ctx)
	var (
		wg   sync.WaitGroup
		once sync.Once
	)
	for ok := true; ok; ok = err == nil && fault.Wait(ctx, interval) {
		for _, node := range nodes {
			t, failed := ts.set(node)
			if err = errors.Join(err, failed); t == nil {
				continue
			}
			wg.Go(func() {
				if m, err := t.catcher.Await(ctx); err == nil {
					once.Do(func() { first, t.message = t, m })
					stop()
				}
			})
		}
	}
	stop()
	wg.Wait()
	for _, node := range slices.Sorted(maps.Keys(ts.all)) {
		if t := ts.all[node]; t != first {
			wg.Go(t.end)
		}
	}
	wg.Wait()
	if first == nil {
		return nil, e, err
	}
	return first, ts.event(first), nil
}

// set sets a trap on a node, and returns it. It returns nil if the node is down, or if its trap is
// still in the right place.
func (ts *Traps) set(node string) (t *Trap, err error) {
	c, trigger := ts.cluster, ts.planned.Trigger
	h, up := c.Host(node)
	own, simulated := c.(Trapper)
	in, exists := findNamespace(h)
	if !up || !exists && !simulated {
		return nil, nil
	}
	f := MessageFilter{Outgoing: trigger.On != history.OnReceive, Nth: trigger.Nth, Unsynced: trigger.On == history.OnUnsyncedSend}
	for _, peer := range ts.peers(node) {
		if address := seeClients(c).Peer(peer).Addr(); address.IsValid() {
			f.Peers = append(f.Peers, address)
		}
	}
	if old := ts.all[node]; old != nil {
		if old.namespace == in && slices.Equal(old.filter.Peers, f.Peers) {
			return nil, nil
		}
		old.catcher.Close()
		delete(ts.all, node)
	}
	if f.Content, err = Content(trigger.Match); err != nil {
		return nil, err
	}
	t = &Trap{node: node, filter: f, namespace: in}
	if simulated {
		t.catcher = own.TrapMessage(node, f)
	} else if t.catcher, err = queueTrap(h, c.Tag(), ts.planned.ID, f); err != nil {
		if _, exists := findNamespace(h); !exists {
			return nil, nil // the node has just exited
		}
		return nil, fmt.Errorf("on %s: %w", node, err)
	}
	ts.all[node] = t
	return t, nil
}

// peers returns who may be at the other end of a node's message.
func (ts *Traps) peers(node string) []string {
	if peer := ts.planned.Trigger.Peer; peer != "" {
		return []string{peer}
	}
	all := fault.Linked(ts.cluster)
	if ts.planned.Trigger.Others {
		all = slices.Clone(ts.watched)
	}
	return slices.DeleteFunc(all, func(other string) bool { return other == node })
}

// event describes the message that a trap has caught.
func (ts *Traps) event(t *Trap) history.Event {
	const maxLead = 2 * time.Second
	m, other, format := t.message, t.message.From, "when %s was about to receive %s from %s"
	if t.filter.Outgoing {
		other, format = m.To, "when %s sent %s to %s"
	}
	e := history.Event{Node: t.node, Peer: ts.name(t.node, other.Addr()), Lead: min(m.Quiet/2, maxLead), Nth: 1}
	what := fmt.Sprintf("a message of %d bytes", m.Bytes)
	if m.Bytes == 1 {
		what = "a message of 1 byte"
	}
	if match := ts.planned.Trigger.Match; match != "" {
		what += fmt.Sprintf(" with %q", match)
	}
	if e.Text = fmt.Sprintf(format, t.node, what, e.Peer); t.filter.Unsynced {
		e.Text += " while it had unsynced data"
	}
	return e
}

// name returns the peer of a node that has an address.
func (ts *Traps) name(node string, address netip.Addr) string {
	peers := ts.peers(node)
	at := slices.IndexFunc(peers, func(peer string) bool { return seeClients(ts.cluster).Peer(peer).Addr() == address })
	return peers[max(at, 0)] // a peer that has just moved to another address is not found
}

// Close removes the traps. The kernel then drops the packets that filters delay on those nodes.
func (ts *Traps) Close() {
	var wg sync.WaitGroup
	for _, t := range ts.all {
		wg.Go(t.catcher.Close)
	}
	wg.Wait()
	clear(ts.all)
}

// Release lets the message pass, unless a fault has taken it over, and reports whether it has. It
// may be called again.
func (t *Trap) Release() bool {
	if t.taken.Load() {
		return false
	}
	t.end()
	return true
}

// end lets all packets pass.
func (t *Trap) end() { t.once.Do(t.catcher.Release) }

type trapKey struct{}

// WithTrap returns the context for injecting a fault while a trap holds a message. t may be nil.
func WithTrap(ctx context.Context, t *Trap) context.Context {
	return context.WithValue(ctx, trapKey{}, t)
}
