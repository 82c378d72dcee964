package objectstore

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// An upload is a multipart upload in progress.
type upload struct {
	id, key    string
	attributes http.Header
	// Both are empty if its request has asked for no checksum.
	algorithm    algorithm
	checksumType string
	began        time.Time
	parts        map[int]*object
}

func (u *upload) size() (n int) {
	for _, part := range u.parts {
		n += part.size()
	}
	return n
}

func (s *store) findUpload(r *request) (*upload, error) {
	if u := s.buckets[r.bucket].uploads[r.query.Get("uploadId")]; u != nil && u.key == r.key {
		return u, nil
	}
	return nil, errNoSuchUpload
}

func (s *store) createUpload(r *request) (_ response, err error) {
	u := &upload{id: fmt.Sprintf("%012d", s.begun+1), key: r.key, began: now(), parts: make(map[int]*object)}
	if u.attributes, err = r.attributes(); err != nil {
		return response{}, err
	}
	if u.algorithm, err = parseAlgorithm(r.Header.Get(algorithmHeader)); err != nil {
		return response{}, err
	}
	allowed := checksumTypes(u.algorithm)
	if u.checksumType = cmp.Or(r.Header.Get(typeHeader), allowed[0]); !slices.Contains(allowed, u.checksumType) {
		return response{}, badRequest("InvalidRequest", "The checksum's type does not fit its algorithm.")
	}
	s.buckets[r.bucket].uploads[u.id], s.begun = u, s.begun+1
	got := document("InitiateMultipartUploadResult", struct {
		Bucket   string
		Key      keyText
		UploadID string `xml:"UploadId"`
	}{r.bucket, keyText(r.key), u.id})
	got.set(algorithmHeader, string(u.algorithm))
	got.set(typeHeader, u.checksumType)
	got.set(encryptionHeader, defaultEncryption)
	return got, nil
}

// checksumTypes returns those that an upload may have with an algorithm, the default first.
func checksumTypes(a algorithm) []string {
	switch {
	case a == "":
		return []string{""}
	case a == defaultAlgorithm:
		return []string{fullObject}
	case strings.HasPrefix(string(a), "CRC"):
		return []string{composite, fullObject}
	}
	return []string{composite}
}

func (r *request) partNumber() (int, error) {
	const most = 10_000
	n, err := r.number("partNumber", 0)
	if err != nil || n < 1 || n > most {
		return 0, invalidArgument("part number", r.query.Get("partNumber"))
	}
	return n, nil
}

// addPart stores some data as the part that a request names.
func (s *store) addPart(r *request, data []byte) (*object, error) {
	u, missing := s.findUpload(r)
	number, invalid := r.partNumber()
	if err := cmp.Or(invalid, missing); err != nil {
		return nil, err
	}
	c := r.checksum
	if u.algorithm != "" && c.algorithm != u.algorithm {
		if c.algorithm != "" || u.checksumType == composite && !r.operation.copies {
			return nil, badRequest("InvalidRequest", "Each part of this upload needs a %s checksum.", u.algorithm)
		}
		c = u.algorithm.of(data)
	}
	if err := s.grow(len(data) - u.parts[number].size()); err != nil {
		return nil, err
	}
	u.parts[number] = newObject(data, c, nil)
	return u.parts[number], nil
}

func (s *store) uploadPart(r *request) (response, error) {
	part, err := s.addPart(r, r.body)
	if err != nil {
		return response{}, err
	}
	return stored(part), nil
}

func (s *store) copyPart(r *request) (response, error) {
	from, err := s.source(r)
	if err != nil {
		return response{}, err
	}
	data := from.data
	if text := r.Header.Get(sourceHeader + "-Range"); text != "" {
		start, end, _ := strings.Cut(strings.TrimPrefix(text, "bytes="), "-")
		first, badStart := strconv.Atoi(start)
		last, badEnd := strconv.Atoi(end)
		if !byteRange.MatchString(text) || badStart != nil || badEnd != nil || last < first {
			return response{}, invalidArgument("source range", text)
		} else if last >= len(data) {
			return response{}, badRequest(errInvalidRange.code, "The range is outside the source.")
		}
		data = data[first : last+1]
	}
	part, err := s.addPart(r, data)
	if err != nil {
		return response{}, err
	}
	return document("CopyPartResult", copyResult{LastModified: timestamp(part.modified), ETag: part.etag, Checksum: part.checksum}), nil
}

