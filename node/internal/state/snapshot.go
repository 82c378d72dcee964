package state

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"maps"
	"slices"

	"github.com/cespare/xxhash/v2"
	"github.com/hashicorp/raft"

	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/shard"
	"rift/node/values"
)

// One of these strings opens every snapshot; its last character is the version of the format.
const (
	snapshotMagic = "riftsnap4"
	// ownersMagic is for a state whose leases may have owners. The layout is the same, but older
	// programs must refuse it: they would ignore the owners, and apply later entries differently.
	ownersMagic = "riftsnap5"
)

// maxField bounds a length read from a snapshot, so that damage cannot exhaust the memory. Keys and
// values are far smaller.
const maxField = 16 << 20

// A snapshot is an immutable state on its way to disk (raft.FSMSnapshot).
type snapshot struct {
	*State
	trace *Tracer
	store *Store
}

// Persist writes the state. It fails if the LSM store has failed, since the state may then lack
// entries that Raft considers applied.
func (s snapshot) Persist(sink raft.SnapshotSink) error {
	s.trace.state("snapshot", s.State)
	if err := s.store.guard(func() error { return s.State.Persist(sink) }); err != nil {
		return err
	}
	s.trace.state("snapshot-end", s.State)
	return nil
}

// Release does nothing: the garbage collector does.
func (snapshot) Release() {}

// Persist writes the state, and finishes the snapshot.
func (s *State) Persist(sink raft.SnapshotSink) error {
	if err := s.WriteSnapshot(sink); err != nil {
		return errors.Join(fmt.Errorf("write snapshot: %w", err), sink.Cancel())
	}
	return sink.Close()
}

// WriteSnapshot streams the state: magic, header, members and records; then each key as of the last
// compaction, in key order; then every later change in order, which a reader replays. Numbers are
// unsigned varints, and strings are prefixed with their length. An eight-byte xxHash64 of
// everything comes last. Raft's snapshot store has its own checksum, but verifies it only when
// opening a snapshot, not for the data that it then sends to other nodes.
func (s *State) WriteSnapshot(w io.Writer) error {
	sum := xxhash.New()
	if err := s.writeContent(bufio.NewWriterSize(io.MultiWriter(w, sum), 64<<10)); err != nil {
		return err
	}
	_, err := w.Write(binary.BigEndian.AppendUint64(nil, sum.Sum64()))
	return err
}

func (s *State) writeContent(to *bufio.Writer) error {
	w := snapshotWriter{Writer: to, origins: s.Shards != nil}
	if s.Format() >= command.Format4 {
		w.WriteString(ownersMagic)
	} else {
		w.WriteString(snapshotMagic)
	}
	w.numbers(s.Index, s.Revision, s.clock, s.log.compacted, s.log.forgotten)
	w.text(s.Cluster)
	w.numbers(uint64(len(s.Members)))
	for _, id := range slices.Sorted(maps.Keys(s.Members)) {
		w.text(id)
		w.text(s.Members[id])
	}
	w.numbers(uint64(s.records.Len()))
	s.records.Scan(func(key, v string) bool {
		w.text(key)
		w.text(v)
		return true
	})
	s.walk(kv.Range{}, s.log.compacted, func(key string, it *item) bool { w.item(key, it); return true })
	w.item("", &item{}) // an empty tombstone marks the end
	w.numbers(s.log.next - s.log.first)
	for c := range s.log.since(s.log.first) {
		w.item(c.key, c.now)
	}
	return w.Flush() // a bufio.Writer remembers its first error
}

type snapshotWriter struct {
	*bufio.Writer
	scratch []byte
	origins bool // items end with their origin, as they do in a group of shards
}

func (w *snapshotWriter) numbers(numbers ...uint64) {
	w.scratch = w.scratch[:0]
	for _, v := range numbers {
		w.scratch = binary.AppendUvarint(w.scratch, v)
	}
	w.Write(w.scratch)
}

func (w *snapshotWriter) text(v string) {
	w.numbers(uint64(len(v)))
	w.WriteString(v)
}

