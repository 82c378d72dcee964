package nodes

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/need"
)

// The context's engine is a stand-in that refuses every request.
func TestCommandsUseTheEngineOfTheDockerContext(t *testing.T) {
	t.Parallel()
	var requests atomic.Int64
	engine := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		http.Error(w, "out of order", http.StatusInternalServerError)
	}))
	defer engine.Close()
	env := []string{"DOCKER_CONFIG=" + t.TempDir(), "DOCKER_HOST=", "DOCKER_CONTEXT="}
	for _, args := range []string{"context create chosen --docker host=tcp://" + engine.Listener.Addr().String(), "context use chosen"} {
		docker := exec.CommandContext(t.Context(), need.Program(t, "docker"), strings.Fields(args)...)
		docker.Env = append(os.Environ(), env...)
		if out, err := docker.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
	for _, args := range [][]string{{"run", "--cluster", "docker", "--time", "1s", "--store", t.TempDir()}, {"doctor", "--cluster", "docker"}} {
		requests.Store(0)
		code, out, errOut := e2e.RiftWith(t, env, args...)
		if said := strings.Join(strings.Fields(out+errOut), " "); code == e2e.ExitValid || requests.Load() == 0 || !strings.Contains(said, `context "chosen"`) {
			t.Errorf("rift %s: exit %d after %d requests\n%s", args[0], code, requests.Load(), said)
		}
	}
}
