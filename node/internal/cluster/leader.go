package cluster

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"rift/internal/base/sched"
	"rift/node/internal/command"
	"rift/node/internal/kv"
)

// A LeaderInfo identifies the leader, as far as this node knows.
type LeaderInfo struct {
	kv.Peer
	Raft string
	Here bool // it is this node
}

// Leader returns the leader, with empty fields for what is unknown.
func (n *Node) Leader() LeaderInfo {
	address, id := n.raft.LeaderWithID()
	info := LeaderInfo{kv.Peer{ID: string(id)}, string(address), string(id) == n.config.ID}
	if info.Here {
		info.HTTP = n.config.HTTPAddr
	} else {
		info.HTTP = n.Machine.State().Members[info.ID]
	}
	return info
}

// Leading reports whether this node leads, and has committed an entry of its own term.
func (n *Node) Leading() bool {
	return n.raft.State() == raft.Leader && n.gate.opened(n.raft.CurrentTerm())
}

// isLeader reports whether raft has started and is the leader. The answer is exact only on raft's
// main loop.
func (n *Node) isLeader() bool { return n.disk.Running() && n.raft.State() == raft.Leader }

// needsFollower reports whether the leader cannot commit alone.
func (n *Node) needsFollower() bool { return len(voters(n.configuration())) > 1 }

// configuration returns the newest configuration in this node's log.
func (n *Node) configuration() raft.Configuration {
	return n.raft.GetConfiguration().Configuration() // answered from a copy, never fails
}

// patience is how long an operation waits for a leader: long enough for an election.
func (n *Node) patience() time.Duration {
	return 2 * (n.config.HeartbeatTimeout + n.config.ElectionTimeout)
}

// retryPause is how long to wait before asking a leader again that did not know that it was one.
func (n *Node) retryPause() time.Duration { return n.config.HeartbeatTimeout / 20 }

// awaitRetry pauses after a peer could not be reached. It reports whether this node still leads in
// the given term, and the peer is still a member at that address.
func (n *Node) awaitRetry(to raft.Server, term uint64) bool {
	if !sched.Sleep(n.ctx, n.config.HeartbeatTimeout/5) {
		return false
	}
	s := findServer(n.configuration(), string(to.ID))
	return s != nil && s.Address == to.Address && n.raft.State() == raft.Leader && n.raft.CurrentTerm() == term
}

// watchLeader announces changes of the leader, and of this node's role.
func (n *Node) watchLeader(ctx context.Context) {
	observations := make(chan raft.Observation, 64)
	observer := raft.NewObserver(observations, false, func(o *raft.Observation) bool {
		switch o.Data.(type) {
		case raft.LeaderObservation, raft.RaftState:
			return true
		}
		return false
	})
	n.raft.RegisterObserver(observer)
	defer n.raft.DeregisterObserver(observer)
	for {
		select {
		case o := <-observations:
			if l, ok := o.Data.(raft.LeaderObservation); ok && l.LeaderID != "" {
				n.Metrics.leaderChanges.Inc()
				n.logger.Info("leader", "leader", l.LeaderID, "term", n.raft.CurrentTerm())
			}
			n.leadership.Announce(func() {})
		case <-ctx.Done():
			return
		}
	}
}

// watchOwnLeadership takes office each time this node is elected. It reads raft's announcements
// from NotifyCh, which keeps them in order and loses none; raft waits until each is read.
func (n *Node) watchOwnLeadership(ctx context.Context) {
	leave := func() {}
	for {
		select {
		case elected := <-n.notify:
			leave()
			leave = func() {}
			n.leads.Store(elected)
			if elected {
				leave = n.takeOffice(ctx)
			}
		case <-ctx.Done():
			leave()
			return
		}
	}
}

// takeOffice commits a first entry in the new term, which ensures that everything earlier leaders
// acknowledged has been applied here, and opens the term's gate for reads. The entry also names the
// cluster and registers this node's HTTP address. From then on it advances replicated time. The
// returned function stops it and waits.
func (n *Node) takeOffice(ctx context.Context) (leave func()) {
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			term := n.raft.CurrentTerm()
			_, err := n.proposer.propose(ctx,
				command.NameCluster(n.identity.cluster()), command.SetAddress(n.config.ID, n.config.HTTPAddr))
			if err == nil && n.raft.CurrentTerm() == term { // so it was logged in this term
				n.gate.open(term)
				n.leadership.Announce(func() {})
				n.correctOwnAddress(ctx)
				var keeping sync.WaitGroup
				keeping.Go(func() { n.keepTime(ctx) })
				keeping.Go(func() { n.keepHistoryShort(ctx) })
				keeping.Go(func() { n.tellSpace(ctx) })
				keeping.Wait()
				return
			}
			if !sched.Sleep(ctx, n.retryPause()) {
				return
			}
		}
	}()
	return func() { cancel(); <-done }
}

// correctOwnAddress updates this node's Raft address in the cluster, if it started with a new one.
func (n *Node) correctOwnAddress(ctx context.Context) {
	self := raft.ServerID(n.config.ID)
	s := findServer(n.configuration(), n.config.ID)
	if s == nil || s.Suffrage != raft.Voter || s.Address == n.transport.LocalAddr() {
		return
	}
	if err := settle(ctx, n.raft.AddVoter(self, n.transport.LocalAddr(), 0, enqueueTimeout)); err != nil {
		n.logger.Warn("could not announce the new raft address", "error", err)
	}
}

