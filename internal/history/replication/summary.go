// Package replication works out what happened to a replicated store in a run, and how the store
// behaves: who accepts writes, and how long a failover, an eviction, a catch-up and a restart take.
//
// It uses the nodes' views if they name a leader, and otherwise what clients see. A [Tracker]
// follows a run in progress, so that faults can wait for a failover. [Of] applies the same rules to
// a recorded run.
package replication

import (
	"cmp"
	"fmt"
	"time"

	"rift/harness/history"
	"rift/internal/base/cli/plural"
)

// Patience is the least time for which a fault waits for a store's first failover. The usual
// defaults of stores are between one second and a minute.
const Patience = 90 * time.Second

// Writers says which nodes accept writes. The zero value means that it is not known.
type Writers string

// The values of [Writers].
const (
	OneWriter    Writers = "one"
	ShardWriters Writers = "one-per-shard"
	AllWriters   Writers = "all" // they may forward them to a leader that clients do not see
)

// Events counts what happened to a cluster.
type Events struct {
	// Failovers counts the times that another node took over from a leader, unless it was asked to.
	Failovers int `json:"failovers,omitempty"`
	// Evictions counts the times that writes waited for a node that did not lead, until the others
	// continued without it.
	Evictions int `json:"evictions,omitempty"`
	// Deposed counts the requests that reached a running leader after another had replaced it.
	Deposed int `json:"deposed_requests,omitempty"`
	// Rejoins counts the nodes that returned after a fault. CatchUps counts those that had missed
	// writes and were seen to be current again, and Snapshots those that logged receiving one.
	Rejoins   int `json:"rejoins,omitempty"`
	CatchUps  int `json:"catch_ups,omitempty"`
	Snapshots int `json:"snapshots,omitempty"`
	// FullRestarts counts the times that all nodes were down at once.
	FullRestarts  int `json:"full_restarts,omitempty"`
	MemberChanges int `json:"member_changes,omitempty"`
}

// A Profile describes how a store behaves. Its durations are the longest that were measured while
// no other fault was active.
type Profile struct {
	Writers Writers `json:"writers,omitempty"`
	// HasLeader means that views have named a leader with followers.
	HasLeader bool             `json:"has_leader,omitempty"`
	Failover  history.Duration `json:"failover,omitempty"`
	Eviction  history.Duration `json:"eviction,omitempty"`
	CatchUp   history.Duration `json:"catch_up,omitempty"` // from the heal on
	Restart   history.Duration `json:"restart,omitempty"`  // of all nodes, until the first write
	// Quickest is the shortest of those failovers.
	Quickest history.Duration `json:"quickest_failover,omitempty"`
	// SnapshotAfter is the fewest missed writes after which a node needed a snapshot.
	SnapshotAfter int `json:"snapshot_after,omitempty"`
	// Leaderless means that in one run, writes continued without each of the nodes in turn.
	Leaderless bool `json:"leaderless,omitempty"`
	// Unreplaced is how long a healthy cluster has gone without replacing a node that it needed.
	Unreplaced history.Duration `json:"unreplaced,omitempty"`
	// Stateless and HasFiles mean that some run's [history.Storage] says so.
	Stateless bool `json:"stateless,omitempty"`
	HasFiles  bool `json:"has_files,omitempty"`
}

// IsStateless reports whether the nodes keep all their data in other roles.
func (p Profile) IsStateless() bool { return p.Stateless && !p.HasFiles }

// NeedsNoLeader reports whether the store has shown that it can do without any one node.
func (s Summary) NeedsNoLeader() bool {
	return s.Leaderless || s.IsStateless() && s.Writers == AllWriters && !s.HasLeader && !s.FailedOver()
}

// A Summary describes one run, or several.
type Summary struct {
	Events
	Profile
}

