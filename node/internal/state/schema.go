package state

import (
	"encoding/binary"
	"fmt"

	"rift/node/internal/codec"
	"rift/node/internal/lsm"
	"rift/node/values"
)

// The tables of a state in the LSM store. No other process reads them, so their format may change.
const (
	keysTable lsm.Table = iota
	goneTable
	expiringTable
	boundTable
	recordsTable
	changesTable // by place
	valuesTable  // long values, by the place of their item
)

// longValue is the length from which a value is stored apart from its item. It is then written
// once, and read only when somebody asks for it.
const longValue = 512

// A schema says how a table is stored.
type schema[V any] struct {
	id     lsm.Table
	encode func(b []byte, v V) []byte
	decode func(encoded string, from *lsm.Snapshot) V
	only   func(key string) bool // if not nil, other keys stay in the buffer
}

func (s *schema[V]) stores(key string) bool { return s.only == nil || s.only(key) }

func setSchema(id lsm.Table) *schema[struct{}] {
	return &schema[struct{}]{
		id:     id,
		encode: func(b []byte, _ struct{}) []byte { return b },
		decode: func(string, *lsm.Snapshot) struct{} { return struct{}{} },
	}
}

func textSchema(id lsm.Table, only func(key string) bool) *schema[string] {
	return &schema[string]{
		id:     id,
		encode: func(b []byte, text string) []byte { return append(b, text...) },
		decode: func(text string, _ *lsm.Snapshot) string { return text },
		only:   only,
	}
}

func itemSchema(id lsm.Table) *schema[*item] {
	return &schema[*item]{id: id, encode: appendRow, decode: func(encoded string, from *lsm.Snapshot) *item {
		r := row(encoded)
		return r.item(from)
	}}
}

var changeSchema = &schema[*change]{
	id: changesTable,
	encode: func(b []byte, c *change) []byte {
		if b = appendRow(codec.AppendString(b, c.key), c.now); c.before != nil {
			b = appendRow(b, c.before)
		}
		return b
	},
	decode: func(encoded string, from *lsm.Snapshot) *change {
		r := row(encoded)
		c := &change{key: r.text(r.number()), now: r.item(from)}
		if r != "" {
			c.before = r.item(from)
		}
		return c
	},
}

// numberKey returns a key that sorts as the number does.
func numberKey(n uint64) string {
	var b [8]byte
	binary.BigEndian.PutUint64(b[:], n)
	return string(b[:])
}

func appendRow(b []byte, it *item) []byte {
	for _, n := range [...]uint64{it.created, it.revision, it.version, it.expires, it.lease, it.origin, it.hash, uint64(it.link)} {
		b = binary.AppendUvarint(b, n)
	}
	b = binary.AppendUvarint(codec.AppendString(b, it.contentType), uint64(it.value.Len()))
	if it.value.Len() >= longValue {
		return b
	}
	return append(b, it.value.String()...)
}

// A row is what is left to decode of a stored value. The store has authenticated it.
type row string

func (r *row) number() (n uint64) {
	for i := 0; ; i++ {
		b := (*r)[i]
		if n |= uint64(b&0x7f) << (7 * i); b < 0x80 {
			*r = (*r)[i+1:]
			return n
		}
	}
}

func (r *row) text(length uint64) string {
	text := (*r)[:length]
	*r = (*r)[length:]
	return string(text)
}

// item is the inverse of appendRow.
func (r *row) item(from *lsm.Snapshot) *item {
	it := &item{
		created: r.number(), revision: r.number(), version: r.number(), expires: r.number(),
		lease: r.number(), origin: r.number(), hash: r.number(), link: link(r.number()),
		contentType: r.text(r.number()),
	}
	if length := r.number(); length < longValue {
		it.value = values.Of(r.text(length))
	} else {
		it.value = values.Lazy(int(length), func() string { return readValue(from, it.link.place()) })
	}
	return it
}

func readValue(from *lsm.Snapshot, place uint64) string {
	text, ok := from.Get(valuesTable, numberKey(place))
	if !ok {
		panic(fmt.Sprintf("the LSM store has an item without its value, at place %d", place))
	}
	return text
}
