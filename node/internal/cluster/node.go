// Package cluster runs a node as a member of a Raft cluster. From the inside out:
//
//	transport  Raft's messages, and when each peer last responded
//	stream     Raft's connections, whose handshake compares cluster IDs and proves membership
//	proposer   batches the writes of many clients into few log entries
//	View       linearizable reads on any node (batched ReadIndex)
//	Join       membership changes: validated, caught up, and only with a live quorum
package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"rift/node/internal/config"
	"rift/node/internal/load"
	"rift/node/internal/peers"
	"rift/node/internal/raftlog"
	"rift/node/internal/signal"
	"rift/node/internal/state"
	"rift/node/internal/storage"
	"rift/node/internal/watch"
	"rift/node/wire"
)

// A Node is a member of a cluster.
type Node struct {
	config    *config.Config
	host      config.Host
	logger    *slog.Logger
	load      *load.Load
	storage   *storage.Storage
	store     *state.Store
	identity  *identity
	stream    *stream
	transport *transport
	Machine   *state.Machine
	trace     roleTracer
	hub       *watch.Hub
	logs      raft.LogStore
	rawLogs   raft.LogStore // like logs, but a read never waits for the state machine
	raft      *raft.Raft
	proposer  *proposer
	peers     *peers.Peers
	Metrics   *metrics
	hooks     hooks
	disk      *storage.FailStop
	disks     diskWatch
	answer    func(question []byte) ([]byte, error) // answers what clients of other nodes want

	gate       gate
	quorum     quorum
	leadership signal.Broadcast // changes when the leader or this node's role does
	confirmed  *signal.Coalescer[uint64]
	asked      *signal.Coalescer[uint64]
	usage      shardUsage
	fresh      freshness
	caughtUp   atomic.Bool   // the node has applied all that was committed when it started
	storedAuth atomic.Bool   // the stable store says that authentication is on
	founding   atomic.Bool   // a call of Init is in progress
	stale      chan struct{} // signals that a read was served from possibly stale data
	membership chan struct{} // a semaphore, held during a membership change
	replaying  chan struct{} // a semaphore, held while a backup applies the log
	started    time.Time     // when Run was called

	ctx     context.Context // ends when the node stops
	cancel  context.CancelFunc
	running sync.WaitGroup
	leads   atomic.Bool // follows raft's announcements
	failure chan error  // the first fatal error
	notify  chan bool   // raft's announcements that this node became or ceased to be the leader
}

// New opens a node's storage, and sets up Raft on a listener. The configuration has the addresses
// to advertise.
func New(config *config.Config, host config.Host, listener net.Listener, load *load.Load, logger *slog.Logger) (*Node, error) {
	n := &Node{
		config: config, host: host, load: load, logger: logger, Metrics: newMetrics(),
		membership: make(chan struct{}, 1), stale: make(chan struct{}, 1), failure: make(chan error, 1), notify: make(chan bool, 16),
		replaying: make(chan struct{}, 1),
	}
	n.ctx, n.cancel = context.WithCancel(context.Background())
	n.disk = storage.NewFailStop(n.Fail)
	n.Machine = state.NewMachine()
	n.hub = watch.NewHub(n.Machine)
	n.plantBugs()
	n.storage = storage.InMemory()
	if !config.InMemory {
		if err := storage.Guarded(func() (err error) { n.storage, err = n.openChecked(host); return err }); err != nil {
			n.cancel()
			return nil, err
		}
	}
	if err := n.open(host, listener); err != nil {
		n.cancel()
		return nil, errors.Join(err, n.store.Close(), n.storage.Close())
	}
	return n, nil
}

// open puts the node together on its storage.
func (n *Node) open(host config.Host, listener net.Listener) (err error) {
	o := state.StoreOptions{Dir: n.storage.Values, LSM: n.config.Storage == config.StorageLSM, SpillBytes: n.config.SpillBytes}
	n.store, err = state.OpenStore(o, func(err error) { n.disk.End("store values on disk", err) })
	if err != nil {
		return err
	}
	n.Machine.KeepIn(n.store)
	err = storage.Guarded(func() error { return n.assemble(host, listener) })
	if err != nil {
		select {
		case reason := <-n.failure: // Raft does not report it
			return reason
		default:
		}
	}
	return err
}

