package cluster

import (
	"context"
	"time"

	"rift/node/internal/command"
)

// A retention is how much of the past is kept. Its zero value keeps all.
type retention struct {
	revisions uint64
	age       time.Duration
	marks     []mark // the oldest first
}

// A mark notes which revision was the newest at a time.
type mark struct {
	at       time.Time
	revision uint64
}

// marksKept is about how many marks there are within the age: compaction by age is late by one of
// this many parts.
const marksKept = 16

// due takes the time and the latest revision, and returns the revision to compact up to, or 0.
func (k *retention) due(now time.Time, revision uint64) (due uint64) {
	if k.revisions > 0 && revision > k.revisions {
		due = revision - k.revisions
	}
	if k.age == 0 {
		return due
	}
	if n := len(k.marks); n == 0 || now.Sub(k.marks[n-1].at) >= k.age/marksKept {
		k.marks = append(k.marks, mark{now, revision})
	}
	for len(k.marks) > 0 && now.Sub(k.marks[0].at) > k.age {
		due = max(due, k.marks[0].revision)
		k.marks = k.marks[1:]
	}
	return due
}

// keepHistoryShort has old changes forgotten while this node leads. It is the leader's clock that
// counts, and from its election on; what is forgotten is a log entry, so that all replicas agree.
func (n *Node) keepHistoryShort(ctx context.Context) {
	keep := retention{revisions: n.config.HistoryRevisions, age: n.config.HistoryAge}
	tick := time.NewTicker(max(n.config.HeartbeatTimeout, keep.age/marksKept/4))
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		s := n.Machine.State()
		if n.config.HistoryRevisions > 0 { // skipped revisions do not count
			keep.revisions = max(n.config.HistoryRevisions, s.RevisionsFor(n.config.HistoryRevisions))
		}
		// By number, a tenth more is kept, so that not every tick is a log entry.
		if due := keep.due(time.Now(), s.Revision); due > s.Compacted() && (keep.age > 0 || due-s.Compacted() > n.config.HistoryRevisions/10) {
			// if that fails, the next tick tries again
			_, _ = n.proposer.propose(ctx, command.Compact(due))
		}
	}
}
