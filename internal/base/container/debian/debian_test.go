package debian

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/docker/docker/api/types/image"
	dockerclient "github.com/docker/docker/client"

	"rift/harness/need"
)

// aptGet puts an apt-get into the PATH that knows the essential packages, which are empty, and
// "store". With a problem, it fails with that. Packages come from a folder of their own.
func aptGet(t *testing.T, problem string) {
	t.Helper()
	dir := t.TempDir()
	script := fmt.Sprintf(`#!/bin/sh
here=%q; problem=%q
[ -z "$problem" ] || { echo "E: $problem" >&2; exit 100; }
case "$*" in
*--print-uris*)
	for p in %s store; do echo "'http://x/$p' ${p}_1%%3a2_all.deb $(stat -c %%s $here/$p.deb) MD5Sum:0"; done;;
*download*)
	for p; do case $p in *=1:2) cp $here/${p%%=*}.deb ${p%%=*}_1%%3a2_all.deb;; esac; done;;
esac
`, dir, problem, strings.Join(essential, " "))
	write(t, filepath.Join(dir, "apt-get"), script)
	write(t, filepath.Join(dir, "apt-cache"), "#!/bin/sh\necho redis-server postgresql-15\n")
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	if problem != "" {
		return
	}
	dpkg := need.Program(t, "dpkg-deb")
	for _, p := range append([]string{"store"}, essential...) {
		write(t, filepath.Join(dir, p, "DEBIAN/control"), "Package: "+p+"\nVersion: 1:2\nArchitecture: all\nMaintainer: x <x@x>\nDescription: x\n")
		write(t, filepath.Join(dir, p, "opt", p), "a file of "+p)
	}
	build := exec.Command("sh", "-c", "for p in */; do "+dpkg+" -Znone --root-owner-group -b $p ${p%/}.deb || exit 1; done")
	build.Dir = dir
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

func TestImageIsMadeOnce(t *testing.T) {
	need.Full(t)
	engine, err := dockerclient.NewClientWithOpts(dockerclient.FromEnv, dockerclient.WithAPIVersionNegotiation())
	if err == nil {
		_, err = engine.Ping(t.Context())
	}
	need.Machine(t, err)
	aptGet(t, "")
	var progress strings.Builder
	name, err := Image(t.Context(), engine, []string{"store"}, &progress)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if _, err := engine.ImageRemove(context.Background(), name, image.RemoveOptions{Force: true}); err != nil {
			t.Error(err)
		}
	})
	if !strings.HasPrefix(name, "rift/store:") || !strings.Contains(progress.String(), "downloading") {
		t.Errorf("image %s after %q", name, progress.String())
	}
	progress.Reset()
	if again, err := Image(t.Context(), engine, []string{"store"}, &progress); err != nil || again != name || progress.Len() > 0 {
		t.Errorf("the second time %s, %v, after %q; want %s at once", again, err, progress.String(), name)
	}
	t.Setenv("PATH", t.TempDir())
	if again, err := Image(t.Context(), engine, []string{"store"}, io.Discard); err != nil || again != name {
		t.Errorf("without apt-get %s, %v; want %s", again, err, name)
	}
}

func TestErrorsSayWhatToDo(t *testing.T) {
	for problem, want := range map[string]string{
		"Unable to locate package postgres-15":                `unknown package postgres-15; did you mean "postgresql-15"?`,
		"Unable to locate package base-files":                 "run apt-get update",
		"Version '99' for 'postgresql-15' was not found":      "Version '99'",
		"Package 'redis-serve' has no installation candidate": `did you mean "redis-server"?`,
	} {
		aptGet(t, problem)
		if _, err := Image(t.Context(), nil, []string{"x1"}, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %q in it", problem, err, want)
		}
	}
	for _, name := range []string{"", "-y", "Postgres", "a b", "a/../b"} {
		if _, err := Image(t.Context(), nil, []string{name}, nil); err == nil || !strings.Contains(err.Error(), "must be a package name") {
			t.Errorf("package %q: error %v, want what is allowed", name, err)
		}
	}
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
}
