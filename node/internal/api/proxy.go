package api

import (
	"cmp"
	"net/http"
	"time"

	"rift/node/internal/command"
	"rift/node/internal/state"
)

// A gateway parses requests and writes answers with these, so that it cannot differ from a node.

// DefaultTimeout limits a request that has no timeout of its own.
const DefaultTimeout = defaultTimeout

// RequestTimeout returns how long a request may take.
func RequestTimeout(r *http.Request) (time.Duration, error) { return requestTimeout(r) }

// Streams reports whether a request is a watch that goes on until the client leaves.
func Streams(r *http.Request) bool { return streams(r) }

// CheckOrigin refuses a write that a browser sends for a page of another origin.
func CheckOrigin(r *http.Request) error { return checkOrigin(r) }

// CheckQuery refuses parameters that the request's route does not take.
func CheckQuery(r *http.Request) error { return checkQuery(r.Pattern, r.URL.RawQuery) }

// ReadBody reads the whole body of a request, if it is not too long.
func ReadBody(w http.ResponseWriter, r *http.Request) ([]byte, error) { return readBody(w, r) }

// ParseQuery parses the parameters of a request about a range of keys or a revision.
func ParseQuery(r *http.Request) (state.Query, error) {
	q, err := queryOf(r)
	return q, cmp.Or(CheckQuery(r), err)
}

// ParseKeyQuery parses a GET of one key. Raw reports whether it asks for the value alone.
func ParseKeyQuery(r *http.Request) (q state.Query, raw bool, err error) {
	q, raw, err = keyQueryOf(r)
	return q, raw, cmp.Or(CheckQuery(r), err)
}

// ParseTransaction parses the body of POST /v1/txn.
func ParseTransaction(body []byte) (*command.Transaction, error) { return parseTransaction(body) }

// WriteJSON answers a request that has succeeded.
func WriteJSON(w http.ResponseWriter, answer any) { writeJSON(w, http.StatusOK, answer) }

// WriteList answers a read of a range.
func WriteList(w http.ResponseWriter, found *state.Answer) error { return writeList(w, found) }