func (s *store) abortUpload(r *request) (response, error) {
	u, err := s.findUpload(r)
	if err != nil {
		return response{}, err
	}
	s.size -= u.size()
	delete(s.buckets[r.bucket].uploads, u.id)
	return empty(http.StatusNoContent), nil
}

// An uploadSummary has the elements that describe an upload in both kinds of listing.
type uploadSummary struct {
	Key                             keyText
	UploadID                        string `xml:"UploadId"`
	Initiator, Owner                account
	StorageClass                    string
	ChecksumAlgorithm, ChecksumType string `xml:",omitempty"`
}

func (u *upload) summary(key keyText) uploadSummary {
	return uploadSummary{key, u.id, owner, owner, storageClass(u.attributes), string(u.algorithm), u.checksumType}
}

func (s *store) listParts(r *request) (response, error) {
	u, missing := s.findUpload(r)
	after, badMarker := r.number("part-number-marker", 0)
	limit, badLimit := r.number("max-parts", maxPage)
	if err := cmp.Or(badMarker, badLimit, missing); err != nil {
		return response{}, err
	}
	type listedPart struct {
		PartNumber, Size   int
		LastModified, ETag string
		Checksum           checksum
	}
	list := struct {
		Bucket string
		uploadSummary
		PartNumberMarker, NextPartNumberMarker, MaxParts int
		IsTruncated                                      bool
		Part                                             []listedPart
	}{Bucket: r.bucket, uploadSummary: u.summary(keyText(u.key)), PartNumberMarker: after, MaxParts: min(limit, maxPage)}
	for _, number := range slices.Sorted(maps.Keys(u.parts)) {
		if number <= after {
			continue
		} else if len(list.Part) == list.MaxParts {
			list.IsTruncated = limit > 0
			break
		}
		part := u.parts[number]
		list.Part = append(list.Part, listedPart{number, part.size(), timestamp(part.modified), part.etag, part.checksum})
		list.NextPartNumberMarker = number
	}
	return document("ListPartsResult", list), nil
}

func (s *store) listUploads(r *request) (response, error) {
	l, err := r.listing("max-uploads", r.query.Get("key-marker"))
	if err != nil {
		return response{}, err
	}
	type listedUpload struct {
		uploadSummary
		Initiated string
	}
	list := struct {
		Bucket                   string
		KeyMarker, NextKeyMarker keyText
		UploadIDMarker           string  `xml:"UploadIdMarker"`
		NextUploadIDMarker       string  `xml:"NextUploadIdMarker"`
		Prefix, Delimiter        keyText `xml:",omitempty"`
		EncodingType             string  `xml:",omitempty"`
		MaxUploads               int
		IsTruncated              bool
		Upload                   []listedUpload
		CommonPrefixes           []commonPrefix
	}{
		Bucket: r.bucket, KeyMarker: l.text(l.after), UploadIDMarker: r.query.Get("upload-id-marker"), Prefix: l.text(l.prefix),
		Delimiter: l.text(l.delimiter), EncodingType: l.encoding, MaxUploads: min(l.limit, maxPage),
	}
	inOrder := func(a, b *upload) int { return cmp.Or(cmp.Compare(a.key, b.key), cmp.Compare(a.id, b.id)) }
	lastKey, lastID := l.after, list.UploadIDMarker
	for _, u := range slices.SortedFunc(maps.Values(s.buckets[r.bucket].uploads), inOrder) {
		if !strings.HasPrefix(u.key, l.prefix) {
			continue
		}
		name, isGroup := l.group(u.key)
		if name < lastKey || name == lastKey && (isGroup || u.id <= cmp.Or(lastID, u.id)) {
			continue
		} else if len(list.Upload)+len(list.CommonPrefixes) == list.MaxUploads {
			list.IsTruncated = l.limit > 0
			break
		}
		if lastKey, lastID = name, u.id; isGroup {
			list.CommonPrefixes = append(list.CommonPrefixes, commonPrefix{l.text(name)})
		} else {
			list.Upload = append(list.Upload, listedUpload{u.summary(l.text(name)), timestamp(u.began)})
		}
		list.NextKeyMarker, list.NextUploadIDMarker = l.text(lastKey), lastID
	}
	return document("ListMultipartUploadsResult", list), nil
}
