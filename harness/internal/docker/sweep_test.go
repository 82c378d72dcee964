//go:build linux

package docker

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"sync/atomic"
	"testing"

	dockerclient "github.com/docker/docker/client"
)

// answeringEngine returns a client of a server that answers requests such as "GET networks".
func answeringEngine(t *testing.T, answer func(w http.ResponseWriter, request string)) *dockerclient.Client {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		answer(w, r.Method+" "+path.Base(r.URL.Path))
	}))
	t.Cleanup(server.Close)
	engine, err := dockerclient.NewClientWithOpts(dockerclient.WithHost("tcp://" + server.Listener.Addr().String()))
	must(t, err)
	t.Cleanup(func() { engine.Close() })
	return engine
}

func TestWhatDockerRefusesToRemoveIsNotListedAsRemoved(t *testing.T) {
	t.Parallel()
	engine := answeringEngine(t, func(w http.ResponseWriter, request string) {
		switch request {
		case "GET json":
			fmt.Fprint(w, `[{"Id": "busy", "Names": ["/n1"]}, {"Id": "idle", "Names": ["/n2"]}]`)
		case "GET networks":
			fmt.Fprintf(w, `[{"Id": "miscounted", "Labels": {%q: "a"}}, {"Id": "idle", "Labels": {%[1]q: "b"}}]`, labelTag)
		case "DELETE busy":
			http.Error(w, "device or resource busy", http.StatusInternalServerError)
		case "DELETE miscounted":
			http.Error(w, "has active endpoints", http.StatusForbidden)
		}
	})
	removed, err := removeLabelled(t.Context(), engine, func(map[string]string) bool { return true })
	if want := []string{"container n2", "network of b"}; !slices.Equal(removed, want) || !errors.Is(err, errEndpoints) {
		t.Errorf("removed %q, want %q; error: %v", removed, want, err)
	}
}

func TestASweepWaitsOnlyForANetworkThatHadContainers(t *testing.T) {
	t.Parallel()
	var settling, miscounted atomic.Int32
	engine := answeringEngine(t, func(w http.ResponseWriter, request string) {
		switch request {
		case "GET json":
			fmt.Fprintf(w, `[{"Id": "node", "Names": ["/n1"], "Labels": {%q: "b"}}]`, labelTag)
		case "GET networks":
			fmt.Fprintf(w, `[{"Id": "miscounted", "Labels": {%q: "a"}}, {"Id": "settling", "Labels": {%[1]q: "b"}}]`, labelTag)
		case "DELETE settling":
			if settling.Add(1) < 3 {
				http.Error(w, "has active endpoints", http.StatusForbidden)
			}
		case "DELETE miscounted":
			miscounted.Add(1)
			http.Error(w, "has active endpoints", http.StatusForbidden)
		}
	})
	removed, err := removeLabelled(t.Context(), engine, func(map[string]string) bool { return true })
	if want := []string{"container n1", "network of b"}; !slices.Equal(removed, want) || !errors.Is(err, errEndpoints) {
		t.Errorf("removed %q, want %q; error: %v", removed, want, err)
	}
	if n := miscounted.Load(); n != 1 {
		t.Errorf("tried %d times to remove a network without containers, want once", n)
	}
}