// item writes a key with its item; that of a removal has version 0.
func (w *snapshotWriter) item(key string, it *item) {
	w.text(key)
	w.text(it.value.String())
	w.text(it.contentType)
	w.numbers(it.created, it.revision, it.version, it.expires, it.lease)
	if w.origins {
		w.numbers(it.origin)
	}
}

// ReadSnapshot is the inverse of WriteSnapshot. It keeps the state in the store, or in memory if
// that is nil. It fails if the snapshot is damaged.
func ReadSnapshot(source io.Reader, store *Store) (*State, error) {
	return defects{}.readSnapshot(source, store)
}

func (d defects) readSnapshot(source io.Reader, store *Store) (s *State, err error) {
	empty := store.newState()
	err = store.guard(func() (err error) {
		s, err = d.fill(empty, newSnapshotReader(source))
		return err
	})
	if err != nil {
		empty.discard()
	}
	return s, err
}

// fill reads a snapshot into an empty state.
func (d defects) fill(s *State, r *snapshotReader) (*State, error) {
	if err := r.header(s); err != nil {
		return nil, err
	}
	t := s.transition()
	t.flushes = true
	r.records(t, t.setRecord)
	// Stop if the disk fails: the values may not fit in memory.
	r.items(func(key string, it item) {
		t.load(key, it)
		r.err = s.values.Err()
	}, func(key string, it item) {
		if it.version == 0 {
			t.remove(key, it.revision)
		} else {
			t.set(key, it)
		}
		r.err = s.values.Err()
	})
	r.checksum()
	if r.err != nil && !d.TornSnapshot {
		return nil, fmt.Errorf("read snapshot: %w", r.err)
	}
	s = t.commit()
	if err := s.decodeRecords(); err != nil && !d.TornSnapshot {
		return nil, fmt.Errorf("read snapshot: %w", err)
	}
	if d.SnapshotDrop {
		s.dropNewest()
	}
	return s, nil
}

// decodeRecords sets the fields that hold a record ready for use.
func (s *State) decodeRecords() error {
	return errors.Join(s.readPolicy(), s.readSpaceRecord(), s.readGaps())
}

// A snapshotReader remembers its first error, so that callers check once.
type snapshotReader struct {
	source  *bufio.Reader
	sum     xxhash.Digest // of what has been read
	scratch []byte
	origins bool // as in snapshotWriter
	err     error
}

func newSnapshotReader(source io.Reader) *snapshotReader {
	r := &snapshotReader{source: bufio.NewReaderSize(source, 64<<10)}
	r.sum.Reset()
	return r
}

// header reads what precedes the records into s. It fails only if this is no snapshot at all.
func (r *snapshotReader) header(s *State) error {
	if magic := string(r.bytes(uint64(len(snapshotMagic)))); magic != snapshotMagic && magic != ownersMagic {
		return fmt.Errorf("not a snapshot that this version can read: it begins with %q", magic)
	}
	s.Index, s.Revision, s.clock = r.number(), r.number(), r.number()
	s.log.compacted, s.log.forgotten = r.number(), r.number()
	s.log.all = s.log.forgotten
	s.Cluster = r.text()
	r.each(func() { id := r.text(); s.Members[id] = r.text() })
	return nil
}

// records calls set for each record. It must put that of the shards into t.
func (r *snapshotReader) records(t *transition, set func(key, v string)) {
	r.each(func() {
		if key, v := r.text(), r.text(); r.err == nil {
			set(key, v)
		}
	})
	r.err = cmp.Or(r.err, t.readShards())
	r.origins = t.next.Shards != nil
}

// items calls old for each key as of the last compaction, and then changed for each change since.
func (r *snapshotReader) items(old, changed func(key string, it item)) {
	for key, it := r.item(); it.version > 0 && r.err == nil; key, it = r.item() {
		old(key, it)
	}
	r.each(func() {
		if key, it := r.item(); r.err == nil {
			changed(key, it)
		}
	})
}

