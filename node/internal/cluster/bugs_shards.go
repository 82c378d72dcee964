package cluster

import (
	"slices"

	"rift/node/internal/shard"
	"rift/node/internal/state"
)

// moveEarlyCopy takes the copy that was made before the freeze for complete.
func moveEarlyCopy(n *Node) {
	n.hooks.exported = func(s *state.State, _ shard.Move, b *shard.Batch) {
		if s.Shards.Transfer.Phase == shard.Frozen {
			b.Entries = nil
		}
	}
}

// splitBoundary reads a shard from behind the key at which it was split off.
func splitBoundary(n *Node) {
	n.hooks.exported = func(s *state.State, v shard.Move, b *shard.Batch) {
		b.Entries = slices.DeleteFunc(b.Entries, func(e shard.Entry) bool {
			return s.Shards.Position(string(e.Key)) == v.From
		})
	}
}

// mergeResurrect ignores the deletions in the history of a shard that moves for a merge.
func mergeResurrect(n *Node) {
	n.hooks.exported = func(s *state.State, v shard.Move, b *shard.Batch) {
		if v.Merge && b.End > 0 {
			s.Resurrect(b, v.Span)
		}
	}
}

// staleMap trusts that whoever sends a key to this group has the newest map.
func staleMap(n *Node) { n.Machine.Defects.StaleMap = true }
