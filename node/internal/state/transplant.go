package state

import (
	"fmt"

	"rift/node/auth"
)

// Transplanted returns the state as a new cluster begins with it: after one log entry, without
// members, and without the given number of revisions, which it leaves out. Tokens are void, since
// they were the old cluster's.
func (s *State) Transplanted(cluster string, skip uint64) (*State, error) {
	t := s.transition()
	t.next.Index, t.next.Cluster, t.next.Members = 1, cluster, map[string]string{}
	t.next.Revision += skip
	if s.Shards != nil {
		t.setPolicySource("") // the next copy replaces the new secret
	}
	if t.next.Auth.On() {
		if r := t.nextPolicy(&auth.Change{Action: auth.Enable, Secret: auth.NewSecret()}); r.denied != nil {
			return nil, fmt.Errorf("make the tokens of the old cluster void: %w", r.denied)
		}
	}
	return t.commit(), nil
}
