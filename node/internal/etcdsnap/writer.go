package etcdsnap

import (
	"cmp"

	bolt "go.etcd.io/bbolt"
	"google.golang.org/protobuf/proto"
)

// batchBytes is how much a writer puts into one transaction, which bbolt keeps in memory.
const batchBytes = 4 << 20

// A writer fills a new database. It remembers its first error, so that callers check once.
type writer struct {
	db      *bolt.DB
	pending []record
	bytes   int // in pending
	err     error
}

type record struct {
	bucket     string
	key, value []byte
}

// newWriter makes a database with etcd's buckets in an empty file. The caller syncs the file.
func newWriter(path string) (*writer, error) {
	db, err := bolt.Open(path, 0o600, &bolt.Options{NoSync: true})
	if err != nil {
		return nil, err
	}
	w := &writer{db: db}
	w.err = db.Update(func(tx *bolt.Tx) error {
		for _, name := range allBuckets {
			if _, err := tx.CreateBucket([]byte(name)); err != nil {
				return err
			}
		}
		return nil
	})
	return w, nil
}

func (w *writer) put(bucket string, key, value []byte) {
	w.pending = append(w.pending, record{bucket, key, value})
	if w.bytes += len(key) + len(value); w.bytes >= batchBytes {
		w.flush()
	}
}

func (w *writer) putMessage(bucket string, key []byte, m proto.Message) {
	value, err := proto.Marshal(m)
	w.err = cmp.Or(w.err, err)
	w.put(bucket, key, value)
}

func (w *writer) flush() {
	records := w.pending
	w.pending, w.bytes = nil, 0
	if w.err != nil {
		return
	}
	w.err = w.db.Update(func(tx *bolt.Tx) error {
		tx.Bucket([]byte(keyBucket)).FillPercent = 1 // revisions are only ever appended
		for _, r := range records {
			if err := tx.Bucket([]byte(r.bucket)).Put(r.key, r.value); err != nil {
				return err
			}
		}
		return nil
	})
}

// close finishes the database, and returns how many bytes of the file it uses.
func (w *writer) close() (size int64, err error) {
	w.flush()
	err = w.db.View(func(tx *bolt.Tx) error { size = tx.Size(); return nil })
	return size, cmp.Or(w.err, err, w.db.Close())
}
