package shard

import (
	"cmp"
	"slices"
	"unicode/utf8"

	"rift/internal/base/cli/nearest"
	"rift/node/internal/kv"
)

// These limits keep a map within one value of the metadata group.
const (
	maxShards   = 1024
	maxBoundary = 256 // bytes
)

// next returns a copy of the map with the next version.
func (m *Map) next() *Map {
	next := *m
	next.Version++
	next.Shards, next.Moves = slices.Clone(m.Shards), slices.Clone(m.Moves)
	return &next
}

func refuse(format string, args ...any) error {
	return kv.Definite(kv.CodeOperationRefused, format, args...)
}

// checkNotMoving returns an error if a shard is moving.
func (m *Map) checkNotMoving(s Shard) error {
	if v, ok := m.MoveOf(s.ID); ok {
		return refuse("shard %d is moving from %s to %s; try again afterwards", s.ID, v.Source, v.Target)
	}
	return nil
}

// Split begins a new shard at a position. Its ID is the LastID of the result.
func (m *Map) Split(at string) (*Map, error) {
	i := m.search(at)
	s := m.Shards[i]
	switch {
	case len(at) > maxBoundary || !utf8.ValidString(at):
		return nil, kv.Definite(kv.CodeBadRequest, "invalid split %.64q: must be UTF-8 of at most %d bytes", at, maxBoundary)
	case at == s.From:
		return nil, refuse("shard %d already begins at %q", s.ID, at)
	case len(m.Shards) >= maxShards:
		return nil, refuse("there are already %d shards, which is the limit; merge some first", len(m.Shards))
	}
	if err := m.checkNotMoving(s); err != nil {
		return nil, err
	}
	next := m.next()
	next.LastID++
	next.Shards[i].To = at
	next.Shards = slices.Insert(next.Shards, i+1, Shard{next.LastID, Span{at, s.To}, s.Group})
	return next, nil
}

// Merge joins a shard of the map to its left neighbour. If that is in another group, Merge lists a
// move, which ends with the merge.
func (m *Map) Merge(s Shard) (*Map, error) {
	i := m.search(s.From)
	if i == 0 {
		return nil, refuse("shard %d is the first, and has no left neighbour to merge with", s.ID)
	}
	left := m.Shards[i-1]
	if err := cmp.Or(m.checkNotMoving(left), m.checkNotMoving(s)); err != nil {
		return nil, err
	}
	if left.Group != s.Group {
		return m.list(s, left.Group, true)
	}
	next := m.next()
	next.join(i)
	return next, nil
}

func (m *Map) join(i int) {
	m.Shards[i-1].To = m.Shards[i].To
	m.Shards = slices.Delete(m.Shards, i, i+1)
}

// Move lists a move for a shard of the map.
func (m *Map) Move(s Shard, target string) (*Map, error) { return m.list(s, target, false) }

func (m *Map) list(s Shard, target string, merge bool) (*Map, error) {
	if _, ok := m.Group(target); !ok {
		target = target[:min(len(target), 64)]
		return nil, kv.Definite(kv.CodeBadRequest, "unknown group %q%s", target, nearest.Hint(target, m.GroupNames()))
	}
	if s.Group == target {
		return nil, refuse("shard %d is already in %s", s.ID, target)
	}
	// A group keeps one Transfer, and tells old moves from new ones by their IDs.
	for _, group := range []string{s.Group, target} {
		if v, ok := m.busy(group); ok {
			return nil, refuse("%s is busy with the move of shard %d; try again afterwards", group, v.Shard)
		}
	}
	next := m.next()
	next.Moves = append(next.Moves, Move{
		ID: next.Version, Shard: s.ID, Span: s.Span,
		Source: s.Group, Target: target, Merge: merge, Step: StepCopy,
	})
	return next, nil
}

// Advance takes a move from StepCopy to StepClean or StepCancel. It returns m if that was done.
func (m *Map) Advance(move uint64, step string) *Map {
	i := slices.IndexFunc(m.Moves, func(v Move) bool { return v.ID == move && v.Step == StepCopy })
	if i < 0 {
		return m
	}
	next := m.next()
	next.Moves[i].Step = step
	if v := m.Moves[i]; step == StepClean {
		next.Shards[m.search(v.From)].Group = v.Target
	}
	return next
}

// Finish removes a move from the list. It returns m if that was done.
func (m *Map) Finish(move uint64) *Map {
	i := slices.IndexFunc(m.Moves, func(v Move) bool { return v.ID == move })
	if i < 0 {
		return m
	}
	next := m.next()
	next.Moves = slices.Delete(next.Moves, i, i+1)
	if v := m.Moves[i]; v.Merge && v.Step == StepClean {
		next.join(m.search(v.From)) // the neighbour has stayed, since its group was busy
	}
	return next
}

// WithAddresses replaces the addresses of groups. It returns m if they are the same.
func (m *Map) WithAddresses(groups []Group) (*Map, error) {
	next, changed := m.next(), false
	next.Groups = slices.Clone(m.Groups)
	for _, g := range groups {
		i := slices.Index(m.GroupNames(), g.Name)
		if i < 0 {
			return nil, refuse("groups cannot be added after the first start; unknown group %q%s", g.Name, nearest.Hint(g.Name, m.GroupNames()))
		}
		changed = changed || !slices.Equal(g.Nodes, m.Groups[i].Nodes)
		next.Groups[i] = g
	}
	if !changed {
		return m, nil
	}
	return next, nil
}
