package objectstore

import (
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"strings"
)

// getObject also serves HEAD, for which net/http drops the body.
func (s *store) getObject(r *request) (response, error) {
	o, err := s.find(r.bucket, r.key)
	if err != nil {
		return response{}, err
	}
	got := empty(http.StatusOK)
	got.set("ETag", o.etag)
	got.set("Last-Modified", o.modified.Format(http.TimeFormat))
	switch changed, unchanged := o.compare(r.Header, ""); {
	case changed:
		return response{}, errPrecondition
	case unchanged:
		got.status = http.StatusNotModified
		return got, nil
	}
	wanted, err := r.span(o)
	if err != nil {
		return response{}, err
	}
	if got.body = o.data[wanted.from:wanted.to]; wanted.isPartial {
		got.status = http.StatusPartialContent
		got.set("Content-Range", fmt.Sprintf("bytes %d-%d/%d", wanted.from, wanted.to-1, o.size()))
	}
	if r.query.Has("partNumber") && o.parts != nil {
		got.set("x-amz-mp-parts-count", strconv.Itoa(len(o.parts)))
	}
	if strings.EqualFold(r.Header.Get(modeHeader), "ENABLED") && wanted.checksum.algorithm != "" {
		got.setChecksum(wanted.checksum)
		got.set(typeHeader, o.checksum.kind())
	}
	for name, values := range o.attributes {
		got.header[wireName(name)] = values
	}
	for name := range strings.FieldsSeq(overrideParameters) {
		got.set(http.CanonicalHeaderKey(strings.TrimPrefix(name, "response-")), r.query.Get(name))
	}
	got.set("Accept-Ranges", "bytes")
	got.set("Content-Length", strconv.Itoa(len(got.body)))
	got.set(encryptionHeader, defaultEncryption)
	return got, nil
}

// A span is the bytes of an object that a request asks for.
type span struct {
	from, to  int
	isPartial bool
	checksum  checksum // if one is stored for just those bytes
}

var byteRange = regexp.MustCompile(`^bytes=(\d*)-(\d*)$`)

// span ignores a range with an invalid form, as HTTP requires.
func (r *request) span(o *object) (span, error) {
	whole, text := span{to: o.size(), checksum: o.checksum}, r.Header.Get("Range")
	bounds := byteRange.FindStringSubmatch(text)
	switch {
	case r.query.Has("partNumber") && text != "":
		return span{}, badRequest("InvalidRequest", "A request cannot have both a range and a part number.")
	case r.query.Has("partNumber"):
		return r.partSpan(o)
	case strings.Contains(text, ","):
		return span{}, unsupportedError("several ranges")
	case bounds == nil || bounds[1]+bounds[2] == "":
		return whole, nil
	}
	first, _ := strconv.Atoi(bounds[1]) // an overflow gives the largest number
	last, _ := strconv.Atoi(bounds[2])
	switch {
	case bounds[1] == "" && last > 0 && o.size() == 0, bounds[2] != "" && last < first:
		return whole, nil
	case bounds[1] == "":
		first, last = max(0, o.size()-last), o.size()
	case bounds[2] == "":
		last = o.size()
	}
	if first >= o.size() {
		return span{}, errInvalidRange
	}
	return span{from: first, to: min(last, o.size()-1) + 1, isPartial: true}, nil
}

func (r *request) partSpan(o *object) (s span, _ error) {
	number, err := r.partNumber()
	parts := o.parts
	if parts == nil {
		parts = []*object{o}
	}
	if err != nil {
		return s, err
	} else if number > len(parts) {
		return s, badRequest("InvalidPart", "The object has no part %d.", number)
	}
	for _, part := range parts[:number] {
		s.from, s.to = s.to, s.to+part.size()
	}
	if s.isPartial = s.to > s.from; o.parts == nil || o.checksum.kind() == composite {
		s.checksum = parts[number-1].checksum
	}
	return s, nil
}
