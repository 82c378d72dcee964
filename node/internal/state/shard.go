package state

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"rift/node/auth"
	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/shard"
)

// shardsRecord holds State.Shards.
const shardsRecord recordKind = "shards"

// readShards decodes the record of the ownership, if there is one.
func (t *transition) readShards() error {
	kept, ok := t.record(shardsRecord, "")
	if !ok {
		return nil
	}
	t.next.Shards = new(shard.Ownership)
	return json.Unmarshal([]byte(kept), t.next.Shards)
}

// keepShards replaces the ownership.
func (t *transition) keepShards(o *shard.Ownership) {
	b, _ := json.Marshal(o) // cannot fail: only strings and numbers
	t.keepRecord(shardsRecord, "", string(b))
	t.next.Shards = o
}

// NeedsStep reports whether a step may change the state, or returns why it is refused.
func (s *State) NeedsStep(step *shard.Step) (bool, error) {
	o := s.Shards
	switch {
	case o == nil && step.Action != shard.Assign:
		return false, NoGroupError()
	case o != nil && o.Group != step.Group:
		return false, kv.Definite(kv.CodeClusterMismatch, "this is group %s, not %.64q", o.Group, step.Group)
	}
	switch step.Action {
	case shard.Assign:
		return o == nil, s.checkAssign(step)
	case shard.SetPolicy:
		return s.needsPolicy(step.Policy)
	case shard.Raise:
		if step.Revision > shard.MaxRevision {
			return false, kv.Definite(kv.CodeBadRequest, "invalid revision %d: must be at most %d", step.Revision, uint64(shard.MaxRevision))
		}
		return step.Revision > s.Revision, nil
	case shard.Receive, shard.Import, shard.Freeze, shard.Cancel, shard.Clear:
		return true, checkMove(o, step.Move)
	}
	return false, kv.Definite(kv.CodeBadRequest, "invalid action %.64q: must be one of assign, policy, raise, receive, import, freeze, cancel, clear", step.Action)
}

// NoGroupError returns the error for a request that only a group of shards can serve.
func NoGroupError() error {
	return kv.Definite(kv.CodeClusterMismatch, "this cluster is not a group of a sharded deployment")
}

// checkAssign accepts an unused cluster, or a group that the same step has made.
func (s *State) checkAssign(step *shard.Step) error {
	same := func(t shard.Tenure, span shard.Span) bool { return t.Span == span }
	switch o := s.Shards; {
	case step.Group == "":
		return kv.Definite(kv.CodeBadRequest, "a group name is required")
	case o == nil && (s.Revision > 0 || s.Auth != nil):
		return kv.Definite(kv.CodeClusterMismatch, "this cluster has had keys or users; only a new one can become a group")
	case o != nil && (o.Hash != step.Hash || o.Transfer.Phase != "" || !slices.EqualFunc(o.Owned, step.Spans, same)):
		return kv.Definite(kv.CodeClusterMismatch, "this group already has the shards of another map")
	}
	return nil
}

// maxTokenDrift is how far the clock of a group's tokens may be from that of the metadata group.
const maxTokenDrift = 30 * time.Second

func (s *State) needsPolicy(offered shard.Policy) (bool, error) {
	p, err := auth.Unmarshal(offered.Encoded)
	if p == nil {
		return false, kv.Definite(kv.CodeBadRequest, "policy: missing or malformed: %v", err)
	}
	if offered.Cluster != s.Shards.PolicySource {
		return true, nil
	}
	own := cmp.Or(s.Auth, &auth.Policy{})
	return p.Revision > own.Revision || p.Revision == own.Revision && (p.Clock-own.Clock).Abs() > maxTokenDrift, nil
}

func (t *transition) setPolicySource(cluster string) {
	o := *t.next.Shards
	o.PolicySource = cluster
	t.keepShards(&o)
}

// RevisionsFor returns how many of the latest revisions hold the last n changes. Groups and
// restores skip revisions, so they may be far more than n.
func (s *State) RevisionsFor(n uint64) uint64 {
	if s.log.next-s.log.first <= n {
		return s.Revision
	}
	return s.Revision - s.log.at(s.log.next-n-1).now.revision
}

