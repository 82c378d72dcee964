package cluster

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"rift/node/internal/signal"
	"rift/node/internal/storage"
	"rift/node/wire"
)

// A transport carries raft's messages, and remembers when each peer last acknowledged a
// message of this leader. That is what reads, leases and membership changes rest on.
type transport struct {
	*wire.Transport
	contacts contacts
	probes   probes
	failed   failedTransfers
	log      ownLog // nil if entries are durable before they are sent
	// waits, and reports whether a message of the given term is to be sent again; nil: never
	retry atomic.Pointer[func(to raft.Server, term uint64) bool]
}

// An ownLog is the log of a leader that sends entries while it writes them.
type ownLog interface {
	AwaitDurable(index uint64) error
	Stalled() bool
}

func newTransport(w *wire.Transport) *transport {
	return &transport{
		Transport: w,
		contacts:  contacts{last: map[raft.ServerID]contact{}},
		probes:    probes{peers: map[raft.ServerID]*probed{}},
	}
}

// SetHeartbeatHandler does nothing: heartbeats take raft's main loop like all other messages. The
// library's fast path for heartbeats changes term and state on another goroutine, which lets a
// deposed leader log a client's command under its successor's term (hashicorp/raft issue 695). The
// price is that a heartbeat waits while a follower writes to its disk.
func (t *transport) SetHeartbeatHandler(func(raft.RPC)) {}

// messageBytes is about how much of the log one message carries at most. A follower answers nothing
// else while it writes that to its disk, so that a long message would pass for a lost follower.
const messageBytes = 1 << 20

// AppendEntries sends one message to a peer and notes when it was sent, if the peer is still in our
// term. Whether it could append the entries makes no difference: it follows no newer leader.
//
// Of entries that are longer than messageBytes it sends the first, and leaves only those in args,
// by which raft goes on.
//
// While the peer is down, it repeats a message that replicates the log. The library would pause
// twice as long after each error, and leave a restarted peer without entries for up to ten seconds.
func (t *transport) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	// a heartbeat is sent to several peers at once, and stays as it is
	if first := atMost(args.Entries, messageBytes); len(first) < len(args.Entries) {
		args.Entries = first
	}
	for {
		if t.log != nil && t.log.Stalled() {
			return storage.ErrStalled // without heartbeats, the peers elect a leader whose disk works
		}
		err := t.appendOnce(id, target, args, resp)
		if err == nil && t.log != nil && len(args.Entries) > 0 {
			// Raft may commit on this answer, and counts on our own copy too.
			if err := t.log.AwaitDurable(args.Entries[len(args.Entries)-1].Index); err != nil {
				return err
			}
		}
		if err == nil && resp.Success {
			t.failed.replicated(id, args.PrevLogEntry+uint64(len(args.Entries)))
		}
		if err == nil || args.PrevLogEntry == 0 || timedOut(err) {
			return err
		}
		if retry := t.retry.Load(); retry == nil || !(*retry)(raft.Server{ID: id, Address: target}, args.Term) {
			return err
		}
	}
}

// timedOut reports whether err is a timeout. The peer may be overloaded then, and needs a pause.
func timedOut(err error) bool {
	var e net.Error
	return errors.As(err, &e) && e.Timeout()
}

func (t *transport) appendOnce(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	order, sent := t.contacts.order(), time.Now()
	err := t.Transport.AppendEntries(id, target, args, resp)
	if err == nil && resp.Term == args.Term {
		t.contacts.note(id, contact{order: order, sent: sent, term: args.Term, lastLog: resp.LastLog})
	}
	return err
}

// atMost returns the first entries whose data fits in the given bytes, and the one that
// goes beyond.
func atMost(entries []*raft.Log, bytes int) []*raft.Log {
	for i, l := range entries {
		if bytes -= len(l.Data); bytes <= 0 {
			return entries[:i+1]
		}
	}
	return entries
}

// A contact is the latest message of ours that a peer acknowledged.
type contact struct {
	order   uint64    // the message's place among all that contacts.order has counted
	sent    time.Time // when we sent it; carries both the wall and the monotonic clock
	term    uint64    // the term that we sent it in, and the peer was in
	lastLog uint64    // the peer's last log index when it answered
}

// contacts are the latest contacts with all peers. What was sent before what is a matter of
// counting, not of clocks: those may stand still.
type contacts struct {
	signal.Broadcast
	last  map[raft.ServerID]contact // guarded by the broadcast's mutex
	count atomic.Uint64
}

// order returns a number that is higher than all it has returned before.
func (c *contacts) order() uint64 { return c.count.Add(1) }

func (c *contacts) note(id raft.ServerID, n contact) {
	c.Announce(func() {
		// answers may overtake each other
		if old := c.last[id]; n.term > old.term || n.term == old.term && n.order > old.order {
			c.last[id] = n
		}
	})
}

// with returns the latest contact with a peer, and a channel that is closed at the next note of
// any.
func (c *contacts) with(id raft.ServerID) (last contact, changed <-chan struct{}) {
	changed = c.Look(func() { last = c.last[id] })
	return last, changed
}

// live returns those voters that acknowledged a message which we sent in the given term after the
// order since, ourselves included, and a channel that is closed when this may have changed.
func (c *contacts) live(self raft.ServerID, voters []raft.Server, term, since uint64) (ids []raft.ServerID, changed <-chan struct{}) {
	changed = c.Look(func() {
		for _, v := range voters {
			last := c.last[v.ID]
			if v.ID == self || last.term == term && last.order > since {
				ids = append(ids, v.ID)
			}
		}
	})
	return ids, changed
}

// awaitLive returns once at least want of the voters have acknowledged a message sent after the
// order since.
func (c *contacts) awaitLive(ctx context.Context, self raft.ServerID, voters []raft.Server, term, since uint64, want int) error {
	for {
		ids, changed := c.live(self, voters, term, since)
		if len(ids) >= want {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
