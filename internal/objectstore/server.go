// Package objectstore is Rift's S3 service. It keeps its objects in memory, is strongly consistent,
// and fails requests as package control asks.
//
// A store would be blamed for any request that the service understands only in part. So each
// operation lists the parameters and headers that it evaluates, and a request with any other gets
// 501.
package objectstore

import (
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync"

	"rift/internal/base/lists"
	"rift/internal/objectstore/control"
)

// A Server is the service. As a handler, it serves the S3 API with path-style URLs, and accepts any
// credentials.
type Server struct {
	ignored string

	mu          sync.Mutex // held for each request as a whole, once its body has arrived
	store       *store
	rules       []*rule
	kinds       map[string]*kind
	unsupported []string
}

// New returns a server with some empty buckets. No fault hits a path that contains ignored, unless
// that is empty.
func New(buckets []string, ignored string) *Server {
	s := &Server{ignored: ignored, store: &store{buckets: make(map[string]*bucketState)}, kinds: make(map[string]*kind)}
	for _, name := range buckets {
		s.store.addBucket(name, "")
	}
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
	if from.ContentLength == 0 && strings.EqualFold(from.Header.Get("Expect"), "100-continue") {
		w.WriteHeader(http.StatusContinue) // net/http would not, and boto3 then hangs on the next response
	}
	r, err := readRequest(from)
	if err == nil {
		s.serve(r).send(w)
		return
	}
	s.mu.Lock()
	got := s.refuse(r, err)
	s.mu.Unlock()
	got.send(w)
}

// apply executes a request.
func (s *Server) apply(r *request) response {
	got, err := s.store.execute(r)
	if err != nil {
		return s.refuse(r, err)
	}
	return got
}

// refuse returns the response for an [apiError] or an [unsupportedError], and records the latter.
func (s *Server) refuse(r *request, err error) response {
	if e, ok := errors.AsType[apiError](err); ok {
		return e.response()
	}
	const most = 16
	what := fmt.Sprintf("%.100s in %q", err, r.name)
	if known := len(s.unsupported); known < most {
		if s.unsupported = lists.AddOnce(s.unsupported, what); len(s.unsupported) > known {
			log.Print("not supported: ", what)
		}
	}
	return apiError{http.StatusNotImplemented, "NotImplemented", "Rift's S3 service does not support " + what}.response()
}
