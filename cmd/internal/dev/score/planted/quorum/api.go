package main

import (
	"context"
	"errors"
	"io"
	"net/http"
	"time"
)

const (
	maxValue       = 16 << 20
	requestTimeout = time.Second
)

// api serves GET, PUT and DELETE for /kv/KEY. A PUT may have the header If-Match with the value
// that it expects, or If-None-Match. Status 503 means that a request had no effect, and 504 that
// its outcome is unknown.
func api(p *proposer) http.Handler {
	handle := func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxValue))
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
		defer cancel()
		v, changed, err := p.propose(ctx, r.PathValue("key"), editFor(r, body))
		switch {
		case errors.Is(err, errRefused):
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		case err != nil:
			http.Error(w, err.Error(), http.StatusGatewayTimeout)
		case changed:
			w.WriteHeader(http.StatusNoContent)
		case r.Method == http.MethodPut:
			w.WriteHeader(http.StatusPreconditionFailed)
		case !v.Exists:
			w.WriteHeader(http.StatusNotFound)
		default:
			w.Write(v.Data)
		}
	}
	mux := http.NewServeMux()
	for _, method := range []string{"GET", "PUT", "DELETE"} {
		mux.HandleFunc(method+" /kv/{key...}", handle)
	}
	return mux
}

// editFor returns what a request does to its register.
func editFor(r *http.Request, body []byte) edit {
	match, absent := r.Header.Get("If-Match"), r.Header.Get("If-None-Match") != ""
	return func(old value) (value, bool) {
		switch {
		case r.Method == http.MethodDelete:
			return value{}, true
		case r.Method != http.MethodPut, absent && old.Exists, match != "" && match != string(old.Data):
			return old, false
		}
		return value{Data: body, Exists: true}, true
	}
}
