// Package shard describes how keys are spread over Raft groups. It does no I/O.
//
// Each key has a position: the key itself, or its hash on a ring. A Map cuts the positions into
// shards, and names a group for each. The map only routes requests. Safety rests on the Ownership
// in each group's state machine, which the Steps of a move change. See docs/node/shards.md.
package shard

import (
	"math"
	"slices"
	"sort"

	"rift/node/internal/kv"
)

// MapKey is the key of the map in the metadata group.
const MapKey = "_rift/shards"

// A Map is one version of the assignment of shards to groups. It never changes: methods return the
// next version.
type Map struct {
	Version uint64  `json:"version"`
	Hash    bool    `json:"hash"` // positions are hashes, not keys
	Groups  []Group `json:"groups"`
	Shards  []Shard `json:"shards"` // in order, and without gaps
	Moves   []Move  `json:"moves"`  // those in progress
	LastID  uint64  `json:"last_id"`
}

// A Group is a cluster of nodes that serves shards.
type Group struct {
	Name  string   `json:"name"`
	Nodes []string `json:"nodes"` // HTTP addresses
}

// A Shard is a span that one group serves. IDs start at 1, and are not reused.
type Shard struct {
	ID uint64 `json:"id"`
	Span
	Group string `json:"group"`
}

// A Move takes a shard from one group to another.
type Move struct {
	ID    uint64 `json:"id"` // the version of the map that first listed it
	Shard uint64 `json:"shard"`
	Span
	Source string `json:"source"`
	Target string `json:"target"`
	Merge  bool   `json:"merge,omitempty"` // at the end, the shard joins its left neighbour
	Step   string `json:"step"`
}

// The values of Move.Step.
const (
	StepCopy   = "copy"   // the target gets the keys
	StepClean  = "clean"  // the target serves, and the source deletes its copy
	StepCancel = "cancel" // the source serves, and the target deletes its copy
)

// A Layout describes the first map of a deployment.
type Layout struct {
	Groups []Group
	Hash   bool     // the ring starts with an equal share for each group
	Splits []string // the keys at which shards begin; not with Hash
}

// New returns the first map. The shards go to the groups in turn.
func New(l Layout) (*Map, error) {
	splits := slices.Sorted(slices.Values(l.Splits))
	switch {
	case len(l.Groups) == 0:
		return nil, kv.Definite(kv.CodeBadRequest, "at least one group is required")
	case l.Hash && len(splits) > 0:
		return nil, kv.Definite(kv.CodeBadRequest, "-split cannot be combined with -hash, which gives each group an equal share")
	case l.Hash:
		n := uint64(len(l.Groups))
		for i := uint64(1); i < n; i++ {
			splits = append(splits, ringPosition(i*(math.MaxUint64/n+1)))
		}
	}
	m := &Map{Hash: l.Hash, Groups: l.Groups, Shards: []Shard{{ID: 1}}, Moves: []Move{}, LastID: 1}
	for _, at := range splits {
		var err error
		if m, err = m.Split(at); err != nil {
			return nil, err
		}
	}
	for i := range m.Shards {
		m.Shards[i].Group = l.Groups[i%len(l.Groups)].Name
	}
	m.Version = 1
	return m, nil
}

// Position returns the position of a key.
func (m *Map) Position(key string) string { return position(key, m.Hash) }

// Positions returns the smallest span that has the positions of all keys in a range.
func (m *Map) Positions(from, to string) Span { return positions(from, to, m.Hash) }

// Locate returns the shard of a key.
func (m *Map) Locate(key string) Shard { return m.Shards[m.search(m.Position(key))] }

// search returns the index of the shard that has a position.
func (m *Map) search(position string) int {
	return sort.Search(len(m.Shards), func(i int) bool { return m.Shards[i].endsAfter(position) })
}

// Covering returns the shards that may have keys of a range, in order. An empty to means no end.
// The caller must not change the result.
func (m *Map) Covering(from, to string) []Shard {
	want := positions(from, to, m.Hash)
	first := m.search(want.From)
	end := first + 1
	for end < len(m.Shards) && m.Shards[end].Overlaps(want) {
		end++
	}
	return m.Shards[first:end:end]
}

// Group returns the group with a name, and whether there is one.
func (m *Map) Group(name string) (Group, bool) {
	return find(m.Groups, func(g Group) bool { return g.Name == name })
}

// GroupNames returns the names of all groups.
func (m *Map) GroupNames() []string {
	var names []string
	for _, g := range m.Groups {
		names = append(names, g.Name)
	}
	return names
}

// Shard returns the shard with an ID, and whether there is one.
func (m *Map) Shard(id uint64) (Shard, bool) {
	return find(m.Shards, func(s Shard) bool { return s.ID == id })
}

// Spans returns the spans of a group's shards, in order.
func (m *Map) Spans(group string) []Span {
	var spans []Span
	for _, s := range m.Shards {
		if s.Group == group {
			spans = append(spans, s.Span)
		}
	}
	return spans
}

// MoveOf returns the move of a shard, and whether it is moving.
func (m *Map) MoveOf(shard uint64) (Move, bool) {
	return find(m.Moves, func(v Move) bool { return v.Shard == shard })
}

// busy returns the move in which a group takes part, and whether there is one.
func (m *Map) busy(group string) (Move, bool) {
	return find(m.Moves, func(v Move) bool { return v.Source == group || v.Target == group })
}

func find[T any](list []T, matches func(T) bool) (found T, ok bool) {
	if i := slices.IndexFunc(list, matches); i >= 0 {
		return list[i], true
	}
	return found, false
}
