package main

import (
	"bytes"
	"errors"
	"io/fs"
	"log"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
)

// A store keeps slots in memory, and appends each change to a file. Concurrent changes share a
// sync. Any error of the disk makes the process exit.
type store struct {
	path         string
	compactAfter int

	syncMu sync.Mutex // held during a sync, and taken before mu
	synced uint64     // the number of changes that are durable

	mu         sync.Mutex
	slots      map[string]slot
	file       *os.File // replaced only with both locks held
	written    uint64   // the number of changes
	appended   int      // the number of changes since the last compaction began
	compacting bool
	tail       []byte // the records that were appended during the compaction
}

// A change is a record in the file. The last one for a key counts.
type change struct {
	Key  string
	Slot slot
}

// openStore reads the file in dir, up to the first torn record.
func openStore(dir string, compactAfter int) *store {
	s := &store{path: filepath.Join(dir, "slots"), compactAfter: compactAfter, slots: map[string]slot{}}
	data, err := os.ReadFile(s.path)
	if !errors.Is(err, fs.ErrNotExist) {
		check(err)
	}
	for r := bytes.NewReader(data); ; {
		var c change
		before := r.Len()
		if readRecord(r, &c) != nil || planted == longRecord && before-r.Len() > 64<<10 {
			break
		}
		s.slots[c.Key] = c.Slot
	}
	// Rewriting drops a torn tail. It also saves records that a failed sync left in the page cache
	// only, which another sync would not.
	f := s.writeCopy(s.slots)
	check(f.Sync())
	s.install(f)
	log.Printf("starting with %d keys", len(s.slots))
	return s
}

// get returns a key's slot, which may not be durable yet.
func (s *store) get(key string) slot {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.slots[key]
}

// update calls f with a key's slot. If f returns true, update waits until the slot is durable.
func (s *store) update(key string, f func(*slot) bool) {
	s.mu.Lock()
	sl := s.slots[key]
	save := f(&sl)
	s.slots[key] = sl
	if save {
		s.append(change{key, sl})
	}
	n := s.written
	s.mu.Unlock()
	if save {
		s.sync(n)
	}
}

// append writes a change. The caller must hold s.mu.
func (s *store) append(c change) {
	record := appendRecord(nil, c)
	_, err := s.file.Write(record)
	check(err)
	s.written++
	s.appended++
	if s.compacting {
		s.tail = append(s.tail, record...)
	} else if s.appended >= s.compactAfter {
		s.compacting, s.appended = true, 0
		go s.compact(maps.Clone(s.slots))
	}
}

// sync returns once the first n changes are durable.
func (s *store) sync(n uint64) {
	s.syncMu.Lock()
	defer s.syncMu.Unlock()
	if s.synced >= n {
		return
	}
	covered := s.changes()
	check(s.file.Sync())
	s.synced = covered
}

func (s *store) changes() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.written
}

// compact replaces the file with one record for each of the slots, and the changes since then.
func (s *store) compact(slots map[string]slot) {
	if planted == tombstoneDropped {
		s.dropDeleted(slots)
	}
	f := s.writeCopy(slots)
	syncCopy(f)

	s.syncMu.Lock()
	defer s.syncMu.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.tail) > 0 && planted != compactionLosesTail {
		_, err := f.Write(s.tail)
		check(err)
		syncCopy(f)
	}
	check(s.file.Close())
	s.install(f)
	s.synced, s.compacting, s.tail = s.written, false, nil
}

// dropDeleted forgets the keys that were deleted, unless they have changed since slots was copied.
func (s *store) dropDeleted(slots map[string]slot) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for key, sl := range slots {
		if !sl.Value.Exists && sl.Accepted != (ballot{}) && s.slots[key].Promised == sl.Promised {
			delete(slots, key)
			delete(s.slots, key)
		}
	}
}

// writeCopy writes slots to a temporary file.
func (s *store) writeCopy(slots map[string]slot) *os.File {
	var data []byte
	for _, key := range slices.Sorted(maps.Keys(slots)) {
		data = appendRecord(data, change{key, slots[key]})
	}
	f, err := os.Create(s.path + ".tmp")
	check(err)
	_, err = f.Write(data)
	check(err)
	return f
}

// syncCopy makes the output of a compaction durable.
func syncCopy(f *os.File) {
	if planted != compactionNoSync {
		check(f.Sync())
	}
}

// install makes the temporary file f the store's file.
func (s *store) install(f *os.File) {
	check(os.Rename(f.Name(), s.path))
	dir, err := os.Open(filepath.Dir(s.path))
	check(err)
	check(dir.Sync())
	check(dir.Close())
	s.file = f
}
