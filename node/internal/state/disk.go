package state

import (
	"strings"

	"rift/node/internal/lsm"
)

// A state in the LSM store has a table in the place of each tree and of the changelog's chunks.
// The commands run the same code in both cases, so answers, hashes and snapshots are the same.
//
// The state machine's transition flushes the buffers of all tables together whenever they are full,
// also amid a command. No reader sees that, since each state has its own snapshot of the store.

// bufferBytes is how much the buffers hold, counted as in State.Size.
const bufferBytes = 128 << 10

// A diskState is what only a state in the LSM store has.
type diskState struct {
	diskLimits
	values   *table[string]
	buffered uint64 // bytes
}

// diskLimits are bufferBytes and maxDiskKeys, except in tests.
type diskLimits struct {
	maxBuffered uint64
	maxKeys     int
}

// newDiskState returns an empty state in a new keyspace of db.
func newDiskState(db *lsm.DB, limits diskLimits) *State {
	base := db.NewKeyspace()
	return &State{
		keys:     tree[*item]{disk: newTable(itemSchema(keysTable), base)},
		gone:     tree[*item]{disk: newTable(itemSchema(goneTable), base)},
		expiring: tree[struct{}]{disk: newTable(setSchema(expiringTable), base)},
		bound:    tree[struct{}]{disk: newTable(setSchema(boundTable), base)},
		records:  records{tree: tree[string]{disk: newTable(textSchema(recordsTable, isBulkRecord), base)}},
		log:      changelog{disk: newTable(changeSchema, base)},
		disk:     &diskState{values: newTable(textSchema(valuesTable, nil), base), diskLimits: limits},
		Members:  map[string]string{},
	}
}

// isBulkRecord reports whether there may be many records of a key's kind. The others are settings
// that most requests read, and stay in memory.
func isBulkRecord(key string) bool { return ends(key) || strings.HasPrefix(key, overdueRecord.key("")) }

// discard frees the disk space of a state that no other will follow. It can still be read.
func (s *State) discard() {
	if s.disk != nil {
		s.keys.disk.base.DropKeyspace()
	}
}

// cloneTables gives a new transition its own tables, besides those of its edits.
func (t *transition) cloneTables() {
	disk := *t.next.disk
	disk.values = disk.values.clone()
	t.next.disk, t.next.log.disk = &disk, t.next.log.disk.clone()
	t.keys.disk.reads = map[string]slot[*item]{}
}

// reserve makes room in the buffers for a write of the given size. It does nothing in memory.
func (t *transition) reserve(size uint64) {
	if t.next.disk != nil {
		t.flushIfFull()
		t.next.disk.buffered += size
	}
}

func (t *transition) flushIfFull() {
	disk := t.next.disk
	if !t.flushes || disk.buffered < disk.maxBuffered {
		return
	}
	t.logChanges()
	tables := []interface {
		drain(*lsm.Batch)
		rebase(*lsm.Snapshot)
	}{t.keys.disk, t.gone.disk, t.expiring.disk, t.bound.disk, t.records.disk, t.next.log.disk, disk.values}
	batch := t.keys.disk.base.NewBatch()
	for _, table := range tables {
		table.drain(batch)
	}
	base := batch.Commit()
	for _, table := range tables {
		table.rebase(base)
	}
	disk.buffered = 0
}

// keepValue stores the value of a new item, if it is long. D is nil for a state in memory.
func (d *diskState) keepValue(it *item) {
	if d != nil && it.value.Len() >= longValue {
		d.values.put(numberKey(it.link.place()), it.value.String())
	}
}

// dropValue is the inverse of keepValue.
func (d *diskState) dropValue(it *item) {
	if d != nil && it.value.Len() >= longValue {
		d.values.delete(numberKey(it.link.place()))
	}
}

// walkDisk is walk for a state in the LSM store.
func (s *State) walkDisk(r keyRange, revision uint64, f func(key string, it *item) bool) {
	now, gone := s.keys.disk.cursor(r), new(cursor[*item])
	if revision < s.Revision {
		gone = s.gone.disk.cursor(r)
	}
	for more, moreGone := now.next(), gone.next(); more || moreGone; {
		c, hasMore := gone, &moreGone
		if more && (!moreGone || now.key < gone.key) {
			c, hasMore = now, &more
		}
		if it := s.log.back(c.value, revision); it != nil && !f(c.key, it) {
			return
		}
		*hasMore = c.next()
	}
}
