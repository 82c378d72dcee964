package objectstore

import (
	"cmp"
	"crypto/md5"
	"encoding/hex"
	"encoding/xml"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// minPart is the least size of each part but the last.
const minPart = 5 << 20

// A chosenPart is one that a request to complete an upload lists.
type chosenPart struct {
	PartNumber int
	ETag       string
	Checksums  []element `xml:",any"`
}

func (c chosenPart) matches(part *object) bool {
	return part != nil && `"`+strings.Trim(c.ETag, `"`)+`"` == part.etag && !slices.ContainsFunc(c.Checksums, func(e element) bool {
		return e.XMLName.Local == "Checksum"+string(part.checksum.algorithm) && e.Text != part.checksum.String()
	})
}

func (s *store) completeUpload(r *request) (response, error) {
	var in struct{ Part []chosenPart }
	if xml.Unmarshal(r.body, &in) != nil || len(in.Part) == 0 {
		return response{}, errMalformedXML
	}
	u, err := s.findUpload(r)
	if err != nil { // a retry succeeds again, as long as its object is there
		o, _ := s.find(r.bucket, r.key)
		if o == nil || o.uploadID != r.query.Get("uploadId") || !slices.EqualFunc(in.Part, o.parts, chosenPart.matches) {
			return response{}, err
		}
		return completed(r, o), s.checkWrite(r)
	}
	parts, err := u.choose(in.Part)
	if err != nil {
		return response{}, err
	}
	o := u.join(parts)
	if err := u.verify(r, o, in.Part); err != nil {
		return response{}, err
	}
	s.size -= u.size()
	if err := s.put(r, o); err != nil {
		s.size += u.size()
		return response{}, err
	}
	delete(s.buckets[r.bucket].uploads, u.id)
	return completed(r, o), nil
}

func completed(r *request, o *object) response {
	got := document("CompleteMultipartUploadResult", struct {
		Location, Bucket   string
		Key                keyText
		ETag, ChecksumType string
		Checksum           checksum
	}{"http://" + r.Host + r.URL.EscapedPath(), r.bucket, keyText(r.key), o.etag, o.checksum.kind(), o.checksum})
	got.set(encryptionHeader, defaultEncryption)
	return got
}

// choose returns the parts that a request lists.
func (u *upload) choose(chosen []chosenPart) (parts []*object, _ error) {
	for i, c := range chosen {
		part, last := u.parts[c.PartNumber], i == len(chosen)-1
		switch {
		case !last && chosen[i+1].PartNumber == c.PartNumber:
			return nil, unsupportedError("a part that is listed twice")
		case !last && chosen[i+1].PartNumber < c.PartNumber:
			return nil, badRequest("InvalidPartOrder", "The parts must be in ascending order.")
		case !c.matches(part):
			return nil, badRequest("InvalidPart", "Part %d does not exist, or has another ETag or checksum.", c.PartNumber)
		case !last && part.size() < minPart:
			return nil, badRequest("EntityTooSmall", "Each part but the last must have at least %d MiB.", minPart>>20)
		}
		parts = append(parts, part)
	}
	return parts, nil
}

// join returns the object that consists of some parts.
func (u *upload) join(parts []*object) *object {
	o := &object{data: make([]byte, 0, u.size()), attributes: u.attributes, modified: u.began, uploadID: u.id}
	var hashes, sums []byte
	for _, part := range parts {
		o.data = append(o.data, part.data...)
		hashes, _ = hex.AppendDecode(hashes, []byte(strings.Trim(part.etag, `"`))) // it is an MD5
		sums = append(sums, part.checksum.sum...)
		shared := *part // so that the memory of the part is freed
		shared.data = o.data[len(o.data)-part.size():]
		o.parts = append(o.parts, &shared)
	}
	o.etag = fmt.Sprintf(`"%x-%d"`, md5.Sum(hashes), len(parts))
	if u.checksumType == composite {
		o.checksum = u.algorithm.of(sums)
		o.checksum.parts = len(parts)
	} else {
		o.checksum = cmp.Or(u.algorithm, defaultAlgorithm).of(o.data)
	}
	return o
}

// verify returns an error if a request to complete an upload describes another object.
func (u *upload) verify(r *request, o *object, chosen []chosenPart) error {
	a, _ := r.checksumAlgorithm() // checkDigests has reported an error
	size, kind := r.Header.Get("X-Amz-Mp-Object-Size"), r.Header.Get(typeHeader)
	switch {
	case a != "" && a != o.checksum.algorithm, kind != "" && kind != o.checksum.kind():
		return unsupportedError("a checksum that the upload did not begin with")
	case size != "" && size != strconv.Itoa(o.size()):
		return badRequest("InvalidRequest", "The object has %d bytes.", o.size())
	}
	if err := r.verify(o.checksum); err != nil {
		return err
	}
	if u.checksumType == composite && slices.ContainsFunc(chosen, func(c chosenPart) bool { return len(c.Checksums) == 0 }) {
		return unsupportedError("a composite checksum without those of the parts")
	}
	return nil
}
