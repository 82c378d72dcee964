package custom

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"rift/harness"
	"rift/harness/history"
)

// TestNodesThatLagAreWaitedFor has a node that answers as if it had no data for a while, as one
// does that still replays its log.
func TestNodesThatLagAreWaitedFor(t *testing.T) {
	var value []byte
	reads, writes := 0, 0
	store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			value, _ = io.ReadAll(r.Body)
			writes++
			return
		}
		if reads++; reads%4 != 0 {
			http.NotFound(w, r)
			return
		}
		_, _ = w.Write(value)
	}))
	defer store.Close()
	s := onPort(t, store.Listener.Addr().String())
	all := []harness.Node{here}
	if s.CatchUp(t.Context(), all); reads != 4 || writes != 1 {
		t.Errorf("%d reads and %d writes; want 4 and 1", reads, writes)
	}
}

// TestOnlyNodesThatClientsTalkToAreWaitedFor looks at a role that others need, after faults: its
// nodes take no writes.
func TestOnlyNodesThatClientsTalkToAreWaitedFor(t *testing.T) {
	store := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer store.Close()
	s := onPort(t, store.Listener.Addr().String())
	if err := s.Prepare(t.Context(), []harness.Node{here}, nil, history.Test{}); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), catchUpTime)
	defer cancel()
	s.CatchUp(ctx, nil)
	if ctx.Err() != nil {
		t.Error("it has waited for a write, and there is no node that takes one")
	}
}