// openChecked opens the data directory, whose content has checksums, and reads its log once.
func (n *Node) openChecked(host config.Host) (*storage.Storage, error) {
	opened, err := host.OpenStorage(storage.Options{
		Dir: n.config.DataDir, LogStore: n.config.LogStore,
		KeyFile: n.config.KeyFile, Unsynced: n.hooks.unsynced, Logger: n.logger,
	})
	if err != nil {
		return nil, err
	}
	if n.hooks.storage != nil {
		opened = n.hooks.storage(opened)
	}
	s, err := opened.Checked(n.logger)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s is damaged: %w", n.config.DataDir, err), opened.Close())
	}
	return s, nil
}

// minStall is the min time after which a log write counts as stalled.
const minStall = 2 * time.Second

// assemble builds the node up to the running raft library.
func (n *Node) assemble(host config.Host, listener net.Listener) (err error) {
	existing, err := raft.HasExistingState(n.storage.Logs, withoutFirstTerm{n.storage.Stable}, n.storage.Snapshots)
	if err != nil {
		return fmt.Errorf("read the data directory: %w", err)
	}
	if n.identity, err = loadIdentity(n.config.ID, n.config.ClusterID, n.storage.Stable); err != nil {
		return err
	}
	if err := n.loadAuth(); err != nil {
		return err
	}
	if n.config.Trace {
		n.Machine.Trace = &state.Tracer{Logger: n.logger}
	}
	n.trace = roleTracer{n.Machine.Trace}
	n.trace.started(existing)
	n.Machine.OnCluster = func(id string) {
		if err := n.identity.learn(id); err != nil {
			n.Fail(err)
		}
	}
	stable := n.disk.Stable(storage.NewVoteStore(n.storage.Stable, n.trace.term, n.trace.vote))
	if n.hooks.stable != nil {
		stable = n.hooks.stable(stable)
	}
	last, err := n.storage.Logs.LastIndex()
	if err != nil {
		return fmt.Errorf("read the data directory: %w", err)
	}
	logs := storage.NewLogStore(n.disk.Logs(timedLogs{n.storage.Logs, n.Metrics.logWrites}), max(4*n.config.HeartbeatTimeout, minStall), n.isLeader)
	logs.WriteInBackground(n.needsFollower)
	n.logs, n.rawLogs = logs, logs
	if n.storage.Header == nil { // it cannot be skimmed
		n.logs = throttleReplay(n.Machine, logs, last, n.disk.Running)
	}
	logger := raftlog.Logger{Logger: n.logger.With("part", "raft")}
	n.stream = newStream(host, listener, n.identity, 4*n.config.HeartbeatTimeout, n.logger)
	n.stream.token = n.config.JoinToken
	if existing || n.vouched() {
		n.stream.admit()
	}
	n.transport = newTransport(wire.New(n.stream, max(2*n.config.HeartbeatTimeout, 250*time.Millisecond), n.logger))
	n.transport.log = logs
	defer func() {
		if err != nil {
			n.transport.Close()
		}
	}()
	configuration := raftConfig(n.config, logger, n.notify)
	if !existing {
		stable = withoutFirstTerm{stable}
		n.logger.Info(n.errWaiting().Message)
	}
	snapshots := replacingSnapshots{n.disk.Snapshots(timedSnapshots{n.storage.Snapshots, n.Metrics.snapshots}), logs}
	skimmed := &skimmedLog{n.logs, n.storage.Header, last}
	machine := completingMachine{n.Machine, skimmed, n.Fail}
	n.raft, err = raft.NewRaft(configuration, machine, skimmed, stable, snapshots, completingTransport{n.transport, skimmed})
	if err != nil {
		return fmt.Errorf("start raft on the data directory: %w", err)
	}
	n.transport.SkipSnapshots(n.raft.AppliedIndex, func(index, term uint64) bool {
		var entry raft.Log
		return logs.GetLog(index, &entry) == nil && entry.Term == term
	})
	n.trace.follow(n.raft, n.disk.Failed)
	n.disk.Start()
	return nil
}

