//go:build linux

package docker

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rift/harness/internal/host"
	"rift/harness/need"
	"rift/internal/base/container/containerspec"
)

// script returns a launch that runs a script of builtin commands. `read _` waits forever.
func script(t *testing.T, text string, mounts ...containerspec.Mount) host.Launch {
	t.Helper()
	const sh = "/bin/sh"
	return host.Launch{
		Program: imagePrefix + sh, Files: map[string]string{sh: need.Program(t, "sh")}, Args: []string{"-c", text},
		Container: containerspec.Options{Stdin: true, Mounts: mounts},
	}
}

// prepared returns hosts with one node for each launch, and a context like that of a set-up.
func prepared(t *testing.T, launches map[string]host.Launch) (*Hosts, context.Context) {
	t.Helper()
	d := newHosts(t, newTag(t), t.TempDir())
	t.Cleanup(func() { must(t, d.Close(context.Background())) })
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	t.Cleanup(cancel)
	_, err := d.Create(ctx, []string{"n1", "n2"})
	must(t, err)
	must(t, d.Prepare(ctx, launches))
	return d, ctx
}

func TestAJobRunsOnceAndNodesGetWhatItLeft(t *testing.T) {
	node := script(t, "read _", containerspec.Mount{Target: "/certs", Volume: "certs"})
	node.Before = []host.Job{{Name: "make", Launch: script(t, "echo 10.9.8.7 >> /out/ca", containerspec.Mount{Target: "/out", Volume: "certs"})}}
	node.Before[0].Launch.Addresses = containerspec.AddressMap{"10.9.8.7": "n1"}
	last := node
	last.After = []host.Job{{Name: "join", Launch: script(t, "echo no quorum; exit 3")}}
	d, ctx := prepared(t, map[string]host.Launch{"n1": node, "n2": last})
	must(t, d.Start(ctx, "n1"))
	if err := d.Start(ctx, "n2"); err == nil || !strings.HasSuffix(err.Error(), "join failed: exit code 3: no quorum") {
		t.Errorf("a job that fails: %v", err)
	}
	must(t, os.WriteFile(inNode(t, d, "n1", "/certs/own"), nil, 0o644))
	checkFiles(t, d, "n1", "after the job", map[string]string{"/certs/ca": "n1\n"})
	checkFiles(t, d, "n2", "after the job", map[string]string{"/certs/ca": "n1\n", "/certs/own": "absent"})
}

func TestANodeIsRestartedOnlyDuringTheSetUp(t *testing.T) {
	node := script(t, "[ -e /data/tried ] || { : > /data/tried; exit 1; }; : > /data/up; read _")
	node.Container.Restart, node.Container.Healthy = true, []string{"/bin/sh", "-c", "[ -e /data/up ]"}
	d, ctx := prepared(t, map[string]host.Launch{"n1": node})
	setUp, end := context.WithCancel(ctx)
	must(t, d.Start(setUp, "n1"))
	if _, err := os.Stat(filepath.Join(d.dataDir("n1"), "up")); err != nil {
		t.Errorf("Start returned before the node was healthy: %v", err)
	}
	end()
	<-d.nodes["n1"].supervisor.done
	must(t, d.nodes["n1"].process.Kill(ctx))
	if _, up := d.Host("n1"); up {
		t.Error("a crash after the set-up is hidden")
	}
}
