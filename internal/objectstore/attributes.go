package objectstore

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
)

const (
	metadataPrefix = "x-amz-meta-"
	// contentHeaders are stored with an object, like its metadata.
	contentHeaders = "content-type content-encoding content-disposition content-language cache-control expires"
	// overrideParameters replace those in a response.
	overrideParameters = `response-content-type response-content-encoding response-content-disposition response-content-language
		response-cache-control response-expires`

	classHeader, standardClass          = "X-Amz-Storage-Class", "STANDARD"
	encryptionHeader, defaultEncryption = "X-Amz-Server-Side-Encryption", "AES256"
)

// attributes returns the headers of a request that are stored with its object.
func (r *request) attributes() (http.Header, error) {
	const maxMetadata = 2 << 10
	kept, size := http.Header{"Content-Type": {"binary/octet-stream"}}, 0
	for name, values := range r.Header {
		lower, value := strings.ToLower(name), strings.Join(values, ",")
		if name == "Content-Encoding" {
			isChunked := func(encoding string) bool { return strings.TrimSpace(encoding) == "aws-chunked" }
			value = strings.TrimSpace(strings.Join(slices.DeleteFunc(strings.Split(value, ","), isChunked), ","))
		}
		if own, isMetadata := strings.CutPrefix(lower, metadataPrefix); isMetadata {
			kept[name], size = []string{value}, size+len(own)+len(value)
		} else if isListed(lower, contentHeaders) && value != "" {
			kept[name] = []string{value}
		}
	}
	if size > maxMetadata {
		return nil, badRequest("MetadataTooLarge", "The metadata may have at most %d bytes.", maxMetadata)
	}
	return r.withClass(kept), nil
}

// withClass returns a copy of some attributes with the storage class of a request.
func (r *request) withClass(attributes http.Header) http.Header {
	attributes = attributes.Clone()
	if attributes.Del(classHeader); storageClass(r.Header) != standardClass {
		attributes.Set(classHeader, storageClass(r.Header))
	}
	return attributes
}

func storageClass(h http.Header) string { return cmp.Or(h.Get(classHeader), standardClass) }

// getTags returns none, since a request that sets any is refused. SDKs ask before a large copy.
func (s *store) getTags(r *request) (response, error) {
	_, err := s.find(r.bucket, r.key)
	return document("Tagging", struct{ TagSet struct{} }{}), err
}
