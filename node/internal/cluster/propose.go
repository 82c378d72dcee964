package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/state"
)

const (
	maxBatchCommands = 1024
	maxBatchBytes    = 128 << 10 // a follower that lags is sent up to 512 entries at once
	// maxInFlight bounds the entries that are logged but not yet applied.
	maxInFlight = 4
	// maxQueued bounds the proposals that wait to be put into an entry.
	maxQueued = 8192
	// enqueueTimeout bounds how long raft's main loop may take to accept an entry.
	enqueueTimeout = 5 * time.Second
)

// A proposal is a list of commands to apply together, in one log entry.
type proposal struct {
	commands []command.Command
	ctx      context.Context
	// set by the first of the proposer that logs it and the caller that gives up
	taken    atomic.Bool
	finished atomic.Bool
	done     chan struct{}
	results  []state.Result // valid once done is closed, like err
	err      error
}

// finish answers the proposal, unless it has been answered.
func (p *proposal) finish(results []state.Result, err error) {
	if p.finished.CompareAndSwap(false, true) {
		p.results, p.err = results, err
		close(p.done)
	}
}

// A proposer packs the proposals of many clients into few log entries. One entry costs the leader
// one write to its disk and each follower one message, however many commands it carries.
type proposer struct {
	raft  *raft.Raft
	hooks *hooks
	queue chan *proposal

	stuck stuckTransfer
	// closed to refuse all further proposals; logged ones may still be committed
	stop     chan struct{}
	stopped  sync.WaitGroup
	inFlight chan struct{}
	observe  func(commands int) // a metric: the size of an entry
}

func newProposer(n *Node) *proposer {
	p := &proposer{
		raft: n.raft, hooks: &n.hooks, observe: n.Metrics.entrySize,
		stuck: stuckTransfer{limit: 20 * n.config.ElectionTimeout, fail: n.Fail},
		queue: make(chan *proposal, maxQueued), stop: make(chan struct{}), inFlight: make(chan struct{}, maxInFlight),
	}
	p.stopped.Add(1)
	go p.run()
	return p
}

// propose commits the commands atomically, and returns their results. An error is an *Error that
// says whether they may have been applied.
func (p *proposer) propose(ctx context.Context, commands ...command.Command) ([]state.Result, error) {
	one := &proposal{commands: commands, ctx: ctx, done: make(chan struct{})}
	select {
	case p.queue <- one:
	case <-p.stop:
		return nil, kv.Definite(kv.CodeShuttingDown, "the node is shutting down")
	default:
		return nil, kv.Definite(kv.CodeOverloaded, "%d writes are already queued; try again later", maxQueued)
	}
	select {
	case <-one.done:
		return one.results, one.err
	case <-ctx.Done():
		if one.taken.CompareAndSwap(false, true) {
			return nil, kv.Definite(kv.CodeTimeout, "the operation timed out in the queue")
		}
		return nil, proposalError(ctx.Err())
	case <-p.stop:
		if one.taken.CompareAndSwap(false, true) {
			return nil, kv.Definite(kv.CodeShuttingDown, "the node is shutting down")
		}
		return nil, kv.Indefinite(kv.CodeShuttingDown, "the node is shutting down; the operation may still be committed")
	}
}

// run logs entries until the proposer stops. After an entry that was not full, it waits for the
// outcome. Proposals gather meanwhile, and then share one sync and one message.
func (p *proposer) run() {
	defer p.stopped.Done()
	for {
		select {
		case p.inFlight <- struct{}{}:
		case <-p.stop:
			return
		}
		var batch []*proposal
		var full bool
		for len(batch) == 0 {
			select {
			case first := <-p.queue:
				batch, full = p.gather(first)
			case <-p.stop:
				return
			}
		}
		// A bug that shows entries before their outcome does not wait for it.
		if done := p.log(batch); !full && p.hooks.logged == nil {
			select {
			case <-done:
			case <-p.stop:
				return
			}
		}
	}
}

// gather batches first with the other waiting proposals, and drops those that were abandoned.
func (p *proposer) gather(first *proposal) (batch []*proposal, full bool) {
	commands, bytes := 0, 0
	for next := first; ; {
		if next.ctx.Err() == nil && next.taken.CompareAndSwap(false, true) {
			batch = append(batch, next)
			commands += len(next.commands)
			for i := range next.commands {
				bytes += next.commands[i].Size()
			}
		}
		if commands >= maxBatchCommands || bytes >= maxBatchBytes {
			return batch, true
		}
		select {
		case next = <-p.queue:
		default:
			return batch, false
		}
	}
}

