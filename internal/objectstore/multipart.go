package objectstore

import (
	"cmp"
	"crypto/md5"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/johannesboyne/gofakes3"
)

// minPart is the least size of each part but the last.
const minPart = 5 << 20

// An upload is a multipart upload in progress.
type upload struct {
	id          gofakes3.UploadID
	bucket, key string
	headers     map[string]string
	began       time.Time
	parts       map[int]*object
}

func (s *store) findUpload(bucket, key string, id gofakes3.UploadID) (*upload, error) {
	if u := s.uploads[id]; u != nil && u.bucket == bucket && u.key == key && s.buckets[bucket] != nil {
		return u, nil
	}
	return nil, gofakes3.ErrNoSuchUpload
}

func (s *store) CreateMultipartUpload(bucket, key string, _ map[string]string) (gofakes3.UploadID, error) {
	s.begun++
	id := gofakes3.UploadID(fmt.Sprintf("%012d", s.begun))
	s.uploads[id] = &upload{id, bucket, key, s.headers(), time.Now().UTC(), make(map[int]*object)}
	return id, nil
}

func (s *store) UploadPart(bucket, key string, id gofakes3.UploadID, number int, _ int64, body io.Reader) (etag string, _ error) {
	u, missing := s.findUpload(bucket, key, id)
	data, err := io.ReadAll(body)
	if err := cmp.Or(missing, err); err != nil {
		return "", err
	}
	if old := u.parts[number]; old != nil {
		s.size -= len(old.data)
	}
	u.parts[number], s.size = newObject(data, nil), s.size+len(data)
	return u.parts[number].etag, nil
}

func (s *store) AbortMultipartUpload(bucket, key string, id gofakes3.UploadID) error {
	u, err := s.findUpload(bucket, key, id)
	if err != nil {
		return err
	}
	for _, part := range u.parts {
		s.size -= len(part.data)
	}
	delete(s.uploads, id)
	return nil
}

func (s *store) CompleteMultipartUpload(bucket, key string, id gofakes3.UploadID, in *gofakes3.CompleteMultipartUploadRequest) (_ gofakes3.VersionID, etag string, _ error) {
	u, err := s.findUpload(bucket, key, id)
	if err != nil || len(in.Parts) == 0 {
		return "", "", cmp.Or(err, error(gofakes3.ErrMalformedXML))
	}
	var data, sums []byte
	for i, listed := range in.Parts {
		part, last := u.parts[listed.PartNumber], i == len(in.Parts)-1
		switch {
		case !last && in.Parts[i+1].PartNumber <= listed.PartNumber:
			return "", "", gofakes3.ErrInvalidPartOrder
		case part == nil || !part.matches(listed.ETag):
			return "", "", gofakes3.ErrInvalidPart
		case !last && len(part.data) < minPart:
			return "", "", gofakes3.ErrorMessagef("EntityTooSmall", "Each part but the last must have at least %d MiB.", minPart>>20)
		}
		sum := md5.Sum(part.data)
		data, sums = append(data, part.data...), append(sums, sum[:]...)
	}
	o := &object{data, fmt.Sprintf(`"%x-%d"`, md5.Sum(sums), len(in.Parts)), u.headers, u.began.Truncate(time.Second)}
	s.put(bucket, key, o)
	return "", o.etag, s.AbortMultipartUpload(bucket, key, id)
}

func (s *store) ListParts(bucket, key string, id gofakes3.UploadID, after int, limit int64) (*gofakes3.ListMultipartUploadPartsResult, error) {
	u, err := s.findUpload(bucket, key, id)
	if err != nil {
		return nil, err
	}
	list := &gofakes3.ListMultipartUploadPartsResult{Bucket: bucket, Key: key, UploadID: id, PartNumberMarker: after, MaxParts: limit}
	for _, number := range slices.Sorted(maps.Keys(u.parts)) {
		if list.IsTruncated = int64(len(list.Parts)) == limit; list.IsTruncated {
			break
		}
		if part := u.parts[number]; number > after {
			list.NextPartNumberMarker = number
			list.Parts = append(list.Parts, gofakes3.ListMultipartUploadPartItem{
				PartNumber: number, ETag: part.etag, Size: int64(len(part.data)), LastModified: gofakes3.NewContentTime(part.modified),
			})
		}
	}
	return list, nil
}

func (s *store) ListMultipartUploads(bucket string, after *gofakes3.UploadListMarker, p gofakes3.Prefix, limit int64) (*gofakes3.ListMultipartUploadsResult, error) {
	list := &gofakes3.ListMultipartUploadsResult{Bucket: bucket, Prefix: p.Prefix, MaxUploads: limit}
	inOrder := func(a, b *upload) int { return cmp.Or(cmp.Compare(a.key, b.key), cmp.Compare(a.id, b.id)) }
	for _, u := range slices.SortedFunc(maps.Values(s.uploads), inOrder) {
		listed := after != nil && inOrder(u, &upload{key: after.Object, id: cmp.Or(after.UploadID, u.id)}) <= 0
		if listed || u.bucket != bucket || !strings.HasPrefix(u.key, p.Prefix) {
			continue
		}
		if list.IsTruncated = int64(len(list.Uploads)) == limit; list.IsTruncated {
			break
		}
		list.NextKeyMarker, list.NextUploadIDMarker = u.key, u.id
		list.Uploads = append(list.Uploads, gofakes3.ListMultipartUploadItem{Key: u.key, UploadID: u.id, Initiated: gofakes3.NewContentTime(u.began)})
	}
	return list, nil
}
