package gateway

import (
	"io"
	"maps"
	"net/http"
	"strings"

	"rift/node/internal/api/httpcodec"
	"rift/node/internal/gateway/upstream"
	"rift/node/internal/peers"
)

// passedHeaders are the headers that nodes get from clients, besides Authorization. Nodes trust the
// gateway like one of their own, so no others may pass.
var passedHeaders = []string{
	"Content-Type", "Rift-Session", "Rift-Sequence", peers.HeaderJoinToken, peers.HeaderJoinProof,
	"Grpc-Metadata-Hasleader", "Grpc-Metadata-Token", // etcd's
}

// requestOf returns a client's request as it is sent to a node.
func requestOf(w http.ResponseWriter, r *http.Request) (_ *upstream.Request, err error) {
	if r.Method == http.MethodGet || r.Method == http.MethodHead {
		return upstream.Get(r.URL.RequestURI()), nil
	}
	out := &upstream.Request{Method: r.Method, Target: r.URL.RequestURI(), Header: http.Header{}}
	for _, name := range passedHeaders {
		if values := r.Header[name]; values != nil {
			out.Header[name] = values
		}
	}
	out.Body, err = httpcodec.ReadBody(w, r)
	return out, err
}

// respond writes a node's response, unless there is an error.
func respond(w http.ResponseWriter, response *upstream.Response, err error) error {
	if err == nil {
		maps.Copy(w.Header(), response.Header)
		_, _ = w.Write(response.Body) // fails if the client has gone
	}
	return err
}

// toHome passes a request to the cluster, or to the metadata group.
func (g *Gateway) toHome(w http.ResponseWriter, r *http.Request) error { return forward(w, r, g.home) }

// forward passes a request to a group.
func forward(w http.ResponseWriter, r *http.Request, to *upstream.Group) error {
	request, err := requestOf(w, r)
	if err != nil {
		return err
	}
	if !isStreamed(r) {
		response, err := to.Do(r.Context(), request)
		return respond(w, response, err)
	}
	response, err := to.Open(r.Context(), request)
	if err != nil {
		return err
	}
	maps.Copy(w.Header(), response.Header)
	// Without a length, the response ends only after the handler has emptied the cache.
	w.Header().Del("Content-Length")
	w.WriteHeader(response.StatusCode)
	if _, err := io.Copy(flushWriter{w}, response.Body); err != nil {
		panic(http.ErrAbortHandler) // breaks the connection, so that the client knows
	}
	return nil
}

// isStreamed reports whether the response to a request is passed on as it comes, because it may be
// long or has etcd's format.
func isStreamed(r *http.Request) bool {
	return strings.HasSuffix(r.Pattern, "/backup") || r.Pattern == "POST /v3/" || r.Pattern == "GET /health"
}

// A flushWriter sends each write at once.
type flushWriter struct{ w http.ResponseWriter }

func (f flushWriter) Write(b []byte) (int, error) {
	n, err := f.w.Write(b)
	if err != nil {
		return n, err
	}
	return n, http.NewResponseController(f.w).Flush()
}
