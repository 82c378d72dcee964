package objectstore

import (
	"net/http"
	"slices"
	"strings"

	"github.com/johannesboyne/gofakes3"
)

const (
	ifMatch, ifNoneMatch     = "If-Match", "If-None-Match"
	ifModified, ifUnmodified = "If-Modified-Since", "If-Unmodified-Since"
)

var conditionHeaders = []string{ifMatch, ifNoneMatch, ifModified, ifUnmodified}

// checkConditions returns the response to a request whose conditions do not hold, and true. A
// multipart upload has conditions only when it is completed.
func (s *store) checkConditions(r *request) (response, bool) {
	completes := r.Method == http.MethodPost && s.uploads[gofakes3.UploadID(r.query.Get("uploadId"))] != nil
	if r.key == "" || s.buckets[r.bucket] == nil || r.query.Has("uploads") || r.query.Has("uploadId") && !completes {
		return response{}, false
	}
	match, noneMatch := r.Header.Get(ifMatch), r.Header.Get(ifNoneMatch)
	o, err := s.find(r.bucket, r.key)
	if err != nil {
		return refusal(http.StatusNotFound, gofakes3.ErrNoSuchKey, "The key does not exist."), match != ""
	}
	// A condition on the ETag takes the place of one on the time.
	modifiedSince := func(header string, otherwise bool) bool {
		since, err := http.ParseTime(r.Header.Get(header))
		if err != nil || r.writes() {
			return otherwise
		}
		return o.modified.After(since)
	}
	changed := match != "" && !o.matches(match) || match == "" && modifiedSince(ifUnmodified, false)
	unchanged := o.matches(noneMatch) || noneMatch == "" && !modifiedSince(ifModified, true)
	if changed || unchanged && r.writes() {
		return refusal(http.StatusPreconditionFailed, gofakes3.ErrPreconditionFailed, "A condition of the request does not hold."), true
	}
	return response{status: http.StatusNotModified, header: http.Header{"Etag": {o.etag}}}, unchanged
}

// matches reports whether a list of ETags, with or without quotes, includes the object's.
func (o *object) matches(list string) bool {
	return slices.ContainsFunc(strings.Split(list, ","), func(tag string) bool {
		tag = strings.Trim(tag, `" `)
		return tag == "*" || `"`+tag+`"` == o.etag
	})
}
