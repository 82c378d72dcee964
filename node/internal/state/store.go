package state

import (
	"errors"
	"fmt"

	"rift/node/internal/lsm"
	"rift/node/values"
)

// A Store keeps states on the disk while a node runs: their long values, or all of them. A nil
// Store keeps everything in memory.
type Store struct {
	values *values.Store
	db     *lsm.DB
	limits diskLimits
}

// StoreOptions say what a Store keeps, and where.
type StoreOptions struct {
	Dir        string // its content is removed; "": there is no disk
	LSM        bool   // keep whole states
	SpillBytes uint64 // otherwise, keep values of at least this length; 0: none
}

// OpenStore returns an empty Store. When the disk fails, it calls failed from any goroutine, which
// must not block. A goroutine that then needs the disk to read a state ends.
func OpenStore(o StoreOptions, failed func(error)) (*Store, error) {
	switch {
	case o.Dir == "" && o.LSM:
		return nil, errors.New("storage: lsm needs a data directory on a disk")
	case o.Dir == "":
		return nil, nil
	case o.LSM:
		db, err := lsm.Open(o.Dir, failed)
		if err != nil {
			return nil, fmt.Errorf("make the LSM store: %w", err)
		}
		return &Store{db: db, limits: diskLimits{bufferBytes, maxDiskKeys}}, nil
	}
	kept, err := values.Open(o.Dir, int(o.SpillBytes), failed)
	if err != nil {
		return nil, fmt.Errorf("remove the values of an earlier process: %w", err)
	}
	return &Store{values: kept}, nil
}

func (st *Store) newState() *State {
	if st == nil {
		return newState()
	}
	if st.db != nil {
		return newDiskState(st.db, st.limits)
	}
	s := newState()
	s.values = st.values
	return s
}

func (st *Store) isLSM() bool { return st != nil && st.db != nil }

// guard calls f. If the LSM store has failed, or does meanwhile, it returns that error.
func (st *Store) guard(f func() error) error {
	if !st.isLSM() {
		return f()
	}
	return st.db.Guard(f)
}

// ValueBytes returns the size of the long values that states in memory have on the disk, including
// those that the next garbage collection frees.
func (st *Store) ValueBytes() uint64 {
	if st == nil {
		return 0
	}
	return st.values.Held()
}

// Close ends the use of the disk.
func (st *Store) Close() error {
	if st == nil {
		return nil
	}
	return errors.Join(st.values.Close(), st.db.Close())
}
