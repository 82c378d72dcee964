package objectstore

import (
	"crypto/md5"
	"fmt"
	"net/http"
	"time"

	"github.com/tidwall/btree"
)

// maxData limits all objects and parts, in bytes.
const maxData = 1 << 30

// A store holds the buckets, and executes the operations. It is not safe for concurrent use.
type store struct {
	buckets map[string]*bucketState
	begun   int // uploads
	size    int // of all objects and parts
}

type bucketState struct {
	created  time.Time
	location string
	objects  btree.Map[string, *object]
	uploads  map[string]*upload // by their IDs
}

// An object is an object or a part of one. It never changes once it is stored.
type object struct {
	data       []byte
	etag       string // with its quotes
	checksum   checksum
	attributes http.Header
	modified   time.Time
	// An object from a multipart upload has that upload's ID, and the parts that it consists of.
	uploadID string
	parts    []*object
}

func newObject(data []byte, c checksum, attributes http.Header) *object {
	return &object{data: data, etag: fmt.Sprintf(`"%x"`, md5.Sum(data)), checksum: c, attributes: attributes, modified: now()}
}

// now returns the time, as precisely as S3 keeps it.
func now() time.Time { return time.Now().UTC().Truncate(time.Second) }

// size returns 0 for a nil object.
func (o *object) size() int {
	if o == nil {
		return 0
	}
	return len(o.data)
}

// execute returns the response to a request that has been routed.
func (s *store) execute(r *request) (response, error) {
	if r.resource() != onService && s.buckets[r.bucket] == nil && !r.operation.createsBucket {
		return response{}, errNoSuchBucket
	}
	return r.operation.serve(s, r)
}

func (s *store) find(bucket, key string) (*object, error) {
	if s.buckets[bucket] == nil {
		return nil, errNoSuchBucket
	}
	if o, ok := s.buckets[bucket].objects.Get(key); ok {
		return o, nil
	}
	return nil, errNoSuchKey
}

// grow accounts for more data, if there is room for it.
func (s *store) grow(by int) error {
	if s.size+by > maxData {
		return unsupportedError(fmt.Sprintf("storing over %d MiB in total", maxData>>20))
	}
	s.size += by
	return nil
}

// put stores the object of a request, if its conditions hold.
func (s *store) put(r *request, o *object) error {
	if err := s.checkWrite(r); err != nil {
		return err
	}
	old, _ := s.find(r.bucket, r.key) // there may be none
	if err := s.grow(o.size() - old.size()); err != nil {
		return err
	}
	s.buckets[r.bucket].objects.Set(r.key, o)
	return nil
}

func (s *store) remove(bucket, key string) {
	old, _ := s.buckets[bucket].objects.Delete(key)
	s.size -= old.size()
}
