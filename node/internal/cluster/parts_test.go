package cluster

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/nodetest"
	"rift/node/internal/state"
	"rift/node/internal/storage"
)

// Only what certainly did not happen may be called so.
func TestTheFateOfProposals(t *testing.T) {
	for _, test := range []struct {
		err      error
		code     kv.Code
		definite bool
	}{
		{raft.ErrNotLeader, kv.CodeNotLeader, true},
		{state.ErrStaleTerm, kv.CodeNotLeader, true},
		{raft.ErrLeadershipTransferInProgress, kv.CodeNoLeader, true},
		{raft.ErrEnqueueTimeout, kv.CodeTimeout, true},
		{raft.ErrLeadershipLost, kv.CodeLeadershipLost, false},
		{raft.ErrRaftShutdown, kv.CodeShuttingDown, false},
		{raft.ErrAbortedByRestore, kv.CodeStorage, false},
		{storage.ErrStalled, kv.CodeStorage, false},
		{context.DeadlineExceeded, kv.CodeTimeout, false},
	} {
		if e := proposalError(test.err); e.Code != test.code || e.Definite != test.definite {
			t.Errorf("%v: %+v", test.err, e)
		}
	}
	if e := kv.ErrorOf(errors.New("?")); e.Definite {
		t.Error("an unknown error is called definite")
	}
}

// A proposal that nobody waits for any more is dropped if it has not been logged, and then that is
// what the client is told.
func TestAProposalThatWasNotLoggedDidNotHappen(t *testing.T) {
	// nobody takes proposals
	p := &proposer{queue: make(chan *proposal, 10), stop: make(chan struct{})}
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_, err := p.propose(ctx, command.Command{Op: command.OpPut})
	if e := kv.ErrorOf(err); e.Code != kv.CodeTimeout || !e.Definite {
		t.Errorf("%+v", e)
	}
	for len(p.queue) > 0 {
		if batch, _ := p.gather(<-p.queue); len(batch) != 0 {
			t.Error("it was logged all the same")
		}
	}
	waiting := &proposal{ctx: context.Background(), done: make(chan struct{})}
	if batch, _ := p.gather(waiting); len(batch) != 1 || !waiting.taken.Load() {
		t.Errorf("gathered %v", batch)
	}
}

func TestAHandOverThatNeverEndsStopsTheNode(t *testing.T) {
	var reason error
	s := stuckTransfer{limit: 0, fail: func(err error) { reason = err }}
	s.note(raft.ErrLeadershipTransferInProgress)
	s.note(nil)
	s.note(raft.ErrLeadershipTransferInProgress)
	if reason != nil {
		t.Fatalf("an interrupted row of refusals: %v", reason)
	}
	nodetest.Await(t, "the node gives up", func() bool { s.note(raft.ErrLeadershipTransferInProgress); return reason != nil })
}

func TestHistoryIsKeptByNumberAndByAge(t *testing.T) {
	byNumber := retention{revisions: 10}
	now := time.Now()
	for _, test := range []struct{ revision, due uint64 }{{0, 0}, {10, 0}, {11, 1}, {100, 90}} {
		if due := byNumber.due(now, test.revision); due != test.due {
			t.Errorf("at revision %d, what is due is %d, want %d", test.revision, due, test.due)
		}
	}
	byAge := retention{age: time.Minute}
	for second := range uint64(300) { // a revision each second
		due := byAge.due(now.Add(time.Duration(second)*time.Second), second)
		if oldest := int(second) - int(due); due > 0 && (oldest <= 60 || oldest > 60+60/marksKept+2) || due == 0 && second > 70 && second%4 == 0 && len(byAge.marks) == 0 {
			t.Fatalf("after %d s, revisions up to %d are due", second, due)
		}
	}
	if n := len(byAge.marks); n > marksKept+2 || n < marksKept-1 {
		t.Errorf("%d marks", n)
	}
}

// TestTimeIsNeverCountedTwice holds that laps add up to no more than what passed, and that one
// counts for little.
func TestTimeIsNeverCountedTwice(t *testing.T) {
	start := time.Now()
	lap := lapTimer()
	var sum time.Duration
	for sum < 20*time.Millisecond {
		passed := lap()
		if passed < 0 || passed > state.MaxElapse {
			t.Fatalf("a lap of %s", passed)
		}
		sum += passed
	}
	if all := time.Since(start); sum > all {
		t.Errorf("laps of %s in %s", sum, all)
	}
}

func TestTheDisksAlarmDoesNotFlutter(t *testing.T) {
	var d diskWatch
	for _, step := range []struct {
		free           uint64
		short, changed bool
	}{{1000, false, false}, {999, true, true}, {1001, true, false}, {1249, true, false}, {1250, false, true}, {1000, false, false}} {
		changed := d.note(step.free, 1000)
		if free, short := d.last(); free != step.free || short != step.short || changed != step.changed {
			t.Errorf("%+v: %d, %t, %t", step, free, short, changed)
		}
	}
	if free, err := storage.FreeSpace(t.TempDir()); free == 0 && !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("%d, %v", free, err)
	}
}
