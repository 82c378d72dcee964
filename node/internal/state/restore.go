package state

import (
	"encoding/json"
	"fmt"
	"slices"

	"rift/node/auth"
	"rift/node/internal/command"
	"rift/node/internal/kv"
)

// Transplanted returns the state as the initial state of a new cluster: at log index 1, without
// members, and with the revision advanced by skip. The old cluster's tokens become invalid.
func (s *State) Transplanted(cluster string, skip uint64) (*State, error) {
	t := s.transition()
	t.next.Index, t.next.Cluster, t.next.Members = 1, cluster, map[string]string{}
	t.skipRevisions(skip)
	if s.Shards != nil {
		t.setPolicySource("") // the next copy replaces the new secret
	}
	if t.next.Auth.On() {
		if r := t.nextPolicy(&auth.Change{Action: auth.Enable, Secret: auth.NewSecret()}); r.denied != nil {
			return nil, fmt.Errorf("invalidate the old cluster's tokens: %w", r.denied)
		}
	}
	return t.commit(), nil
}

// A gap is the revisions that a restore has skipped. The old cluster may have used them, so a
// client that names one may have seen writes that the backup lacks. It must read the keys again, as
// after a compaction.
//
// Older members ignore gaps, so only reads and the leader check them, and never the state machine.
type gap struct {
	After  uint64 `json:"after"`  // the revision of the backup
	Before uint64 `json:"before"` // the first revision of the new cluster
}

// gapsRecord holds State.gaps.
const gapsRecord recordKind = "gaps"

// skipRevisions advances the revision by n, and records the gap.
func (t *transition) skipRevisions(n uint64) {
	t.next.gaps = append(slices.Clip(t.next.gaps), gap{t.next.Revision, t.next.Revision + n})
	t.next.Revision += n
	b, _ := json.Marshal(t.next.gaps) // cannot fail: only numbers
	t.keepRecord(gapsRecord, "", string(b))
}

// readGaps decodes gapsRecord into s.gaps.
func (s *State) readGaps() error {
	kept, ok := s.record(gapsRecord, "")
	if !ok {
		return nil
	}
	return json.Unmarshal([]byte(kept), &s.gaps)
}

// CheckGaps returns an error if a restore has skipped a revision. The error's Revision is the next
// one that can be read.
func (s *State) CheckGaps(revision uint64) *kv.Error {
	for _, g := range s.gaps {
		if g.After < revision && revision < g.Before {
			e := kv.Definite(kv.CodeCompacted,
				"revision %d is lost, because the cluster was restored from a backup of revision %d; read the keys again", revision, g.After)
			e.Revision = max(g.Before, s.Compacted())
			return e
		}
	}
	return nil
}

// CheckPastReads is like CheckGaps, for each revision that a transaction may read.
func (s *State) CheckPastReads(x *command.Transaction) *kv.Error {
	for _, list := range x.Lists() {
		for i := range *list {
			if refused := s.checkPastRead(&(*list)[i]); refused != nil {
				return refused
			}
		}
	}
	return nil
}

func (s *State) checkPastRead(c *command.Command) *kv.Error {
	switch {
	case c.Txn != nil:
		return s.CheckPastReads(c.Txn)
	case c.Range != nil && c.Range.Past:
		return s.CheckGaps(c.Range.Revision)
	}
	return nil
}
