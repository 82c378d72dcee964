package pick

import (
	"slices"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/replication"
	"rift/internal/search/trial/runspec"
)

// isReplicated reports whether the store can lose a node and continue with its replicas. Services
// with several roles are an application instead, if they have their own operations, or if no role
// has three nodes and clients cannot name a leader.
func (s Series) isReplicated() bool {
	test := history.Test{Nodes: s.largest().Nodes}
	test.Roles = harness.RolesOf(s.System, test)
	replicas := replication.Replicas(test)
	switch l, asked := s.System.(interface{ TellsLeader() bool }); {
	case len(replicas) == 0 || s.hasTemplates():
		return false
	case !hasSeveral(test.Roles):
		return true
	case len(s.Workloads) == 1 && runspec.IsOwn(s.Workloads[0]):
		return false
	case !asked || l.TellsLeader():
		return true
	}
	return slices.ContainsFunc(test.Roles, func(role string) bool {
		return lists.Count(test.Roles, func(other string) bool { return other == role }) >= 3
	})
}

// IsApplication reports whether the system's nodes have several roles, and none is known to lead.
func (s Series) IsApplication() bool {
	l, asked := s.System.(interface{ TellsLeader() bool })
	return hasSeveral(harness.RolesOf(s.System, history.Test{Nodes: s.Options.Nodes})) && (!s.isReplicated() || asked && !l.TellsLeader())
}

// scenarioLength returns the length of a run of scenarios. Its waits for failovers and restarts
// come on top of that, so a store that is slow at those gets fewer scenarios in each run.
func (s Series) scenarioLength(st *style, length time.Duration) time.Duration {
	const usualWait, shortest = 4 * time.Second, 8 * time.Second
	wait := time.Duration(s.Learned.Restart)
	if st.waits {
		wait = s.Learned.Takeover()
	}
	if slowness := wait.Seconds() / usualWait.Seconds(); slowness > 1 {
		return max(min(length, shortest), time.Duration(float64(length)/slowness).Round(time.Second))
	}
	return length
}
