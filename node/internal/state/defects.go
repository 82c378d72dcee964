package state

import (
	"cmp"
	"slices"

	"rift/node/internal/command"
)

// defects break the state machine on purpose, each as the bug of the same name does. A healthy
// node's machine has none.
type defects struct {
	DirtyAbort   bool   // a transaction that fails leaves the earlier half of its writes
	LateRevoke   bool   // the log's commands are carried out whoever asks for them
	MissedWrite  uint64 // the log entry with this index is left out; 0: none
	SnapshotDrop bool   // a restored snapshot misses the keys that were written last
	StaleMap     bool   // a group serves keys that it does not own
	// a snapshot is restored whatever its checksum says, and as far as it can be read
	TornSnapshot bool
}

// leaveHalf keeps the earlier half of the writes of a transaction that has failed: because a
// comparison does not hold, or because an operation is refused.
func (t *transition) leaveHalf(x *command.Transaction, d *draft) {
	if !d.Succeeded {
		d = d.base.evaluate(&command.Transaction{Then: x.Then}, d.before)
	}
	t.keep(d.revision, d.writes[:(len(d.writes)+1)/2], nil)
}

// dropNewest removes the keys that were written last: a twentieth of all, but at least five.
func (s *State) dropNewest() {
	var keys []string
	s.keys.scan(func(key string, _ *item) bool { keys = append(keys, key); return true })
	slices.SortFunc(keys, func(a, b string) int { return cmp.Compare(s.keys.get(b).revision, s.keys.get(a).revision) })
	left := s.keys.edit()
	for _, key := range keys[:min(len(keys), max(5, len(keys)/20))] {
		lost, _ := left.remove(key)
		s.hash -= lost.hash
	}
	s.keys = left.tree
}
