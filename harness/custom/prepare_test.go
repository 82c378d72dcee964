package custom

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"rift/harness"
	"rift/harness/history"
)

// served returns a system with more lines in its file, whose node is a handler.
func served(t *testing.T, lines string, h http.HandlerFunc) *System {
	t.Helper()
	store := httptest.NewServer(h)
	t.Cleanup(store.Close)
	s, _ := read(t, fmt.Sprintf("program: ./kv\nport: %d\n%s\n", store.Listener.Addr().(*net.TCPAddr).Port, lines))
	s.retryTime = 10 * time.Millisecond
	return s
}

const withSetup = "http: {setup: POST /setup, read: GET /k, write: PUT /k}\nfail: [no leader]"

func TestSetupWaitsForALeader(t *testing.T) {
	var setups atomic.Int32
	s := served(t, withSetup, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/setup" && setups.Add(1) < 3 {
			http.Error(w, "no leader", http.StatusServiceUnavailable)
		}
	})
	if err := s.Prepare(t.Context(), []harness.Node{here}, nil, history.Test{}); err != nil || setups.Load() != 3 {
		t.Errorf("%v after %d attempts, want 3", err, setups.Load())
	}
}

func TestASetupThatIsWrongIsGivenUp(t *testing.T) {
	s := served(t, withSetup, func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "syntax error", http.StatusBadRequest) })
	if err := s.Prepare(t.Context(), []harness.Node{here}, nil, history.Test{}); err == nil || !strings.Contains(err.Error(), "syntax error") {
		t.Errorf("got %v", err)
	}
}

func TestMissingCredentialsEndTheSetUp(t *testing.T) {
	s := served(t, "http: {read: GET /k, write: PUT /k}", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusUnauthorized) })
	if err := s.Form(t.Context(), []harness.Node{here}); err == nil || !strings.Contains(err.Error(), "`headers:`") {
		t.Errorf("got %v", err)
	}
}

// executor is a harness.Executor of a function.
type executor func(command []string) error

func (f executor) Exec(_ context.Context, _ string, command, _ []string) ([]byte, error) {
	return nil, f(command)
}

func TestInitRunsOnceBeforeTheNodesServe(t *testing.T) {
	var inits atomic.Int32
	s := served(t, "http: {read: GET /k, write: PUT /k}\ninit: [join, $OTHERS]", func(w http.ResponseWriter, _ *http.Request) {
		if inits.Load() < 2 {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	s.retryTime = time.Minute
	other := here
	other.Name = "n2"
	all := []harness.Node{here, other}
	s.Attend(executor(func(command []string) error {
		if len(command) != 2 || command[1] == "" || strings.Contains(command[1], ",") {
			t.Errorf("the command is %q, want one other node", command)
		}
		if inits.Add(1) == 1 {
			return errors.New("too early")
		}
		return nil
	}), all, history.Test{Nodes: 2})
	for range 2 {
		if err := s.Form(t.Context(), all); err != nil || inits.Load() != 2 {
			t.Errorf("%v after %d attempts, want 2", err, inits.Load())
		}
	}
}

func TestAStoreThatOnlyReadsHasNotRecovered(t *testing.T) {
	s := served(t, "http: {read: GET /k, write: PUT /k}", func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			http.Error(w, "read-only", http.StatusServiceUnavailable)
		}
	})
	s.update(func(p *progress) { p.prepared, p.running = true, true })
	if err := s.missing(t.Context(), []harness.Node{here}); err == nil || !strings.Contains(err.Error(), "no node accepts a write") {
		t.Errorf("got %v", err)
	}
}

func TestAfterWhichFaultsNodesMustStart(t *testing.T) {
	for _, c := range []struct {
		lines, disk, kind string
		want              bool
	}{
		{"", "", "kill", true},
		{"", "ext4", "power", true},
		{"", "strict", "power", false},
		{"durable: false", "ext4", "power", false},
		{"recovery: 5s\ndurable: sync=on\noptions: {sync: 'off'}", "ext4", "power", false},
		{"", "ext4", "bit-flip", false},
		{"recovery: 5s", "", "memory", true},
		{"recovery: 5s\nsurvives: [partition]", "", "kill", false},
	} {
		s, _ := read(t, "program: ./kv\nredis: {}\n"+c.lines)
		if got := slices.Contains(s.Restarts(history.Test{Disk: c.disk}), c.kind); got != c.want {
			t.Errorf("%q on %q, after %s: %t, want %t", c.lines, c.disk, c.kind, got, c.want)
		}
	}
}