// Plus returns the summary of the runs of both.
func (s Summary) Plus(other Summary) Summary {
	s.Failovers += other.Failovers
	s.Evictions += other.Evictions
	s.Deposed += other.Deposed
	s.Rejoins += other.Rejoins
	s.CatchUps += other.CatchUps
	s.Snapshots += other.Snapshots
	s.FullRestarts += other.FullRestarts
	s.MemberChanges += other.MemberChanges
	s.Writers = cmp.Or(s.Writers, other.Writers)
	s.HasLeader, s.Leaderless = s.HasLeader || other.HasLeader, s.Leaderless || other.Leaderless
	s.Stateless, s.HasFiles = s.Stateless || other.Stateless, s.HasFiles || other.HasFiles
	s.Failover, s.Eviction = max(s.Failover, other.Failover), max(s.Eviction, other.Eviction)
	s.Quickest = leastPositive(s.Quickest, other.Quickest)
	s.CatchUp, s.Restart = max(s.CatchUp, other.CatchUp), max(s.Restart, other.Restart)
	s.SnapshotAfter, s.Unreplaced = leastPositive(s.SnapshotAfter, other.SnapshotAfter), max(s.Unreplaced, other.Unreplaced)
	return s
}

func leastPositive[T cmp.Ordered](a, b T) T { return min(cmp.Or(a, b), cmp.Or(b, a)) }

// FailedOver reports whether the cluster has continued without a node that it had depended on.
func (s Summary) FailedOver() bool { return s.Failovers > 0 || s.Evictions > 0 && !s.HasLeader }

// Takeover returns the longest time that the store has taken to continue without a node.
func (p Profile) Takeover() time.Duration { return time.Duration(max(p.Failover, p.Eviction)) }

// Counts returns a phrase for the failovers, and one for each other kind of event that occurred.
func (e Events) Counts() []string {
	counts := []string{plural.Count(e.Failovers, "failover")}
	add := func(n int, noun, rest string) {
		if n > 0 {
			counts = append(counts, plural.Count(n, noun)+rest)
		}
	}
	add(e.Evictions, "eviction", "")
	add(e.Deposed, "request", " to a deposed leader")
	add(e.Rejoins, "rejoin", "")
	add(e.CatchUps, "catch-up", "")
	add(e.Snapshots, "snapshot transfer", "")
	add(e.FullRestarts, "restart", " of all nodes")
	add(e.MemberChanges, "membership change", "")
	return counts
}

// Sentences describes what is known about the store.
func (s Summary) Sentences() (all []string) {
	add := func(known bool, format string, args ...any) {
		if known {
			all = append(all, fmt.Sprintf(format, args...))
		}
	}
	add(s.Writers == OneWriter, "One node accepts writes.")
	add(s.Writers == ShardWriters, "One node of each shard accepts writes.")
	add(s.Writers == AllWriters, "All nodes accept writes.")
	add(s.Failover > 0, "A failover took up to %s.", rounded(s.Failover))
	add(s.Eviction > 0, "An eviction took up to %s.", rounded(s.Eviction))
	add(s.CatchUp > 0, "A catch-up took up to %s.", rounded(s.CatchUp))
	add(s.Restart > 0, "A restart of all nodes took up to %s.", rounded(s.Restart))
	add(s.SnapshotAfter > 0, "A node needed a snapshot after it had missed %s.", plural.Count(s.SnapshotAfter, "write"))
	add(s.WhyNeedsNoFailover() != "", "%s", s.WhyNeedsNoFailover())
	return all
}

// WhyNeedsNoFailover returns a sentence on why the store has no failover to test, or "" if the runs
// have not shown that.
func (s Summary) WhyNeedsNoFailover() string {
	switch {
	case s.FailedOver() || s.Failover > 0:
	case s.Leaderless:
		return "Writes continued without each node in turn, so the store needs no failover."
	case s.NeedsNoLeader():
		return "The nodes write no files and are all alike, so the store needs no failover."
	}
	return ""
}

// rounded formats a measurement no more precisely than views are polled.
func rounded(d history.Duration) string {
	return fmt.Sprintf("%.1f s", max(time.Duration(d).Seconds(), 0.1))
}
