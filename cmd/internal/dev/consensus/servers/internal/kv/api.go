package kv

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"
)

// Timeout limits how long a node works on a request.
const Timeout = 3 * time.Second

// ErrRefused marks the errors of requests that definitely had no effect.
var ErrRefused = errors.New("refused")

// A Redirect is an error that sends the client to the node with this IP address.
type Redirect string

func (r Redirect) Error() string { return "the leader is " + string(r) }

// A Member is a node of the cluster.
type Member struct {
	ID      string `json:"id"`
	IP      string `json:"ip"`
	Learner bool   `json:"learner"`
}

// A Node replicates a [State].
type Node interface {
	// Execute runs a command, and is linearizable.
	Execute(context.Context, Command) (Result, error)
	// Leader returns the node's term, and the IP address of that term's leader if it knows one.
	Leader() (ip string, term uint64)
	// Members lists the members. It fails without a majority.
	Members(context.Context) ([]Member, error)
	// Change adds, promotes or removes the member with an IP address, or transfers the leadership
	// to it.
	Change(ctx context.Context, change, ip string) error
	// Snapshot takes a snapshot, and compacts the log.
	Snapshot(context.Context) error
}

// Serve serves a node and its state over HTTP. It returns only with an error.
func Serve(node Node, state *State) error {
	mux := http.NewServeMux()
	mux.Handle("/key/{key}", handler(func(w http.ResponseWriter, r *http.Request) error {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return err
		}
		result, err := node.Execute(r.Context(), Command{r.Method, r.PathValue("key"), string(body), r.URL.Query().Get("old")})
		if err == nil {
			w.WriteHeader(result.Status)
			io.WriteString(w, result.Body)
		}
		return err
	}))
	mux.HandleFunc("GET /status", func(w http.ResponseWriter, _ *http.Request) {
		leader, term := node.Leader()
		revision, hash := state.digest()
		json.NewEncoder(w).Encode(map[string]any{"leader": leader, "term": term, "revision": revision, "hash": fmt.Sprintf("%08x", hash)})
	})
	mux.Handle("GET /members", handler(func(w http.ResponseWriter, r *http.Request) error {
		members, err := node.Members(r.Context())
		if err != nil {
			return err
		}
		return json.NewEncoder(w).Encode(members)
	}))
	mux.Handle("POST /members/{ip}/{change}", handler(func(_ http.ResponseWriter, r *http.Request) error {
		return node.Change(r.Context(), r.PathValue("change"), r.PathValue("ip"))
	}))
	mux.Handle("POST /snapshot", handler(func(_ http.ResponseWriter, r *http.Request) error {
		return node.Snapshot(r.Context())
	}))
	return http.ListenAndServe(net.JoinHostPort(*IP, ClientPort), mux)
}

// A handler either responds to a request or returns an error.
type handler func(http.ResponseWriter, *http.Request) error

func (h handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), Timeout)
	defer cancel()
	err := h(w, r.WithContext(ctx))
	if leader, ok := errors.AsType[Redirect](err); ok {
		http.Redirect(w, r, "http://"+net.JoinHostPort(string(leader), ClientPort)+r.URL.RequestURI(), http.StatusTemporaryRedirect)
	} else if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	}
}
