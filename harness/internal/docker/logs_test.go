//go:build linux

package docker

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/docker/docker/api/types/container"

	"rift/harness/internal/hosttest"
)

// TestLogsAreReadWithEveryDriver follows containers of which the engine keeps no log.
func TestLogsAreReadWithEveryDriver(t *testing.T) {
	tag, dir := newTag(t), t.TempDir()
	d := newHosts(t, tag, dir)
	defer d.Close(context.Background())
	hosttest.Start(t, d, "n1")
	seen, err := d.engine.ContainerInspect(t.Context(), d.nodes["n1"].container.GetContainerID())
	must(t, err)
	for _, driver := range []string{"none", "local", "json-file"} {
		made, err := d.engine.ContainerCreate(t.Context(),
			&container.Config{Image: seen.Config.Image, Entrypoint: seen.Config.Entrypoint, Labels: seen.Config.Labels},
			&container.HostConfig{LogConfig: container.LogConfig{Type: driver}}, nil, nil, tag+"-"+driver)
		must(t, err)
		path := filepath.Join(dir, driver)
		logs, err := d.followLog(t.Context(), made.ID, path)
		must(t, err)
		must(t, d.engine.ContainerStart(t.Context(), made.ID, container.StartOptions{}))
		logs.wait()
		if b, err := os.ReadFile(path); err != nil || !strings.Contains(string(b), "index out of range") {
			t.Errorf("%s: the log is %q, %v; want why the program ended", driver, b, err)
		}
	}
}
