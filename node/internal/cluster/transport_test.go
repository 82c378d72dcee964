package cluster

import (
	"context"
	"testing"

	"github.com/hashicorp/raft"

	"rift/node/internal/nodetest"
	"rift/node/internal/storage"
	"rift/node/wire"
)

// An answer to a message that left before the round began proves nothing about the leader now, nor
// does one in another term, nor one of a server without a vote.
func TestOnlyFreshAnswersOfVotersInTheTermCount(t *testing.T) {
	c := contacts{last: map[raft.ServerID]contact{}}
	voters := []raft.Server{{ID: "me"}, {ID: "a"}, {ID: "b"}}
	began := c.order()
	for _, old := range []struct {
		id raft.ServerID
		contact
	}{
		{"a", contact{order: began, term: 2}},
		{"b", contact{order: began + 5, term: 1}},
		{"nonvoter", contact{order: began + 5, term: 2}},
	} {
		c.note(old.id, old.contact)
		if ids, _ := c.live("me", voters, 2, began); len(ids) != 1 {
			t.Errorf("after %+v, live are %v", old, ids)
		}
	}
	done := make(chan error, 1)
	go func() { done <- c.awaitLive(context.Background(), "me", voters, 2, began, 2) }()
	c.note("a", contact{order: c.order(), term: 2})
	if err := <-done; err != nil {
		t.Error(err)
	}
	c.note("a", contact{order: began - 1, term: 2}) // an answer that was overtaken
	if ids, _ := c.live("me", voters, 2, began); len(ids) != 2 {
		t.Errorf("live are %v", ids)
	}
}

// TestLongMessagesAreSentInParts has raft go on behind what was sent: it looks at the entries that
// are left in its message.
func TestLongMessagesAreSentInParts(t *testing.T) {
	tr := newTransport(nodetest.Wire(t))
	var long []*raft.Log
	for i := range 5 {
		long = append(long, &raft.Log{Index: uint64(i + 1), Data: make([]byte, messageBytes/2)})
	}
	message := &raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{Addr: []byte("x")}, Term: 7, Entries: long}
	sent := make(chan error, 1)
	go func() { sent <- tr.AppendEntries("n1", tr.LocalAddr(), message, new(raft.AppendEntriesResponse)) }()
	rpc := <-tr.Consumer()
	rpc.Respond(&raft.AppendEntriesResponse{Term: 7, Success: true}, nil)
	if err := <-sent; err != nil {
		t.Fatal(err)
	}
	if got := len(rpc.Command.(*raft.AppendEntriesRequest).Entries); got != 2 || len(message.Entries) != got {
		t.Errorf("%d entries were sent, and raft takes %d for sent; 2 wanted", got, len(message.Entries))
	}
}

// Heartbeats must take raft's main loop: on the library's fast path they change the term under the
// leader's feet (hashicorp/raft issue 695).
func TestHeartbeatsTakeTheMainLoop(t *testing.T) {
	s := testStream(t, "n1", "")
	s.admit()
	tr := newTransport(wire.New(s, nodetest.Patience, nodetest.Logger(t)))
	defer tr.Close()
	tr.SetHeartbeatHandler(func(raft.RPC) { t.Error("a heartbeat took the fast path") })
	sent := make(chan error, 1)
	heartbeat := &raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{Addr: []byte("x")}, Term: 7}
	var answer raft.AppendEntriesResponse
	go func() { sent <- tr.AppendEntries("n1", tr.LocalAddr(), heartbeat, &answer) }()
	rpc := <-tr.Consumer()
	rpc.Respond(&raft.AppendEntriesResponse{Term: 7, LastLog: 9}, nil)
	if err := <-sent; err != nil || answer.LastLog != 9 {
		t.Errorf("%+v, %v", answer, err)
	}
	if last, _ := tr.contacts.with("n1"); last.term != 7 || last.lastLog != 9 {
		t.Errorf("the contact is %+v", last)
	}
}

// The library must not see the errors of a peer that restarts: it pauses longer after each.
func TestEntriesAreSentAgainUntilThePeerIsBack(t *testing.T) {
	tr := newTransport(nodetest.Wire(t))
	retry := func(raft.Server, uint64) bool { return true }
	tr.retry.Store(&retry)
	go func() {
		for _, err := range []error{raft.ErrRaftShutdown, raft.ErrRaftShutdown, nil} {
			rpc := <-tr.Consumer()
			rpc.Respond(&raft.AppendEntriesResponse{Term: 7, Success: true}, err)
		}
	}()
	message := &raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{Addr: []byte("x")}, Term: 7}
	if tr.AppendEntries("n1", tr.LocalAddr(), message, new(raft.AppendEntriesResponse)) == nil {
		t.Fatal("a heartbeat was sent again")
	}
	message.PrevLogEntry = 3
	if err := tr.AppendEntries("n1", tr.LocalAddr(), message, new(raft.AppendEntriesResponse)); err != nil {
		t.Error(err)
	}
}

// A slowLog has stored entries up to durable.
type slowLog struct {
	durable uint64
	stalled bool
}

func (l slowLog) Stalled() bool { return l.stalled }

func (l slowLog) AwaitDurable(index uint64) error {
	if index > l.durable {
		return storage.ErrStalled
	}
	return nil
}

func TestAcknowledgementsCountOnlyForDurableEntries(t *testing.T) {
	tr := newTransport(nodetest.Wire(t))
	go func() {
		for range 2 {
			rpc := <-tr.Consumer()
			rpc.Respond(&raft.AppendEntriesResponse{Term: 7, Success: true}, nil)
		}
	}()
	for log, want := range map[slowLog]error{
		{durable: 2}: nil, {durable: 1}: storage.ErrStalled, {durable: 2, stalled: true}: storage.ErrStalled,
	} {
		tr.log = log
		message := &raft.AppendEntriesRequest{Term: 7, Entries: []*raft.Log{{Index: 1}, {Index: 2}}}
		if err := tr.AppendEntries("n1", tr.LocalAddr(), message, new(raft.AppendEntriesResponse)); err != want {
			t.Errorf("%+v: got %v, want %v", log, err, want)
		}
	}
}