// log hands a batch to raft as one entry. The channel is closed when each proposal has its answer.
func (p *proposer) log(batch []*proposal) <-chan struct{} {
	done := make(chan struct{})
	e := command.Entry{Term: p.raft.CurrentTerm()}
	for _, one := range batch {
		e.Commands = append(e.Commands, one.commands...)
	}
	if p.raft.State() != raft.Leader {
		<-p.inFlight
		p.answer(batch, nil, raft.ErrNotLeader)
		close(done)
		return done
	}
	p.observe(len(e.Commands))
	future := p.raft.Apply(command.EncodeEntry(e), enqueueTimeout)
	var settled func()
	if p.hooks.logged != nil {
		settled = p.hooks.logged(batch)
	}
	go func() { // owned by the future: it ends when raft answers
		err := future.Error()
		<-p.inFlight
		var results []state.Result
		if err == nil {
			switch answer := future.Response().(type) {
			case []state.Result:
				results = answer
			case error:
				err = answer
			}
		}
		if settled != nil {
			settled()
		}
		p.stuck.note(err)
		p.answer(batch, results, err)
		close(done)
	}()
	return done
}

// answer gives each proposal its share of the results, or the error.
func (p *proposer) answer(batch []*proposal, results []state.Result, err error) {
	for _, one := range batch {
		if err != nil {
			one.finish(nil, proposalError(err))
			continue
		}
		one.finish(results[:len(one.commands)], nil)
		results = results[len(one.commands):]
	}
}

// A stuckTransfer finds out when the library refuses all writes for the sake of a hand-over that
// never ends (hashicorp/raft issue 696). Nothing but a restart helps then.
type stuckTransfer struct {
	limit time.Duration
	fail  func(error)

	mu    sync.Mutex
	since time.Time // of the first refusal in an unbroken row
}

// note records the outcome of a proposal.
func (s *stuckTransfer) note(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case !errors.Is(err, raft.ErrLeadershipTransferInProgress):
		s.since = time.Time{}
	case s.since.IsZero():
		s.since = time.Now()
	case time.Since(s.since) > s.limit:
		s.fail(fmt.Errorf("raft has refused all writes for %s because a leadership transfer is stuck", s.limit))
	}
}

// proposalError says what became of a proposal that raft answered with err. Only those errors of
// the library are definite that it returns before it logs anything.
func proposalError(err error) *kv.Error {
	switch {
	case errors.Is(err, raft.ErrNotLeader):
		return kv.Definite(kv.CodeNotLeader, "this node is not, or no longer, the leader")
	case errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return kv.Definite(kv.CodeNoLeader, "a leadership transfer is in progress")
	case errors.Is(err, raft.ErrEnqueueTimeout):
		return kv.Definite(kv.CodeTimeout, "the leader was too busy to accept the operation")
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return kv.Indefinite(kv.CodeTimeout, "the operation was logged but not committed in time; it may still be committed")
	case errors.Is(err, raft.ErrLeadershipLost):
		return kv.Indefinite(kv.CodeLeadershipLost, "leadership was lost before the operation was committed; it may still be committed")
	case errors.Is(err, raft.ErrRaftShutdown):
		return kv.Indefinite(kv.CodeShuttingDown, "the node shut down before the operation was committed; it may still be committed")
	default:
		return kv.Indefinite(kv.CodeStorage, "%v", err)
	}
}

// Commit commits the caller's commands on this node, which must be the leader. Each result has its
// own refusal.
func (n *Node) Commit(ctx context.Context, commands ...command.Command) ([]state.Result, error) {
	commands, err := n.withOwners(ctx, commands)
	if err != nil {
		return nil, err
	}
	if err := n.requireFormat(ctx, commands); err != nil {
		return nil, err
	}
	n.meter(commands...)
	if n.hooks.decide != nil {
		if failed := n.hooks.decide(n.Machine.State(), commands); failed != nil {
			return failed, nil
		}
	}
	a := command.AttemptOf(ctx)
	switch {
	case a == nil:
		return n.commitOnBehalf(ctx, commands)
	case n.hooks.remembered != nil:
		return n.hooks.remembered(ctx, a, commands)
	}
	return n.commitOnBehalf(ctx, []command.Command{a.Once(commands[0])})
}

// commitOnBehalf commits commands with the caller's permissions.
func (n *Node) commitOnBehalf(ctx context.Context, commands []command.Command) ([]state.Result, error) {
	authored, err := n.authored(ctx, commands)
	if err != nil {
		return nil, err
	}
	if err := n.Machine.State().CheckRanges(commands); err != nil {
		return nil, err
	}
	results, err := n.proposer.propose(ctx, authored...)
	if err != nil {
		return nil, err
	}
	return state.EachResult(results)
}