// Run makes the node take part in its cluster until Stop. Requests that other nodes forward go to
// answer.
func (n *Node) Run(answer func(question []byte) ([]byte, error)) {
	n.answer, n.started = answer, time.Now()
	n.proposer = newProposer(n)
	n.peers = peers.NewPeers(n.config.ID, n.host, n.config.HeartbeatTimeout)
	n.quorum = quorum{self: raft.ServerID(n.config.ID), contacts: &n.transport.contacts, probe: n.probeAll}
	n.confirmed = signal.NewCoalescer(n.confirmLeadership)
	n.asked = signal.NewCoalescer(n.askReadIndex)
	n.transport.Answer(n.answerNode)
	standingOf, retry := n.standingOf, n.awaitRetry
	n.stream.standingOf.Store(&standingOf)
	n.transport.retry.Store(&retry)
	n.stream.start(n.checkClaim)
	tasks := []func(context.Context){
		n.confirmed.Run, n.asked.Run, n.watchLeader, n.watchOwnLeadership,
		n.register, n.catchUp, n.watchRemoval, n.ageTokens, n.keepFresh, n.hub.Run, n.watchDisk, n.keepGuard,
	}
	if n.hooks.background != nil {
		tasks = append(tasks, n.hooks.background)
	}
	for _, f := range tasks {
		n.running.Go(func() { f(n.ctx) })
	}
}

// Context returns a context that ends when the node stops.
func (n *Node) Context() context.Context { return n.ctx }

// Fail reports that the node cannot continue.
func (n *Node) Fail(err error) {
	select {
	case n.failure <- err:
	default: // the first reason is the one that counts
	}
}

// Failed returns a channel that receives an error if the node cannot continue.
func (n *Node) Failed() <-chan error { return n.failure }

// DiskFailed reports whether the node's disk has failed.
func (n *Node) DiskFailed() bool { return n.disk.Failed() }

// EndWatches ends all watches, which would otherwise block a shutdown.
func (n *Node) EndWatches() { n.hub.Close() }

// stopTimeout bounds how long Stop waits for the library, which can hang (hashicorp/raft issue
// 696).
const stopTimeout = 5 * time.Second

// Stop ends everything at once, as far as a process can do that to itself. The given function ends
// the requests of clients.
func (n *Node) Stop(endRequests func() error) error {
	n.hub.Close()
	n.cancel()
	close(n.proposer.stop)
	errs := []error{endRequests(), n.transport.Close()}
	n.disk.Silence()
	stopped := make(chan error, 1)
	go func() { stopped <- n.raft.Shutdown().Error() }()
	select {
	case err := <-stopped:
		errs = append(errs, err)
	case <-time.After(stopTimeout):
		return errors.Join(append(errs, fmt.Errorf("raft did not stop within %s", stopTimeout))...)
	}
	_ = n.transport.log.AwaitDurable(math.MaxUint64) // nothing was acknowledged that depends on it
	n.running.Wait()
	n.proposer.stopped.Wait()
	n.transport.probes.sending.Wait()
	n.peers.Close()
	return errors.Join(append(errs, n.store.Close(), n.storage.Close())...)
}

// raftConfig returns the library's view of the configuration.
func raftConfig(c *config.Config, logger hclog.Logger, notify chan<- bool) *raft.Config {
	r := raft.DefaultConfig()
	r.LocalID = raft.ServerID(c.ID)
	r.HeartbeatTimeout = c.HeartbeatTimeout
	r.ElectionTimeout = c.ElectionTimeout
	r.LeaderLeaseTimeout = c.LeaseTimeout
	r.CommitTimeout = cmp.Or(c.CommitTimeout, max(c.HeartbeatTimeout/50, time.Millisecond))
	r.MaxAppendEntries = maxRaftBatch
	r.SnapshotThreshold = c.SnapshotThreshold
	r.SnapshotInterval = c.SnapshotInterval
	r.TrailingLogs = c.TrailingLogs
	r.ShutdownOnRemove = false
	r.NoLegacyTelemetry = true
	r.Logger = logger
	r.NotifyCh = notify
	return r
}

// Dial connects to another node.
func (n *Node) Dial(ctx context.Context, address string) (net.Conn, error) {
	return n.host.Dial(ctx, address)
}
