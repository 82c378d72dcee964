package objectstore

import (
	"cmp"
	"encoding/xml"
	"maps"
	"net/http"
	"net/netip"
	"regexp"
	"slices"
	"strings"
)

func (s *store) addBucket(name, location string) {
	s.buckets[name] = &bucketState{created: now(), location: location, uploads: make(map[string]*upload)}
}

func (s *store) listBuckets(*request) (response, error) {
	type entry struct{ Name, CreationDate string }
	var list struct {
		Owner   account
		Buckets struct{ Bucket []entry }
	}
	list.Owner = owner
	for _, name := range slices.Sorted(maps.Keys(s.buckets)) {
		list.Buckets.Bucket = append(list.Buckets.Bucket, entry{name, timestamp(s.buckets[name].created)})
	}
	return document("ListAllMyBucketsResult", list), nil
}

var bucketName = regexp.MustCompile(`^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$`)

func isBucketName(name string) bool {
	_, notAddress := netip.ParseAddr(name)
	hasBadLabel := slices.ContainsFunc([]string{"..", ".-", "-."}, func(s string) bool { return strings.Contains(name, s) })
	return bucketName.MatchString(name) && notAddress != nil && !hasBadLabel
}

// createBucket accepts a bucket that exists, as S3 does in us-east-1.
func (s *store) createBucket(r *request) (response, error) {
	var in struct {
		LocationConstraint string
		Others             []element `xml:",any"`
	}
	switch {
	case len(r.body) > 0 && xml.Unmarshal(r.body, &in) != nil:
		return response{}, errMalformedXML
	case len(in.Others) > 0:
		return response{}, in.Others[0].unsupported()
	case s.buckets[r.bucket] != nil:
	case !isBucketName(r.bucket):
		return response{}, badRequest("InvalidBucketName", "The bucket's name is invalid.")
	default:
		s.addBucket(r.bucket, in.LocationConstraint)
	}
	got := empty(http.StatusOK)
	got.set("Location", "/"+r.bucket)
	return got, nil
}

// An element is one in the XML of a request that has no field of its own.
type element struct {
	XMLName xml.Name
	Text    string `xml:",chardata"`
}

func (e element) unsupported() error { return unsupportedError("the element " + e.XMLName.Local) }

func (s *store) headBucket(r *request) (response, error) {
	got := empty(http.StatusOK)
	got.set("x-amz-bucket-region", cmp.Or(s.buckets[r.bucket].location, "us-east-1"))
	return got, nil
}

func (s *store) deleteBucket(r *request) (response, error) {
	b := s.buckets[r.bucket]
	if b.objects.Len() > 0 {
		return response{}, apiError{http.StatusConflict, "BucketNotEmpty", "The bucket still has objects."}
	}
	for _, u := range b.uploads {
		s.size -= u.size()
	}
	delete(s.buckets, r.bucket)
	return empty(http.StatusNoContent), nil
}

func (s *store) getLocation(r *request) (response, error) {
	return document("LocationConstraint", s.buckets[r.bucket].location), nil
}

// getVersioning returns no status, since versioning has never been enabled.
func (s *store) getVersioning(*request) (response, error) {
	return document("VersioningConfiguration", struct{}{}), nil
}
