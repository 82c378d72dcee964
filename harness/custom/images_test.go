package custom

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"rift/harness/history"
)

// fakeEngine answers as a container engine that has no image until one is pulled, and then has it
// under a digest.
func fakeEngine(t *testing.T, refuses string) (pulled *[]string) {
	t.Helper()
	pulled = new([]string)
	engine := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Api-Version", "1.41")
		w.Header().Set("Content-Type", "application/json")
		switch {
		case strings.HasSuffix(r.URL.Path, "/images/create"):
			*pulled = append(*pulled, r.URL.Query().Get("fromImage"))
			if refuses != "" {
				fmt.Fprintf(w, `{"error": %q}`, refuses)
			}
		case strings.Contains(r.URL.Path, "/images/") && (len(*pulled) == 0 || refuses != ""):
			w.WriteHeader(http.StatusNotFound)
			fmt.Fprint(w, `{"message": "No such image"}`)
		case strings.Contains(r.URL.Path, "/images/"):
			fmt.Fprint(w, `{"Id": "sha256:1234"}`)
		default:
			fmt.Fprint(w, `{}`)
		}
	}))
	t.Cleanup(engine.Close)
	t.Setenv("DOCKER_HOST", "tcp://"+engine.Listener.Addr().String())
	return pulled
}

const imageFile = "image: kv:1\nport: 80\nhttp: {read: GET /$KEY, write: {put: /$KEY, body: $VALUE}}\n"

func TestAnImageIsGotAndUsedByItsDigest(t *testing.T) {
	pulled := fakeEngine(t, "")
	s, nodes := read(t, imageFile)
	if err := s.Provide(t.Context(), "docker", t.Output()); err != nil || len(*pulled) != 1 {
		t.Fatalf("%v; pulled: %q", err, *pulled)
	}
	l, err := s.Launch(nodes[0], nodes, history.Test{Nodes: 3})
	if err != nil || l.Image != "sha256:1234" {
		t.Errorf("a node runs %q, %v", l.Image, err)
	}
	if err := s.Provide(t.Context(), "local", t.Output()); err == nil || !strings.Contains(err.Error(), "use --cluster docker") {
		t.Errorf("on a local cluster: %v", err)
	}
}

// TestNodesInContainersNeedDocker names an engine that nobody has started.
func TestNodesInContainersNeedDocker(t *testing.T) {
	t.Setenv("DOCKER_HOST", "unix://"+t.TempDir()+"/docker.sock")
	s, _ := read(t, imageFile)
	for _, cluster := range []string{"docker", "local"} {
		err := s.Provide(t.Context(), cluster, t.Output())
		if err == nil || !strings.Contains(err.Error(), "run in containers (kv:1): cannot use the Docker engine that DOCKER_HOST names") {
			t.Errorf("on a cluster of kind %s: %v", cluster, err)
		}
	}
}

func TestAnImageThatCannotBeGotIsNamed(t *testing.T) {
	fakeEngine(t, "no route to the registry")
	s, _ := read(t, imageFile)
	err := s.Provide(t.Context(), "docker", t.Output())
	if err == nil || !strings.HasPrefix(err.Error(), "kv:1: ") || !strings.Contains(err.Error(), "no route to the registry") {
		t.Errorf("it says %v", err)
	}
	s.UseImages(map[string]string{"kv:1": "sha256:5678"})
	if err := s.Provide(t.Context(), "docker", t.Output()); err == nil || !strings.Contains(err.Error(), "no longer has") {
		t.Errorf("of a recorded run it says %v", err)
	}
}
