package objectstore

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httputil"
	"net/netip"
	"net/textproto"
	"net/url"
	"strconv"
	"strings"

	"rift/internal/base/lists"
	"rift/internal/objectstore/control"
	"rift/internal/wire"
)

// maxBody limits one request, in bytes.
const maxBody = 256 << 20

const (
	payloadHeader = "X-Amz-Content-Sha256"
	sourceHeader  = "X-Amz-Copy-Source"
	// AWS's SDKs give all attempts of a call the same value.
	invocationHeader = "Amz-Sdk-Invocation-Id"
)

// A request is an HTTP request whose body has been read. Its headers include those that came in
// the query or after the body.
type request struct {
	*http.Request
	caller      netip.Addr
	bucket, key string
	query       url.Values
	body        []byte
	checksum    checksum // of the body, if the request has one
	name        string   // see [control.Outcome]
	operation   operation
	shortened   bool // a listing is to return only a part of its page
}

// readRequest returns a request, and an error if it cannot be served whatever the store holds.
func readRequest(from *http.Request) (r *request, err error) {
	caller, _ := netip.ParseAddrPort(from.RemoteAddr) // it is that of a TCP connection
	r = &request{Request: from.Clone(from.Context()), caller: caller.Addr().Unmap(), name: wire.HTTPName(from.Method, from.URL.EscapedPath())}
	r.bucket, r.key, _ = strings.Cut(strings.TrimPrefix(from.URL.Path, "/"), "/")
	r.query, err = url.ParseQuery(strings.ReplaceAll(from.URL.RawQuery, ";", "%3B"))
	if err != nil {
		return r, badRequest("InvalidURI", "The query is invalid: %v.", err)
	}
	for name, values := range r.query {
		if strings.HasPrefix(strings.ToLower(name), amzPrefix) { // it is a presigned URL
			r.Header[http.CanonicalHeaderKey(name)] = values
			r.query.Del(name)
		}
	}
	if action := lists.First([]string{"uploads", "uploadId", "delete"}, r.query.Has); action != "" {
		r.name += "?" + action
	}
	if err := r.readBody(); err != nil {
		return r, err
	}
	if r.operation, err = route(r); err != nil {
		return r, err
	}
	return r, r.checkDigests()
}

// readBody reads the whole body, since S3 never stores a part of an object.
func (r *request) readBody() error {
	body, size := io.Reader(r.Body), r.ContentLength
	var chunks *bufio.Reader
	if strings.HasPrefix(r.Header.Get(payloadHeader), "STREAMING-") { // signatures are chunk extensions
		chunks = bufio.NewReader(body)
		body = httputil.NewChunkedReader(chunks)
		size, _ = strconv.ParseInt(cmp.Or(r.Header.Get("X-Amz-Decoded-Content-Length"), "-1"), 10, 64)
	}
	var err error
	if size <= maxBody {
		r.body, err = io.ReadAll(io.LimitReader(body, maxBody+1))
	}
	if size > maxBody || len(r.body) > maxBody {
		_, _ = io.Copy(io.Discard, r.Body) // most clients read no response before they have sent all
		return unsupportedError(fmt.Sprintf("a body of over %d MiB", maxBody>>20))
	}
	if chunks != nil && err == nil {
		var trailers textproto.MIMEHeader
		if trailers, err = textproto.NewReader(chunks).ReadMIMEHeader(); errors.Is(err, io.EOF) {
			err = nil
		}
		maps.DeleteFunc(trailers, func(name string, _ []string) bool { return !strings.HasPrefix(strings.ToLower(name), checksumPrefix) })
		maps.Copy(r.Header, trailers)
	}
	if err != nil || size >= 0 && size != int64(len(r.body)) {
		return badRequest("IncompleteBody", "The body does not have the length that the request states.")
	}
	return nil
}

func (r *request) resource() resource {
	switch {
	case r.key != "":
		return onObject
	case r.bucket != "":
		return onBucket
	}
	return onService
}

func (r *request) has(header string) bool { return len(r.Header.Values(header)) > 0 }

// number returns a parameter that must not be negative.
func (r *request) number(name string, byDefault int) (int, error) {
	if !r.query.Has(name) {
		return byDefault, nil
	}
	n, err := strconv.ParseUint(r.query.Get(name), 10, 31)
	if err != nil {
		return 0, invalidArgument(name, r.query.Get(name))
	}
	return int(n), nil
}

func (r *request) writes() bool { return r.Method != http.MethodGet && r.Method != http.MethodHead }

// repeats reports whether the request is another attempt at an earlier one.
func (r *request) repeats(first *request) bool {
	same := func(header string) bool { return r.Header.Get(header) == first.Header.Get(header) }
	return r.caller == first.caller && r.Method == first.Method && r.RequestURI == first.RequestURI && bytes.Equal(r.body, first.body) &&
		same("Range") && same(sourceHeader) && (r.writes() || same(invocationHeader))
}

// isFinalAttempt reports whether one of AWS's SDKs says that it will not retry the request.
func (r *request) isFinalAttempt() bool {
	fields, _ := url.ParseQuery(strings.ReplaceAll(r.Header.Get("Amz-Sdk-Request"), "; ", "&")) // "attempt=3; max=3"
	return fields.Has("max") && fields.Get("attempt") == fields.Get("max")
}

// traits returns what decides the ways in which a request can fail.
func (s *store) traits(r *request) control.Traits {
	t := r.operation.traits
	t.Writes, t.Conditional = r.writes(), r.Header.Get(ifMatch)+r.Header.Get(ifNoneMatch) != ""
	if t.Lists {
		t.Lists = s.canShorten(r)
	}
	return t
}
