package system

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"github.com/cespare/xxhash/v2"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/attempt"
	"rift/harness/internal/ops"
	"rift/nemesis"
)

// KeyOf returns the key that an operation uses. If it uses several, or shares a transaction's keys
// with other operations, KeyOf returns a key before all of them, so that no split separates them.
func (Sharded) KeyOf(op history.Op, t history.Test) string {
	if t.Workload == "prefix" { // only a list within one group follows the order of all writes
		return ops.SetPrefix(op.Key)
	}
	switch op.F {
	case "add":
		return ops.SetPrefix(op.Key) + string(op.Value)
	case "list":
		return ops.SetPrefix(op.Key)
	case "transfer", "balances":
		return ops.BankPrefix
	case "generate":
		return ops.IDPrefix + op.Key
	case "enqueue", "dequeue", "drain":
		return ops.QueuePrefix + op.Key
	case "send", "poll", "read-log":
		return ops.LogPrefix + op.Key
	case "commit", "committed":
		return ops.CommitPrefix + op.Key
	case "acquire", "release":
		return min(ops.FencePrefix, ops.LockPrefix)
	case "campaign", "resign", "leader":
		return ops.ElectionPrefix + op.Key
	case "revise", "read-at", "compact", "watch":
		return ops.RevisedPrefix + op.Key
	}
	return op.Key
}

// ShardMap asks a gateway for the current map.
func (s Sharded) ShardMap(ctx context.Context, gateway harness.Node) (nemesis.ShardMap, error) {
	var answer struct {
		Version uint64
		Hash    bool
		Groups  []struct{ Name string }
		Shards  []nemesis.Shard
		Moves   []nemesis.ShardMove
	}
	if err := s.get(ctx, gateway, "/v1/shards", &answer); err != nil {
		return nemesis.ShardMap{}, err
	}
	m := nemesis.ShardMap{Version: answer.Version, Shards: answer.Shards, Moves: answer.Moves, Position: func(key string) string { return key }}
	if answer.Hash {
		m.Position = ringPosition
	}
	for _, g := range answer.Groups {
		m.Groups = append(m.Groups, g.Name)
	}
	if !complete(m.Shards) {
		return nemesis.ShardMap{}, fmt.Errorf("map %d has a gap or an overlap: %v", m.Version, m.Shards)
	}
	return m, nil
}

// ringPosition returns the position of a key on a ring. Stored maps depend on it, so it is fixed.
func ringPosition(key string) string { return fmt.Sprintf("%016x", xxhash.Sum64String(key)) }

// complete reports whether each position is in exactly one of the shards.
func complete(shards []nemesis.Shard) bool {
	from := ""
	for i, s := range shards {
		if s.From != from || !s.Has(from) || (s.To == "") != (i == len(shards)-1) {
			return false
		}
		from = s.To
	}
	return len(shards) > 0
}

// Reshard asks a gateway to begin a split, a merge or a move.
func (s Sharded) Reshard(ctx context.Context, gateway harness.Node, c nemesis.ShardChange) error {
	body, _ := json.Marshal(struct { // cannot fail: strings and a number
		Key   string `json:"key,omitempty"`
		Shard uint64 `json:"shard,omitempty"`
		To    string `json:"to,omitempty"`
	}{c.Key, c.Shard, c.To})
	return s.Node.askAsAdmin(ctx, gateway, attempt.Request{Method: http.MethodPost, Path: "/v1/shards/" + c.Action, Body: body})
}

// Ownership asks a member what its group owns.
func (s Sharded) Ownership(ctx context.Context, member harness.Node) (nemesis.Ownership, error) {
	var answer struct {
		Owned    []nemesis.KeyRange
		Transfer struct {
			Move  nemesis.ShardMove
			Phase string
		}
	}
	err := s.get(ctx, member, "/v1/group", &answer)
	own := nemesis.Ownership{Owned: answer.Owned}
	if answer.Transfer.Phase == "frozen" {
		own.Frozen = answer.Transfer.Move.ID
	}
	return own, err
}

// get sends a GET as the admin, with the join token, and decodes the response.
func (s Sharded) get(ctx context.Context, n harness.Node, path string, answer any) error {
	body, err := s.Node.callAsAdmin(ctx, n, attempt.Request{Method: http.MethodGet, Path: path, Header: http.Header{"Rift-Join-Token": {joinToken}}})
	if err == nil {
		err = json.Unmarshal(body, answer)
	}
	if err != nil {
		return fmt.Errorf("GET %s: %w", path, err)
	}
	return nil
}
