//go:build linux

package docker

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"testing"

	dockerclient "github.com/docker/docker/client"
)

func TestWhatDockerRefusesToRemoveIsNotListedAsRemoved(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch r.Method + " " + path.Base(r.URL.Path) {
		case "GET json":
			fmt.Fprint(w, `[{"Id": "busy", "Names": ["/n1"]}, {"Id": "idle", "Names": ["/n2"]}]`)
		case "GET networks":
			fmt.Fprintf(w, `[{"Id": "miscounted", "Labels": {%q: "a"}}, {"Id": "idle", "Labels": {%[1]q: "b"}}]`, labelTag)
		case "DELETE busy":
			http.Error(w, "device or resource busy", http.StatusInternalServerError)
		case "DELETE miscounted":
			http.Error(w, "has active endpoints", http.StatusForbidden)
		}
	}))
	defer server.Close()
	engine, err := dockerclient.NewClientWithOpts(dockerclient.WithHost("tcp://" + server.Listener.Addr().String()))
	must(t, err)
	defer engine.Close()

	removed, err := removeLabelled(t.Context(), engine, func(map[string]string) bool { return true })
	if want := []string{"container n2", "network of b"}; !slices.Equal(removed, want) || !errors.Is(err, errEndpoints) {
		t.Errorf("removed %q, want %q; error: %v", removed, want, err)
	}
}
