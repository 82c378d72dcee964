package state

import (
	"slices"

	"rift/node/internal/shard"
)

// Resurrect adds the deleted keys of a span to a batch, with the last values that the history has.
// Only the bug merge-resurrect does that.
func (s *State) Resurrect(b *shard.Batch, span shard.Span) {
	for c := range s.changesAfter(s.HistoryBase()) {
		if _, exists := s.get(c.key); exists || c.now.version == 0 || !span.Has(s.Shards.Position(c.key)) {
			continue
		}
		b.Entries = slices.DeleteFunc(b.Entries, func(e shard.Entry) bool { return string(e.Key) == c.key })
		b.Entries = append(b.Entries, s.entry(c.key, c.now))
	}
}
