// Package objectstore is Rift's S3 service. It keeps its objects in memory, is strongly consistent,
// and fails requests as package control asks.
//
// gofakes3 routes the requests and encodes the responses. It ignores the parameters and conditions
// that it does not know, which a store would be blamed for. So this package evaluates all
// conditions itself, stores the objects, and refuses whatever else could change a result.
package objectstore

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"log"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"

	"github.com/johannesboyne/gofakes3"

	"rift/internal/base/lists"
	"rift/internal/objectstore/control"
)

// A Server is the service. As a handler, it serves the S3 API with path-style URLs, and accepts any
// credentials.
type Server struct {
	ignored string
	api     http.Handler

	mu          sync.Mutex // held for each request as a whole, once its body has arrived
	store       *store
	rules       []*rule
	kinds       map[string]*kind
	unsupported []string
}

// New returns a server with some empty buckets. No fault hits a path that contains ignored, unless
// that is empty.
func New(buckets []string, ignored string) *Server {
	s := &Server{ignored: ignored, store: newStore(), kinds: make(map[string]*kind)}
	for _, name := range buckets {
		_ = s.store.CreateBucket(name) // it cannot fail
	}
	s.api = gofakes3.New(s.store, gofakes3.WithTimeSkewLimit(0), gofakes3.WithMetadataSizeLimit(0)).Server()
	return s
}

// Main runs the service until it fails. Its arguments are an IP address, the string that faults
// ignore, and the buckets.
func Main(args []string) error {
	if len(args) < 2 {
		return errors.New("this command is internal; put `service: s3` in a role of a system file")
	}
	s := New(args[2:], args[1])
	controls, err := net.Listen("tcp", net.JoinHostPort(args[0], strconv.Itoa(control.Port)))
	if err != nil {
		return err
	}
	failed := make(chan error, 2)
	go func() { failed <- http.Serve(controls, s.Controls()) }()
	go func() { failed <- http.ListenAndServe(net.JoinHostPort(args[0], strconv.Itoa(control.S3Port)), s) }()
	return <-failed
}

// ServeHTTP implements [http.Handler].
func (s *Server) ServeHTTP(w http.ResponseWriter, from *http.Request) {
	r, err := readRequest(from)
	if err != nil { // S3 never stores a part of an object
		refusal(http.StatusBadRequest, gofakes3.ErrIncompleteBody, err.Error()).send(w)
		return
	}
	s.serve(r).send(w)
}

// refuseUnsupported records and returns the response to a request that needs some missing feature.
func (s *Server) refuseUnsupported(r *request, feature string) response {
	const most = 16
	what := fmt.Sprintf("%.100s in %q", feature, r.name)
	if known := len(s.unsupported); known < most {
		if s.unsupported = lists.AddOnce(s.unsupported, what); len(s.unsupported) > known {
			log.Print("not supported: ", what)
		}
	}
	return refusal(http.StatusNotImplemented, gofakes3.ErrNotImplemented, "Rift's S3 service does not support "+what)
}

// apply executes a request.
func (s *Server) apply(r *request) response {
	if refused, ok := s.store.checkConditions(r); ok {
		return refused
	}
	own := r.Clone(r.Context())
	own.Body, own.ContentLength = io.NopCloser(bytes.NewReader(r.body)), int64(len(r.body))
	own.Header.Set("Content-Length", strconv.Itoa(len(r.body)))
	for _, name := range append([]string{payloadHeader}, conditionHeaders...) {
		own.Header.Del(name)
	}
	if r.query.Get("continuation-token") == "" && r.query.Has("continuation-token") { // it would hide start-after
		query := maps.Clone(r.query)
		query.Del("continuation-token")
		own.URL.RawQuery = query.Encode()
	}
	got := httptest.NewRecorder()
	s.store.request = r
	s.api.ServeHTTP(got, own)
	if got.Code == http.StatusInternalServerError { // gofakes3 has no status for the store's own errors
		got.Code = http.StatusBadRequest
	}
	if o, err := s.store.find(r.bucket, r.key); err == nil && !r.writes() && got.Header().Get("ETag") != "" {
		got.Header().Set("ETag", o.etag) // that of a multipart upload is no plain hash
	}
	header := make(http.Header)
	for name, values := range got.Header() {
		if hasPrefixIn(name, []string{"x-amz-"}) { // boto3 takes the names of metadata as they come
			name = strings.ToLower(name)
		}
		header[name] = values
	}
	return response{status: got.Code, header: header, body: got.Body.Bytes()}
}

// A response is a complete HTTP response.
type response struct {
	status int // 0 means that there is none
	header http.Header
	body   []byte
	breaks bool // the connection breaks in the middle of the body
}

func refusal(status int, code gofakes3.ErrorCode, message string) response {
	body, _ := xml.Marshal(gofakes3.ErrorResponse{Code: code, Message: message}) // it has only strings
	return response{status: status, header: http.Header{"Content-Type": {"application/xml"}}, body: append([]byte(xml.Header), body...)}
}

func (r response) succeeded() bool { return r.status/100 == 2 }

func (r response) send(w http.ResponseWriter) {
	if r.status == 0 {
		panic(http.ErrAbortHandler) // it closes the connection
	}
	if maps.Copy(w.Header(), r.header); len(r.body) > 0 {
		w.Header().Set("Content-Length", strconv.Itoa(len(r.body)))
	}
	if w.WriteHeader(r.status); !r.breaks {
		_, _ = w.Write(r.body) // an error concerns only the caller
		return
	}
	_, _ = w.Write(r.body[:len(r.body)/2])
	_ = http.NewResponseController(w).Flush()
	panic(http.ErrAbortHandler)
}
