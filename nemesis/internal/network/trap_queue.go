package network

import (
	"context"
	"fmt"

	"rift/internal/base/remote"
	"rift/nemesis/internal/fault"
	"rift/nemesis/packets"
)

// queueCatcher catches a message in a packet queue in the network namespace of a node.
type queueCatcher struct {
	ref  remote.Ref[messageTrap]
	site packets.Site
}

// queueTrap sets the trap of the fault with an ID.
func queueTrap(h fault.Host, tag string, id int, f MessageFilter) (Catcher, error) {
	const firstQueue = 1 << 15 // the filters of faults have lower numbers
	// The table's name lacks the dash of those that disturb packets.
	site := packets.Site{NetNS: h.NetNS, Table: fmt.Sprintf("%strap%d", tag, id), Queue: uint16(firstQueue + id), Outgoing: f.Outgoing, Senders: f.Peers}
	ref, err := setTrap.Call(context.Background(), h.Machine, trapRequest{site, f.Content, f.Nth})
	return queueCatcher{ref, site}, err
}

func (q queueCatcher) Await(ctx context.Context) (packets.Message, error) {
	return awaitMessage.Call(ctx, q.ref, remote.None{})
}

// Waiting asks the kernel. A node that has gone holds no packets.
func (q queueCatcher) Waiting() int {
	n, _ := countWaiting.Call(context.Background(), q.ref.Machine(), q.site)
	return n
}

// Release lets all packets pass. Even if that fails, the queue is closed, and the rule bypasses it.
func (q queueCatcher) Release() { _ = drainTrap.Do(q.ref) }

// Close removes the trap. Even if that fails, the kernel removes the table, which has lost its
// owner.
func (q queueCatcher) Close() { _ = q.ref.Close() }

// messageTrap is a trap and its filter, on the node's machine.
type messageTrap struct {
	*packets.Trap
	*packets.Filter
}

type trapRequest struct {
	Site    packets.Site
	Content []byte
	Nth     int
}

var (
	setTrap = remote.NewFunc("message.trap", func(ctx context.Context, r trapRequest) (ref remote.Ref[messageTrap], err error) {
		t := messageTrap{Trap: packets.NewTrap(r.Content, r.Nth)}
		if t.Filter, err = packets.Disturb(r.Site, t.Effect()); err != nil {
			return ref, err
		}
		return remote.Keep(ctx, t, t.Close), nil
	})
	awaitMessage = remote.NewMethod("message.await", func(t messageTrap, ctx context.Context, _ remote.None) (packets.Message, error) {
		return t.Await(ctx)
	})
	drainTrap = remote.NewAction("message.drain", messageTrap.Drain)
)
