package cluster

import (
	"context"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"rift/node/internal/command"
	"rift/node/internal/shard"
	"rift/node/internal/state"
	"rift/node/internal/storage"
)

// bugs are the planted bugs of this package, by their names. Each sets one or more of the node's
// hooks, before it starts.
var bugs = map[string]func(*Node){
	"cas-race":             casRace,
	"clock-ttl":            clockTTL,
	"denied-write":         deniedWrite,
	"dirty-abort":          dirtyAbort,
	"dirty-read":           dirtyRead,
	"double-retry":         doubleRetry,
	"early-expiry":         earlyExpiry,
	"forget-vote":          forgetVote,
	"fractured-read":       fracturedRead,
	"fsync-eio-continue":   fsyncEIOContinue,
	"fuzzy-backup":         fuzzyBackup,
	"hung-read":            hungRead,
	"ignore-enospc":        ignoreENOSPC,
	"join-without-catchup": joinWithoutCatchup,
	"late-revoke":          lateRevoke,
	"lease-leak":           leaseLeak,
	"lost-ack":             lostAck,
	"lost-renewal":         lostRenewal,
	"lost-update":          lostUpdate,
	"merge-resurrect":      mergeResurrect,
	"missed-write":         missedWrite,
	"move-early-copy":      moveEarlyCopy,
	"no-fsync":             noFsync,
	"no-restart":           noRestart,
	"phantom":              phantom,
	"snapshot-drop":        snapshotDrop,
	"split-boundary":       splitBoundary,
	"split-clock-lease":    splitClockLease,
	"stale-map":            staleMap,
	"stale-read":           staleRead,
	"stale-revision-read":  staleRevisionRead,
	"sticky-lease":         stickyLease,
	"torn-snapshot":        tornSnapshot,
	"torn-value":           tornValue,
	"unbounded-stale":      unboundedStale,
	"watch-gap":            watchGap,
	"watch-hides-delete":   watchHidesDelete,
	"watch-replay":         watchReplay,
	"write-skew":           writeSkew,
	"zombie-leader":        zombieLeader,
}

// hooks are the places where bugs enter. In a healthy node all are nil.
type hooks struct {
	// vouched reports whether a node that joins is believed to have the whole log, unseen.
	vouched func() bool
	// trust reports whether a linearizable read may be served from the local state, unconfirmed.
	trust func() bool
	// unbounded reports whether a read with a bound on its age may be served from the local state,
	// whatever its age.
	unbounded func() bool
	// resumeAt may change the revision at which a watch begins.
	resumeAt func(revision uint64) uint64
	// early reports whether a read at a revision that this node has not seen yet may be served from
	// what it has.
	early func() bool
	// peek may know better than the state machine what a key holds; nil if it does not.
	peek func(key string) *state.Answer
	// logged is called with proposals that Raft has accepted. The function that it returns is
	// called once their outcome is known.
	logged func([]*proposal) (settled func())
	// decide may replace commands that depend on the state by such that do not; or answer them, if
	// a condition fails.
	decide func(*state.State, []command.Command) (failed []state.Result)
	// remembered takes the place of carrying out the write of a session once.
	remembered func(context.Context, *command.Attempt, []command.Command) ([]state.Result, error)
	// readTransaction takes the place of working a transaction out in one consistent read, and
	// writeTransaction of Node.commitTransaction.
	readTransaction  func(context.Context, *command.Transaction) (*state.Outcome, uint64, error)
	writeTransaction func(context.Context, *command.Transaction) (state.Result, error)
	// rules may substitute the state whose permissions are checked.
	rules func(*state.State) *state.State
	// backedUp may substitute the state that a backup has.
	backedUp func(*state.State) *state.State
	// unjudged sends commands to the log without checking their permissions first.
	unjudged bool
	// exported may change a batch that the source of a move sends.
	exported func(*state.State, shard.Move, *shard.Batch)
	// background runs as long as the node does.
	background func(context.Context)
	// lapTimer takes the place of the function with this name: with it the leader measures the time
	// that passes.
	lapTimer func() (lap func() time.Duration)
	// unsynced opens the storage so that writes are durable after the next Sync only.
	unsynced bool
	// storage may put something in front of the storage, below the checksums.
	storage func(*storage.Storage) *storage.Storage
	// stable stands between the vote store and raft.
	stable func(raft.StableStore) raft.StableStore
}

// plantBugs gives the node the bugs that its configuration names.
func (n *Node) plantBugs() {
	for _, name := range n.config.Bugs {
		if plant := bugs[name]; plant != nil {
			plant(n)
			n.logger.Warn("this node has a planted bug", "bug", name)
		}
	}
}

// moveEarlyCopy takes the copy that was made before the freeze for complete.
func moveEarlyCopy(n *Node) {
	n.hooks.exported = func(s *state.State, _ shard.Move, b *shard.Batch) {
		if s.Shards.Transfer.Phase == shard.Frozen {
			b.Entries = nil
		}
	}
}

// splitBoundary reads a shard from behind the key at which it was split off.
func splitBoundary(n *Node) {
	n.hooks.exported = func(s *state.State, v shard.Move, b *shard.Batch) {
		b.Entries = slices.DeleteFunc(b.Entries, func(e shard.Entry) bool {
			return s.Shards.Position(string(e.Key)) == v.From
		})
	}
}

// mergeResurrect ignores the deletions in the history of a shard that moves for a merge.
func mergeResurrect(n *Node) {
	n.hooks.exported = func(s *state.State, v shard.Move, b *shard.Batch) {
		if v.Merge && b.End > 0 {
			s.Resurrect(b, v.Span)
		}
	}
}

// staleMap assumes that any caller that sends a key to this group has the latest map.
func staleMap(n *Node) { n.Machine.Defects.StaleMap = true }
