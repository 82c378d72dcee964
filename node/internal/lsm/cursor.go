package lsm

// A cursor reads ahead in pages, each twice as long as the last, up to these limits.
const (
	minPageEntries = 16
	maxPageEntries = 2048
	maxPageBytes   = 256 << 10
)

// A Cursor reads a range of a table in order. It holds no iterator of the engine between calls, so
// a slow reader pins no memory tables, and there is nothing to close.
type Cursor struct {
	Key, Value string // set by Next

	snapshot *Snapshot
	from, to []byte // the range after the page; from is nil if it is empty
	page     []entry
	used     int // entries of the page that Next has returned
}

type entry struct{ key, value string }

// Scan returns a cursor before the keys in [from, to). An empty to is the end of the table.
func (s *Snapshot) Scan(t Table, from, to string) *Cursor {
	switch {
	case to == "":
		return &Cursor{snapshot: s, from: s.key(t, from), to: s.key(t+1, "")}
	case from < to:
		return &Cursor{snapshot: s, from: s.key(t, from), to: s.key(t, to)}
	}
	return &Cursor{}
}

// Next moves to the next key, and reports whether there is one.
func (c *Cursor) Next() bool {
	if c.used == len(c.page) && c.from != nil {
		c.snapshot.read(c.readPage)
	}
	if c.used == len(c.page) {
		return false
	}
	c.Key, c.Value = c.page[c.used].key, c.page[c.used].value
	c.used++
	return true
}

func (c *Cursor) readPage() error {
	from, size := c.from, 0
	limit := min(max(2*len(c.page), minPageEntries), maxPageEntries)
	c.from, c.page, c.used = nil, c.page[:0], 0
	return c.snapshot.view.scan(from, c.to, func(key, value []byte) bool {
		if len(c.page) == limit || size >= maxPageBytes {
			c.from = append(c.from, key...)
			return false
		}
		key = key[prefixLen:]
		both := string(key) + string(value) // one allocation
		c.page = append(c.page, entry{both[:len(key)], both[len(key):]})
		size += len(both)
		return true
	})
}
