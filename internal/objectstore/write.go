package objectstore

import (
	"cmp"
	"encoding/xml"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// nullVersion is the only version of an object in a bucket without versioning.
const nullVersion = "null"

func (s *store) putObject(r *request) (response, error) {
	attributes, err := r.attributes()
	if err != nil {
		return response{}, err
	}
	o := newObject(r.body, r.checksum, attributes)
	if o.checksum.algorithm == "" {
		o.checksum = defaultAlgorithm.of(o.data)
	}
	got := stored(o)
	got.set(typeHeader, fullObject)
	return got, s.put(r, o)
}

// stored returns the response to the upload of an object or a part.
func stored(o *object) response {
	got := empty(http.StatusOK)
	got.set("ETag", o.etag)
	got.set(encryptionHeader, defaultEncryption)
	got.setChecksum(o.checksum)
	return got
}

// source returns the object that a request copies, if its conditions hold.
func (s *store) source(r *request) (*object, error) {
	escaped, version, hasVersion := strings.Cut(r.Header.Get(sourceHeader), "?versionId=")
	path, err := url.QueryUnescape(escaped)
	bucket, key, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	if err != nil || key == "" || hasVersion && version != nullVersion {
		return nil, invalidArgument("source", r.Header.Get(sourceHeader))
	} else if strings.HasPrefix(bucket, "arn:") {
		return nil, unsupportedError("access points")
	}
	o, err := s.find(bucket, key)
	if err != nil {
		return nil, err
	}
	if changed, unchanged := o.compare(r.Header, sourceHeader+"-"); changed || unchanged {
		return nil, errPrecondition
	}
	return o, nil
}

// A copyResult describes the copy of an object or a part.
type copyResult struct {
	LastModified, ETag string
	Checksum           checksum
	ChecksumType       string `xml:",omitempty"`
}

func (s *store) copyObject(r *request) (response, error) {
	directive := r.Header.Get("X-Amz-Metadata-Directive")
	if !slices.Contains([]string{"", "COPY", "REPLACE"}, directive) {
		return response{}, invalidArgument("metadata directive", directive)
	}
	from, err := s.source(r)
	if err != nil {
		return response{}, err
	}
	a, err := parseAlgorithm(r.Header.Get(algorithmHeader))
	if err != nil {
		return response{}, err
	}
	attributes := r.withClass(from.attributes)
	if directive == "REPLACE" {
		attributes, err = r.attributes()
	} else if old, _ := s.find(r.bucket, r.key); old == from && a == "" && !r.has(classHeader) && !r.has(encryptionHeader) {
		err = badRequest("InvalidRequest", "A copy of an object onto itself must change something.")
	}
	if err != nil {
		return response{}, err
	}
	o := newObject(from.data, cmp.Or(a, from.checksum.algorithm).of(from.data), attributes)
	return document("CopyObjectResult", copyResult{timestamp(o.modified), o.etag, o.checksum, fullObject}), s.put(r, o)
}

func (s *store) deleteObject(r *request) (response, error) {
	if err := s.checkWrite(r); err != nil {
		return response{}, err
	}
	s.remove(r.bucket, r.key)
	return empty(http.StatusNoContent), nil
}

// A deletion is an object in a request or a response of DeleteObjects.
type deletion struct {
	Key           keyText
	VersionID     string    `xml:"VersionId,omitempty"`
	Code, Message string    `xml:",omitempty"`
	Others        []element `xml:",any"`
}

func (s *store) deleteObjects(r *request) (response, error) {
	const maxDeletions = 1000
	var in struct {
		Quiet  bool
		Object []deletion
	}
	if xml.Unmarshal(r.body, &in) != nil || len(in.Object) == 0 || len(in.Object) > maxDeletions {
		return response{}, errMalformedXML
	}
	for _, d := range in.Object {
		if len(d.Others) > 0 {
			return response{}, d.Others[0].unsupported()
		} else if d.Key == "" {
			return response{}, badRequest("UserKeyMustBeSpecified", "Each object needs a key.")
		}
	}
	var out struct{ Deleted, Error []deletion }
	for _, d := range in.Object {
		if d.VersionID != "" && d.VersionID != nullVersion {
			d.Code, d.Message = "NoSuchVersion", "The version does not exist."
			out.Error = append(out.Error, d)
		} else if s.remove(r.bucket, string(d.Key)); !in.Quiet {
			out.Deleted = append(out.Deleted, d)
		}
	}
	return document("DeleteResult", out), nil
}

// embed returns a response with status 200 that reports an error in its body. DeleteObjects does so
// for each object.
func embed(r *request, e apiError) response {
	var in struct{ Object []deletion }
	if r.resource() == onObject || xml.Unmarshal(r.body, &in) != nil {
		e.status = http.StatusOK
		return e.response()
	}
	for i := range in.Object {
		in.Object[i].Code, in.Object[i].Message = e.code, e.message
	}
	return document("DeleteResult", struct{ Error []deletion }{in.Object})
}
