package etcd

import (
	"context"
	"fmt"
	"slices"

	"rift/harness"
	"rift/harness/history"
)

// statusAnswer is the status that a node reports. The revision counts changes of keys, the index
// counts log entries.
type statusAnswer struct {
	Header  responseHeader `json:"header"`
	Version string         `json:"version"`
	Leader  uint64         `json:"leader,string"` // 0: none is known
	Term    uint64         `json:"raftTerm,string"`
	Commit  uint64         `json:"raftIndex,string"`
	Applied uint64         `json:"raftAppliedIndex,string"`
	Learner bool           `json:"isLearner"`
}

// status asks a node for its status.
func (c *client) status(ctx context.Context) (status statusAnswer, err error) {
	err = c.call(ctx, statusPath, struct{}{}, &status)
	return status, err
}

// View asks a node for its view of the cluster.
func (d Driver) View(ctx context.Context, n harness.Node) (history.View, error) {
	c := d.client(n, history.Test{})
	defer c.Close()
	return c.view(ctx, n.Name)
}

// view asks a node for its view of the cluster, and for the names of the members. If the node knows
// no leader, its state is unknown, so view calls it a candidate. The view has no hash, since the
// gateway of etcd 3.4 returns none for a revision.
func (c *client) view(ctx context.Context, node string) (history.View, error) {
	status, err := c.status(ctx)
	if isUnimplemented(err) {
		return history.View{Node: node, State: history.Up}, nil
	} else if err != nil {
		return history.View{}, fmt.Errorf("status of %s: %w", node, err)
	}
	names, voters, err := c.members(ctx)
	if err != nil && !status.Learner && !isUnimplemented(err) { // a learner refuses to list the members
		return history.View{}, fmt.Errorf("members according to %s: %w", node, err)
	}
	v := history.View{
		Node: node, State: "candidate", Leader: names[status.Leader], Term: status.Term, Commit: status.Commit, Applied: status.Applied,
		Revision: status.Header.Revision, Voters: voters,
	}
	switch {
	case status.Learner:
		v.State = "learner"
	case status.Leader == 0 && len(names) <= 1: // it knows of no other members, so it can name none
		v.State = "follower"
	case status.Leader == status.Header.Member:
		v.State = harness.StateLeader
	case status.Leader != 0:
		v.State = "follower"
	}
	return v, nil
}

// Describe returns etcd's version.
func (d Driver) Describe(ctx context.Context, n harness.Node) (map[string]string, error) {
	c := d.client(n, history.Test{})
	defer c.Close()
	status, err := c.status(ctx)
	if err != nil && !isUnimplemented(err) {
		return nil, fmt.Errorf("version of %s: %w", n.Name, err)
	}
	return map[string]string{"etcd": status.Version}, nil
}

// members asks a node for the names of the members by ID, and for the names of the voters. A member
// that has never run has no name yet.
func (c *client) members(ctx context.Context) (names map[uint64]string, voters []string, err error) {
	var list struct {
		Members []struct {
			ID      uint64 `json:"ID,string"`
			Name    string `json:"name"`
			Learner bool   `json:"isLearner"`
		} `json:"members"`
	}
	if err := c.call(ctx, "cluster/member/list", struct{}{}, &list); err != nil {
		if c.api.onlyGRPC() {
			return nil, nil, err
		}
		// Not every gateway has a slash in this path.
		if err := c.call(ctx, "cluster/member_list", struct{}{}, &list); err != nil {
			return nil, nil, err
		}
	}
	names = make(map[uint64]string)
	for _, m := range list.Members {
		if m.Name == "" {
			m.Name = fmt.Sprintf("%x", m.ID)
		}
		names[m.ID] = m.Name
		if !m.Learner {
			voters = append(voters, m.Name)
		}
	}
	slices.Sort(voters)
	return names, voters, nil
}
