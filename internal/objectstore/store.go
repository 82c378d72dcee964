package objectstore

import (
	"bytes"
	"crypto/md5"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/tidwall/btree"
)

// A store holds the buckets. Its exported methods implement [gofakes3.Backend] and
// [gofakes3.MultipartBackend]. It is not safe for concurrent use.
type store struct {
	created time.Time
	buckets map[string]*btree.Map[string, *object]
	uploads map[gofakes3.UploadID]*upload
	begun   int      // uploads
	size    int      // of all objects and parts
	request *request // the one being served
}

var _ gofakes3.MultipartBackend = (*store)(nil)

// An object is an object or a part of one. It never changes.
type object struct {
	data     []byte
	etag     string // with its quotes
	headers  map[string]string
	modified time.Time
}

func newStore() *store {
	return &store{created: time.Now().UTC(), buckets: make(map[string]*btree.Map[string, *object]), uploads: make(map[gofakes3.UploadID]*upload)}
}

func newObject(data []byte, headers map[string]string) *object {
	sum := md5.Sum(data)
	return &object{data, gofakes3.FormatETag(sum[:]), headers, time.Now().UTC().Truncate(time.Second)}
}

var storedHeaders = strings.Fields("x-amz-meta- content-type content-encoding content-disposition content-language cache-control expires")

// headers returns those of the current request that are stored with its object.
func (s *store) headers() map[string]string {
	kept := map[string]string{"Content-Type": "binary/octet-stream"}
	for name, values := range s.request.Header {
		value := strings.Join(values, ",")
		if name == "Content-Encoding" {
			value = strings.Trim(strings.Replace(value, "aws-chunked", "", 1), ", ")
		}
		if hasPrefixIn(name, storedHeaders) && (value != "" || values[0] == "") {
			kept[name] = value
		}
	}
	return kept
}

func (s *store) find(bucket, key string) (*object, error) {
	if s.buckets[bucket] == nil {
		return nil, gofakes3.BucketNotFound(bucket)
	}
	if o, ok := s.buckets[bucket].Get(key); ok {
		return o, nil
	}
	return nil, gofakes3.KeyNotFound(key)
}

func (s *store) put(bucket, key string, o *object) {
	s.remove(bucket, key)
	s.buckets[bucket].Set(key, o)
	s.size += len(o.data)
}

func (s *store) remove(bucket, key string) {
	if old, ok := s.buckets[bucket].Delete(key); ok {
		s.size -= len(old.data)
	}
}

func (s *store) ListBuckets() (all []gofakes3.BucketInfo, _ error) {
	for _, name := range slices.Sorted(maps.Keys(s.buckets)) {
		all = append(all, gofakes3.BucketInfo{Name: name, CreationDate: gofakes3.NewContentTime(s.created)})
	}
	return all, nil
}

// CreateBucket accepts a bucket that exists, as S3 does in us-east-1.
func (s *store) CreateBucket(name string) error {
	if s.buckets[name] == nil {
		s.buckets[name] = new(btree.Map[string, *object])
	}
	return nil
}

func (s *store) BucketExists(name string) (bool, error) { return s.buckets[name] != nil, nil }

func (s *store) DeleteBucket(name string) error {
	if s.buckets[name].Len() > 0 {
		return gofakes3.ResourceError(gofakes3.ErrBucketNotEmpty, name)
	}
	delete(s.buckets, name)
	return nil
}

// ForceDeleteBucket does nothing, since S3 ignores the header that asks for it.
func (s *store) ForceDeleteBucket(string) error { return nil }

// ListBucket counts a common prefix as one key, and lists it only if it comes after the marker.
func (s *store) ListBucket(name string, p *gofakes3.Prefix, page gofakes3.ListBucketPage) (*gofakes3.ObjectList, error) {
	list, last := gofakes3.NewObjectList(), page.Marker
	s.buckets[name].Ascend(max(p.Prefix, page.Marker), func(key string, o *object) bool {
		rest, matches := strings.CutPrefix(key, p.Prefix)
		group, _, grouped := strings.Cut(rest, p.Delimiter)
		if grouped = grouped && p.HasDelimiter; grouped {
			key = p.Prefix + group + p.Delimiter
		}
		switch {
		case !matches || page.MaxKeys == 0:
			return false
		case key <= last:
			return true
		case int64(len(list.Contents)+len(list.CommonPrefixes)) == page.MaxKeys:
			list.IsTruncated, list.NextMarker = true, last
			return false
		case grouped:
			list.AddPrefix(key)
		default:
			list.Add(&gofakes3.Content{
				Key: key, ETag: o.etag, Size: int64(len(o.data)), LastModified: gofakes3.NewContentTime(o.modified), StorageClass: gofakes3.StorageStandard,
			})
		}
		last = key
		return true
	})
	return list, nil
}

func (s *store) GetObject(bucket, key string, wanted *gofakes3.ObjectRangeRequest) (*gofakes3.Object, error) {
	o, err := s.find(bucket, key)
	if err != nil {
		return nil, err
	}
	got, data := &gofakes3.Object{Name: key, Metadata: maps.Clone(o.headers), Size: int64(len(o.data))}, o.data
	if got.Metadata["Last-Modified"] = o.modified.Format(http.TimeFormat); wanted != nil {
		wanted.End = min(wanted.End, got.Size) // a range may be longer than the object
		if got.Range, err = wanted.Range(got.Size); err != nil {
			return nil, err
		}
		data = data[got.Range.Start:][:got.Range.Length]
	}
	got.Contents = io.NopCloser(bytes.NewReader(data))
	return got, nil
}

func (s *store) HeadObject(bucket, key string) (*gofakes3.Object, error) {
	return s.GetObject(bucket, key, nil)
}

func (s *store) PutObject(bucket, key string, _ map[string]string, body io.Reader, _ int64, _ *gofakes3.PutConditions) (none gofakes3.PutObjectResult, _ error) {
	data, err := io.ReadAll(body) // that verifies its Content-MD5
	if err == nil {
		s.put(bucket, key, newObject(data, s.headers()))
	}
	return none, err
}

func (s *store) CopyObject(fromBucket, fromKey, bucket, key string, _ map[string]string) (gofakes3.CopyObjectResult, error) {
	from, err := s.find(fromBucket, fromKey)
	if err != nil {
		return gofakes3.CopyObjectResult{}, err
	}
	o := newObject(from.data, from.headers)
	if s.request.Header.Get("X-Amz-Metadata-Directive") == "REPLACE" {
		o.headers = s.headers()
	}
	s.put(bucket, key, o)
	return gofakes3.CopyObjectResult{ETag: o.etag, LastModified: gofakes3.NewContentTime(o.modified)}, nil
}

func (s *store) DeleteObject(bucket, key string) (none gofakes3.ObjectDeleteResult, _ error) {
	s.remove(bucket, key)
	return none, nil
}

func (s *store) DeleteMulti(bucket string, keys ...string) (result gofakes3.MultiDeleteResult, _ error) {
	const maxDeletions = 1000
	if len(keys) > maxDeletions {
		return result, gofakes3.ErrMalformedXML
	}
	for _, key := range keys {
		s.remove(bucket, key)
		result.Deleted = append(result.Deleted, gofakes3.ObjectID{Key: key})
	}
	return result, nil
}