// stepShard applies an OpShard.
func (t *transition) stepShard(c *command.Command) Result {
	step := new(shard.Step)
	if err := json.Unmarshal([]byte(c.Value), step); err != nil {
		panic(fmt.Sprintf("a step of a shard in the log: %v", err))
	}
	needed, err := t.next.NeedsStep(step)
	switch {
	case err != nil || !needed:
	case step.Action == shard.Assign:
		o := &shard.Ownership{Group: step.Group, Hash: step.Hash, Owned: []shard.Tenure{}}
		for _, span := range step.Spans {
			o.Acquire(shard.Tenure{Span: span})
		}
		t.keepShards(o)
	case step.Action == shard.SetPolicy:
		t.next.Auth, _ = auth.Unmarshal(step.Policy.Encoded) // NeedsStep has checked it
		t.keepRecord(policyRecord, "", string(step.Policy.Encoded))
		t.setPolicySource(step.Policy.Cluster)
	case step.Action == shard.Raise:
		t.next.Revision = step.Revision
	default:
		err = t.stepMove(step)
	}
	if err != nil {
		return Result{Cluster: t.next.Revision, refused: kv.ErrorOf(err)}
	}
	return t.done()
}

// Like permissions, ownership is checked where an operation takes effect: a write in the state
// machine, and a read on the state that it reads.

// checkOwned returns an error if the state belongs to a group that may not apply the command.
func (s *State) checkOwned(c *command.Command) *kv.Error {
	o := s.Shards
	if o == nil {
		return nil
	}
	switch c.Op {
	case command.OpGet, command.OpPut, command.OpDelete, command.OpAppend, command.OpAdd:
		if c.Range != nil {
			return s.checkOwnedRange(rangeOf(c), c.Range)
		}
		if o.Owner(c.Key) == nil {
			return s.CheckOwned(c.Key, c.Key+"\x00", shard.Span{})
		}
	case command.OpTxn:
		for _, list := range c.Txn.Lists() {
			for i := range *list {
				if refused := s.checkOwned(&(*list)[i]); refused != nil {
					return refused
				}
			}
		}
	case command.OpAuth:
		return kv.Definite(kv.CodeOperationRefused, "%s copies its users and roles from the metadata group; use a gateway", o.Group)
	case command.OpCompact:
		if o.Transfer.Phase == shard.Frozen {
			return kv.Definite(kv.CodeOperationRefused, "the move of shard %d needs the history; try again afterwards", o.Transfer.Move.Shard)
		}
	}
	return nil
}

// checkOwnedRange is checkOwned for a range. It can be read only as far back as its arrival.
func (s *State) checkOwnedRange(keys kv.Range, r *command.Range) *kv.Error {
	tenures, refused := s.Tenures(keys, shard.Span{}, shard.Now)
	for _, t := range tenures {
		if r.Past && r.Revision < t.Ready {
			return CompactedError(r.Revision, t.Ready)
		}
	}
	return refused
}

// CheckOwned returns an error if the state belongs to a group that does not own all keys of a range
// within the limit.
func (s *State) CheckOwned(from, to string, limit shard.Span) *kv.Error {
	_, refused := s.Tenures(kv.Range{From: from, To: to}, limit, shard.Now)
	return refused
}

// Tenures returns the tenures of the keys of a range at a revision, cut to the limit.
func (s *State) Tenures(r kv.Range, limit shard.Span, revision uint64) ([]shard.Tenure, *kv.Error) {
	if s.Shards == nil {
		return nil, nil
	}
	want, _ := s.Shards.Positions(r.From, r.To).Intersect(limit)
	tenures, refused := s.Shards.At(want, revision)
	for i := range tenures {
		tenures[i].Span, _ = tenures[i].Intersect(limit)
	}
	return tenures, refused
}

// QueryOwned is Query for a group. It reads the keys within the limit, at q.Revision.
func (s *State) QueryOwned(q *Query, limit shard.Span, hold func(bytes int) error) (*Answer, error) {
	r := kv.Range{From: q.From, To: q.To}
	tenures, refused := s.Tenures(r, limit, cmp.Or(q.Revision, shard.Now))
	if refused != nil {
		return nil, refused
	}
	asked := cmp.Or(q.Revision, s.Revision)
	revision := asked
	for _, t := range tenures {
		if asked < t.Ready && len(tenures) > 1 { // this part must be read by itself
			return nil, s.Shards.Redirect(t.Span, s.Shards.Group)
		}
		revision = max(revision, t.Ready) // no client changed the keys between First and Ready
	}
	if _, err := s.Readable(revision); err != nil {
		return nil, err
	}
	if !s.Shards.Hash {
		cut, _ := limit.Intersect(shard.Span{From: r.From, To: r.To})
		r = kv.Range{From: cut.From, To: cut.To}
	}
	return q.collect(func(yield func(string, *item) bool) {
		s.walk(r, revision, func(key string, it *item) bool {
			return !limit.Has(s.Shards.Position(key)) || yield(key, it)
		})
	}, asked, s.budget(hold))
}

// arrival returns the revision at which a key's shard came from another group, or 0.
func (s *State) arrival(key string) uint64 {
	if s.Shards == nil {
		return 0
	}
	return cmp.Or(s.Shards.Owner(key), &shard.Tenure{}).Ready
}
