//go:build linux

package docker

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	dockerclient "github.com/docker/docker/client"
	"github.com/testcontainers/testcontainers-go"

	"rift/nemesis"
)

func TestExitIsReportedEvenIfTheEngineNoticesItLate(t *testing.T) {
	const noSuchPID = 1 << 22 // the kernel's limit
	var inspections atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"State":{"Running":%t,"Pid":%d,"ExitCode":7}}`, inspections.Add(1) <= 3, noSuchPID)
	}))
	defer server.Close()
	engine, err := dockerclient.NewClientWithOpts(dockerclient.WithHost("tcp://" + server.Listener.Addr().String()))
	must(t, err)
	defer engine.Close()
	d := &Hosts{engine: engine}
	_, err = d.firstProcess(t.Context(), &node{container: &testcontainers.DockerContainer{ID: "c1"}})
	if !errors.Is(err, nemesis.ErrEndedAtOnce) || !strings.Contains(err.Error(), "exit code 7") {
		t.Errorf("got %v, want the container's exit code", err)
	}
}

func TestWhyAContainerDoesNotStart(t *testing.T) {
	const engine = "Error response from daemon: OCI runtime create failed: runc create failed: unable to start container process: "
	for said, want := range map[string]string{
		engine + `exec: "/bin/sh": stat /bin/sh: no such file or directory: unknown`: "its image has no shell",
		engine + `exec: "/kv": permission denied: unknown`:                           `exec: "/kv": permission denied`,
		"no space left": "no space left",
	} {
		if got := whyNotStarted(errors.New(said)).Error(); !strings.HasPrefix(got, want) || strings.Contains(got, "unknown") {
			t.Errorf("of %q it says %q", said, got)
		}
	}
}