// settle waits for a future of the library, which may never answer, no longer than ctx allows.
func settle(ctx context.Context, f raft.Future) error {
	done := make(chan error, 1)
	go func() { done <- f.Error() }() // owned by the future: it ends when raft answers
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// transferTries is how often a leader that shuts down tries to hand its leadership over.
const transferTries = 3

// HandOver transfers leadership to another voter, if this node is the leader and there is one.
func (n *Node) HandOver() {
	if n.raft.State() != raft.Leader || len(voters(n.configuration())) < 2 {
		return
	}
	for try := 1; try <= transferTries; try++ {
		ctx, cancel := context.WithTimeout(n.ctx, 2*n.config.ElectionTimeout)
		err := n.Transfer(ctx, "")
		cancel()
		if err == nil || n.raft.State() != raft.Leader {
			n.logger.Info("transferred leadership")
			return
		}
		n.logger.Warn("could not transfer leadership", "try", try, "error", err)
	}
}

// DeclineLeadership transfers leadership away whenever this node gets it, until ctx ends.
func (n *Node) DeclineLeadership(ctx context.Context) {
	for sched.Sleep(ctx, n.config.HeartbeatTimeout/5) {
		n.HandOver()
	}
}

// Transfer hands the leadership over to the voter with the given id, or to the most current one if
// it is empty. It picks only voters that answered within the last heartbeat timeout: waiting for
// one that does not answer can leave the library refusing all writes (hashicorp/raft issue 696).
func (n *Node) Transfer(ctx context.Context, to string) error {
	if n.raft.State() != raft.Leader {
		return kv.Definite(kv.CodeNotLeader, "this node is not the leader")
	}
	all := voters(n.configuration())
	term := n.raft.CurrentTerm()
	var best *raft.Server
	var bestLog uint64
	for i, v := range all {
		last, _ := n.transport.contacts.with(v.ID)
		switch {
		case string(v.ID) == n.config.ID || last.term != term || time.Since(last.sent) > n.config.HeartbeatTimeout:
		case n.transport.failed.has(v.ID, term):
		case string(v.ID) == to:
			best = &all[i]
		case to == "" && (best == nil || last.lastLog > bestLog):
			best, bestLog = &all[i], last.lastLog
		}
	}
	switch {
	case to != "" && findServer(raft.Configuration{Servers: all}, to) == nil:
		return kv.Definite(kv.CodeMemberNotFound, "%q is not a voter", to)
	case to == n.config.ID:
		return nil
	case best == nil:
		return kv.Definite(kv.CodeNoQuorum, "the requested voter, or every other voter, is unreachable or still catching up")
	}
	n.logger.Info("transferring leadership", "to", best.ID)
	if err := settle(ctx, n.raft.LeadershipTransferToServer(best.ID, best.Address)); err != nil {
		n.transport.failed.add(best.ID, logEnd{term, n.raft.LastIndex()})
		return kv.Indefinite(kv.CodeTimeout, "transfer leadership to %s: %v", best.ID, err)
	}
	n.trace.transferred(best.ID)
	return nil
}

// String names the leader for messages.
func (l LeaderInfo) String() string { return fmt.Sprintf("%s (HTTP %s)", l.ID, l.HTTP) }

// findServer returns the server with the given id, or nil.
func findServer(c raft.Configuration, id string) *raft.Server {
	for i := range c.Servers {
		if string(c.Servers[i].ID) == id {
			return &c.Servers[i]
		}
	}
	return nil
}

// SeekLeader calls try until it succeeds. As long as the operation certainly has not happened for
// want of a leader, it tries again, for as long as an election may take.
func (n *Node) SeekLeader(ctx context.Context, try func() error) error {
	var patience context.Context
	for {
		changed := n.leadership.Changed()
		err := try()
		if err == nil || !kv.ErrorOf(err).Retryable() {
			return err
		}
		if patience == nil {
			var cancel context.CancelFunc
			patience, cancel = context.WithTimeout(ctx, n.patience())
			defer cancel()
		}
		select {
		case <-changed:
		case <-time.After(n.retryPause()):
		case <-patience.Done():
			if n.waiting() {
				return n.errWaiting()
			}
			return err
		}
	}
}

// AwaitLeader returns once a leader is known that serves clients.
func (n *Node) AwaitLeader(ctx context.Context) error {
	for changed := n.leadership.Changed(); n.Leader().HTTP == ""; changed = n.leadership.Changed() {
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// AskNode sends a request to the node at a Raft address. On failure, sent reports whether that node
// may have received it.
func (n *Node) AskNode(to string, question []byte, patience time.Duration) (answer []byte, sent bool, err error) {
	return n.transport.AskOnce(raft.ServerAddress(to), question, patience)
}

// answerNode answers what other nodes ask: for the read index if the question is empty.
func (n *Node) answerNode(question []byte) ([]byte, error) {
	if len(question) == 0 {
		return n.answerReadIndex()
	}
	return n.answer(question)
}
