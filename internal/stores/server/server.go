// Package server puts an embedded key-value store behind HTTP, so that Rift can test it. The
// programs beside it adapt one store each, and are models for other libraries.
//
// POST /FUNCTION?key=KEY runs one of Rift's functions, with its argument as the body.
// POST /admin/NAME runs one of the store's admin operations.
package server

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net/http"
	"os"
	"os/signal"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
)

// A Store is an embedded store.
type Store struct {
	Module string // the library's module path, for its version
	// Do runs f in a transaction, and commits that if f returns nil. The keys are those that f may
	// use, or nil if it scans.
	Do    func(keys []string, writes bool, f func(Txn) error) error
	Admin map[string]func() error
	Close func() error // called for a clean shutdown

	// Snapshot, if not nil, is like Do for calls that only read. It serves half of them.
	Snapshot func(keys []string, f func(Txn) error) error
	// Writes are other ways than Do to write one key, or to delete it if the value is nil.
	Writes []func(key string, value []byte) error
}

// A Txn is a transaction. It may also be an [Iterator].
type Txn interface {
	Get(key string) ([]byte, error) // nil if the key does not exist
	Put(key string, value []byte) error
	Delete(key string) error
	Scan(prefix string) (values [][]byte, err error)
}

// The flags of all servers.
var (
	listen = flag.String("listen", "127.0.0.1:8080", "the address to serve on")
	// Dir is the data directory.
	Dir = flag.String("dir", "data", "the data directory")
)

// Errors after which a transaction has had no effect.
var (
	ErrConflict = errors.New("the transaction conflicts with another")
	errMismatch = errors.New("the key has another value")
)

// Main parses the flags, opens a store and serves it until SIGTERM. It exits after any unexpected
// error, since most libraries must be reopened then.
func Main(open func() (Store, error)) {
	flag.Parse()
	log.SetFlags(log.LstdFlags | log.Lmicroseconds | log.LUTC)
	s, err := open()
	if err != nil {
		log.Fatalf("open the store: %v", err)
	}
	log.Printf("serving %s %s", s.Module, version(s.Module))
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	var serving sync.RWMutex
	handler := s.handler(func(err error) { log.Fatalf("exiting: %v", err) })
	go func() {
		log.Fatal(http.ListenAndServe(*listen, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			serving.RLock()
			defer serving.RUnlock()
			handler.ServeHTTP(w, r)
		})))
	}()
	<-stop
	serving.Lock() // waits for the requests in progress, and admits no others
	if err := s.Close(); err != nil {
		log.Fatalf("close the store: %v", err)
	}
}

func version(module string) string {
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, m := range info.Deps {
			if m.Path == module {
				return m.Version
			}
		}
	}
	return "(unknown version)"
}

// handler serves the store, and calls fatal with its unexpected errors and panics.
func (s Store) handler(fatal func(error)) http.Handler {
	var requests atomic.Uint64
	mux := http.NewServeMux()
	mux.HandleFunc("POST /admin/{name}", func(w http.ResponseWriter, r *http.Request) {
		if do := s.Admin[r.PathValue("name")]; do == nil {
			http.NotFound(w, r)
		} else if err := do(); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	mux.HandleFunc("POST /{function}", func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		var c call
		if err == nil {
			c, err = parse(r.PathValue("function"), r.URL.Query().Get("key"), body)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		switch result, err := s.perform(c, rand.New(rand.NewPCG(requests.Add(1), 0))); {
		case errors.Is(err, errMismatch):
			http.Error(w, err.Error(), http.StatusPreconditionFailed)
		case errors.Is(err, ErrConflict):
			http.Error(w, err.Error(), http.StatusConflict)
		case err != nil:
			fatal(fmt.Errorf("%s: %w", r.PathValue("function"), err))
			http.Error(w, err.Error(), http.StatusInternalServerError)
		default:
			fmt.Fprintf(w, `{"value":%s}`, asJSON(result))
		}
	})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// net/http would recover, and continue with a store that may still hold its locks.
		defer func() {
			if p := recover(); p != nil {
				fatal(fmt.Errorf("the store panicked: %v\n%s", p, debug.Stack()))
				http.Error(w, "the store panicked", http.StatusInternalServerError)
			}
		}()
		mux.ServeHTTP(w, r)
	})
}

// asJSON returns a stored value as JSON: null if there is none, and a string if it is damaged, so
// that the checker sees it.
func asJSON(value []byte) json.RawMessage {
	switch {
	case value == nil:
		return []byte("null")
	case !json.Valid(value):
		value, _ = json.Marshal(string(value)) // any string can be encoded
	}
	return value
}

// array returns the JSON array of some values.
func array(values [][]byte) []byte {
	texts := make([]string, len(values))
	for i, v := range values {
		texts[i] = string(v)
	}
	return []byte("[" + strings.Join(texts, ",") + "]")
}
