package objectstore

import (
	"net/http"
	"slices"
	"strings"
)

const (
	ifMatch, ifNoneMatch     = "If-Match", "If-None-Match"
	ifModified, ifUnmodified = "If-Modified-Since", "If-Unmodified-Since"
)

// checkWrite returns an error if the conditions of a write or a deletion do not hold.
func (s *store) checkWrite(r *request) error {
	o, err := s.find(r.bucket, r.key)
	if err != nil && r.Header.Get(ifMatch) == "" {
		return nil
	} else if err != nil {
		return err
	}
	if changed, unchanged := o.compare(r.Header, ""); changed || unchanged {
		return errPrecondition
	}
	return nil
}

// compare evaluates the conditions in the headers with some prefix. It reports whether the object
// has changed although it must not have, and whether it is unchanged although it must have changed.
// A condition on the ETag takes the place of one on the time.
func (o *object) compare(h http.Header, prefix string) (changed, unchanged bool) {
	modifiedSince := func(name string, otherwise bool) bool {
		since, err := http.ParseTime(h.Get(prefix + name))
		if err != nil {
			return otherwise
		}
		return o.modified.After(since)
	}
	match, noneMatch := h.Get(prefix+ifMatch), h.Get(prefix+ifNoneMatch)
	changed = match != "" && !o.matches(match) || match == "" && modifiedSince(ifUnmodified, false)
	unchanged = o.matches(noneMatch) || noneMatch == "" && !modifiedSince(ifModified, true)
	return changed, unchanged
}

// matches reports whether a list of ETags, with or without quotes, includes the object's.
func (o *object) matches(list string) bool {
	return slices.ContainsFunc(strings.Split(list, ","), func(tag string) bool {
		tag = strings.Trim(tag, `" `)
		return tag == "*" || `"`+tag+`"` == o.etag
	})
}