// ReadByte is for binary.ReadUvarint.
func (r *snapshotReader) ReadByte() (byte, error) {
	b, err := r.source.ReadByte()
	if err == nil {
		r.sum.Write([]byte{b})
	}
	return b, err
}

func (r *snapshotReader) number() uint64 {
	if r.err != nil {
		return 0
	}
	v, err := binary.ReadUvarint(r)
	r.err = err
	return v
}

// each calls f for each element of a list, until the first error. After an error, reads return
// empty values.
func (r *snapshotReader) each(f func()) {
	for n := r.number(); n > 0 && r.err == nil; n-- {
		f()
	}
}

func (r *snapshotReader) item() (string, item) {
	key, it := r.text(), item{
		value: values.Of(r.text()), contentType: r.text(), created: r.number(),
		revision: r.number(), version: r.number(), expires: r.number(), lease: r.number(),
	}
	if r.origins {
		it.origin = r.number()
	}
	return key, it
}

func (r *snapshotReader) text() string { return string(r.bytes(r.number())) }

// bytes reads n bytes, which are valid until the next call.
func (r *snapshotReader) bytes(n uint64) []byte {
	if r.err == nil && n > maxField {
		r.err = fmt.Errorf("damaged: a field has %d bytes", n)
	}
	if r.err != nil {
		return nil
	}
	r.scratch = slices.Grow(r.scratch[:0], int(n))
	b := r.scratch[:n]
	_, r.err = io.ReadFull(r.source, b)
	r.sum.Write(b)
	return b
}

// checksum reads the checksum of all that has been read so far, and compares.
func (r *snapshotReader) checksum() {
	is := r.sum.Sum64()
	if stored := r.bytes(8); r.err == nil && binary.BigEndian.Uint64(stored) != is {
		r.err = fmt.Errorf("damaged: the stored checksum is %x, but the content has %x", binary.BigEndian.Uint64(stored), is)
	}
}

// A Summary describes the content of a snapshot.
type Summary struct {
	Revision uint64
	Keys     int
	Shards   *shard.Ownership // nil unless the snapshot is of a group of shards
	Map      string           // the value of shard.MapKey, which a metadata group has
}

// CheckSnapshot reads a whole snapshot without building its state, and describes it. It takes about
// ten bytes of memory for each version of a key.
func CheckSnapshot(source io.Reader) (Summary, error) {
	r, s := newSnapshotReader(source), newState()
	if err := r.header(s); err != nil {
		return Summary{}, err
	}
	t := s.transition()
	r.records(t, func(key, v string) {
		if !isBulkRecord(key) {
			t.setRecord(key, v)
		}
	})
	counter := keyCounter{seed: maphash.MakeSeed()}
	summary := Summary{Revision: s.Revision, Shards: t.next.Shards}
	add := func(key string, it item) {
		if counter.add(key, it); key == shard.MapKey {
			summary.Map = it.value.String()
		}
	}
	r.items(add, add)
	if r.checksum(); r.err == nil {
		r.err = t.commit().decodeRecords()
	}
	if r.err != nil {
		return Summary{}, fmt.Errorf("read snapshot: %w", r.err)
	}
	summary.Keys = counter.count()
	return summary, nil
}

// A keyCounter counts the keys that exist after a series of writes and removals. It tells keys
// apart by their hashes.
type keyCounter struct {
	seed maphash.Seed
	// The changes in their order, by the low byte of the hash. That byte is replaced by 1 for a
	// write and 0 for a removal. A map of all hashes would take three times the memory.
	buckets [256][]uint64
}

func (c *keyCounter) add(key string, it item) {
	h := maphash.String(c.seed, key)
	c.buckets[byte(h)] = append(c.buckets[byte(h)], h&^0xff|min(it.version, 1))
}

func (c *keyCounter) count() (n int) {
	exists := map[uint64]bool{}
	for _, bucket := range &c.buckets {
		for _, h := range bucket {
			if h&1 == 1 {
				exists[h] = true
			} else {
				delete(exists, h|1)
			}
		}
		n += len(exists)
		clear(exists)
	}
	return n
}
