package objectstore

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httputil"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"rift/internal/base/lists"
	"rift/internal/wire"
)

// The limits of one request, and of all data, in bytes.
const maxBody, maxData = 256 << 20, 1 << 30

const (
	payloadHeader = "X-Amz-Content-Sha256"
	sourceHeader  = "X-Amz-Copy-Source"
	// AWS's SDKs give all attempts of a call the same value.
	invocationHeader = "Amz-Sdk-Invocation-Id"
)

// A request is an HTTP request whose body has been read.
type request struct {
	*http.Request
	caller      netip.Addr
	bucket, key string
	query       url.Values
	body        []byte
	name        string // see [control.Outcome]
}

func readRequest(from *http.Request) (r *request, err error) {
	caller, _ := netip.ParseAddrPort(from.RemoteAddr) // it is that of a TCP connection
	r = &request{Request: from, caller: caller.Addr().Unmap(), query: from.URL.Query(), name: wire.HTTPName(from.Method, from.URL.EscapedPath())}
	r.bucket, r.key, _ = strings.Cut(strings.TrimPrefix(from.URL.Path, "/"), "/")
	if action := lists.First([]string{"uploads", "uploadId", "delete"}, r.query.Has); action != "" {
		r.name += "?" + action
	}
	body := io.Reader(from.Body)
	if strings.HasPrefix(from.Header.Get(payloadHeader), "STREAMING-") { // signatures are chunk extensions
		body = httputil.NewChunkedReader(body)
	}
	r.body, err = io.ReadAll(io.LimitReader(body, maxBody+1))
	return r, err
}

func (r *request) writes() bool { return r.Method != http.MethodGet && r.Method != http.MethodHead }

func (r *request) isConditional() bool {
	return r.Header.Get(ifMatch)+r.Header.Get(ifNoneMatch) != ""
}

// repeats reports whether the request is another attempt at an earlier one.
func (r *request) repeats(first *request) bool {
	same := func(header string) bool { return r.Header.Get(header) == first.Header.Get(header) }
	return r.caller == first.caller && r.Method == first.Method && r.RequestURI == first.RequestURI && bytes.Equal(r.body, first.body) &&
		same("Range") && same(sourceHeader) && (r.writes() || same(invocationHeader))
}

var (
	// The parameters of queries that the service understands, or that only sign a request.
	bucketParameters = strings.Fields(`location versioning delete uploads list-type prefix delimiter max-keys marker start-after
		continuation-token encoding-type fetch-owner max-uploads key-marker upload-id-marker`)
	objectParameters  = strings.Fields("uploads uploadId partNumber max-parts part-number-marker")
	ignoredParameters = strings.Fields("x-id x-amz- response- awsaccesskeyid signature expires")

	// unsupportedHeaders has the prefixes of those that would change a result.
	unsupportedHeaders = strings.Fields(`x-amz-copy-source- x-amz-write-offset x-amz-object-lock x-amz-bucket-object-lock x-amz-if-
		x-amz-rename- x-amz-target`)
)

func hasPrefixIn(name string, prefixes []string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(strings.ToLower(name), prefix) })
}

// unsupported names a feature that the request needs and the service lacks, or returns "". stored
// is the size of all data.
func (r *request) unsupported(stored int) string {
	known := objectParameters
	if r.key == "" {
		known = bucketParameters
	}
	for _, name := range slices.Sorted(maps.Keys(r.query)) {
		if !slices.Contains(known, name) && !hasPrefixIn(name, ignoredParameters) {
			return "the parameter " + url.QueryEscape(name)
		}
	}
	if name := lists.First(slices.Sorted(maps.Keys(r.Header)), func(name string) bool { return hasPrefixIn(name, unsupportedHeaders) }); name != "" {
		return "the header " + name
	}
	source, isPart := r.Header.Get(sourceHeader), r.query.Has("partNumber")
	switch {
	case len(r.body) > maxBody:
		return fmt.Sprintf("a body of over %d MiB", maxBody>>20)
	case r.Method == http.MethodPut && stored+len(r.body) > maxData:
		return fmt.Sprintf("storing over %d MiB in total", maxData>>20)
	case r.query.Has("versioning") && r.writes(), strings.Contains(source, "?versionId"):
		return "versioning"
	case r.query.Has("delete") && (bytes.Contains(r.body, []byte("<ETag>")) || bytes.Contains(r.body, []byte("<VersionId>"))):
		return "conditions and versions"
	case isPart && (source != "" || !r.query.Has("uploadId") || len(r.body) == 0):
		return "reading a part, copying one, or an empty one"
	case r.query.Has("uploads") && r.query.Get("delimiter") != "":
		return "a delimiter"
	case strings.Contains(r.Header.Get("Range"), ","):
		return "several ranges"
	case r.writes() && (r.bucket == "" || r.Method == http.MethodPost && r.key == "" && !r.query.Has("delete")):
		return "forms, or other AWS services"
	case r.writes() && !slices.Contains([]string{"", "*"}, r.Header.Get(ifNoneMatch)):
		return "an " + ifNoneMatch + " other than *"
	}
	return ""
}

// isFinalAttempt reports whether one of AWS's SDKs says that it will not retry the request.
func (r *request) isFinalAttempt() bool {
	fields, _ := url.ParseQuery(strings.ReplaceAll(r.Header.Get("Amz-Sdk-Request"), "; ", "&")) // "attempt=3; max=3"
	return fields.Has("max") && fields.Get("attempt") == fields.Get("max")
}
