//go:build linux

package docker

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/docker/docker/api/types/image"

	"rift/harness/internal/host"
	"rift/harness/internal/hosttest"
	"rift/harness/need"
	"rift/internal/base/container/containerspec"
	"rift/internal/base/container/dockerfile"
	"rift/nemesis/lossyfs"
)

// storeImage needs BuildKit for --chmod, a build argument for its volume, and a target that is not
// the last stage.
const storeImage = `FROM scratch AS store
ARG HOME
COPY --chmod=755 echo /echo
COPY --chown=70:71 content $HOME
VOLUME $HOME/db
VOLUME /var/spool
ENTRYPOINT ["/echo"]

FROM scratch
COPY missing /
`

// buildStore builds storeImage for one test.
func buildStore(t *testing.T, d *Hosts) (digest string) {
	t.Helper()
	dir := t.TempDir()
	program, err := os.ReadFile(hosttest.Echo(t))
	must(t, err)
	must(t, os.MkdirAll(filepath.Join(dir, "content", "db"), 0o750))
	for name, content := range map[string]string{"echo": string(program), "content/profile": "parent", "content/db/seed": "nested"} {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o640))
	}
	f, err := dockerfile.Read(dir, &containerspec.Build{Context: dir, Inline: storeImage, Target: "store", Args: map[string]string{"HOME": "/srv"}})
	must(t, err)
	digest, err = Build(t.Context(), d.engine, f, "")
	must(t, err)
	t.Cleanup(func() {
		if engine, err := Engine(context.Background()); err == nil {
			_, _ = engine.ImageRemove(context.Background(), digest, image.RemoveOptions{}) // another test run may use it
			engine.Close()
		}
	})
	return digest
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// inNode returns the path here of a file of a running node.
func inNode(t *testing.T, d *Hosts, node, path string) string {
	t.Helper()
	h, up := d.Host(node)
	if !up {
		t.Fatalf("%s is down", node)
	}
	return fmt.Sprintf("/proc/%d/root%s", h.PID, path)
}

// checkFiles checks the content of a node's files. "absent" stands for no file.
func checkFiles(t *testing.T, d *Hosts, node, when string, want map[string]string) {
	t.Helper()
	for path, content := range want {
		got, err := os.ReadFile(inNode(t, d, node, path))
		if os.IsNotExist(err) {
			got = []byte("absent")
		}
		if string(got) != content {
			t.Errorf("%s, %s has %q (%v); want %q", when, path, got, err, content)
		}
	}
}

func TestVolumesAreSeededOnceAndLoseUnsyncedWrites(t *testing.T) {
	need.FUSE(t)
	o := hosttest.Options(t, newTag(t), t.TempDir())
	o.Disk.Model = string(lossyfs.Strict)
	d, err := New(t.Context(), o)
	must(t, err)
	defer func() { must(t, d.Close(context.Background())) }()
	_, err = d.Create(t.Context(), []string{"n1"})
	must(t, err)
	later := host.Launch{Image: buildStore(t, d), Args: []string{"later"}, Volumes: []string{"/srv"}}
	later.Container = containerspec.Options{Hostname: "roach1", Mounts: []containerspec.Mount{
		{Target: "/bound", Files: []containerspec.File{{Path: ".", Mode: fs.ModeDir | 0o777}, {Path: ".gitkeep", Mode: 0o644, Content: "kept"}}},
		{Target: "/etc/zone", Place: containerspec.Aside, ReadOnly: true, Files: []containerspec.File{{Path: ".", Mode: 0o644, Content: "\x00\xff"}}},
	}}
	first := later
	first.Args = []string{"first"}
	later.First = &first
	must(t, d.Prepare(t.Context(), map[string]host.Launch{"n1": later}))
	seeds := map[string]string{"/srv/profile": "parent", "/srv/db/seed": "nested", "/bound/.gitkeep": "kept", "/etc/zone": "\x00\xff"}

	must(t, d.Start(t.Context(), "n1"))
	checkFiles(t, d, "n1", "at first", seeds)
	checkFiles(t, d, "n1", "at first", map[string]string{"/etc/hostname": "roach1\n"})
	if !d.nodes["n1"].first {
		t.Error("the initial content is taken for data")
	}
	info, err := os.Stat(inNode(t, d, "n1", "/srv/db"))
	must(t, err)
	if owner := info.Sys().(*syscall.Stat_t); owner.Uid != 70 || owner.Gid != 71 || info.Mode().Perm() != 0o750 {
		t.Errorf("the volume belongs to %d:%d with mode %v; want what the image has", owner.Uid, owner.Gid, info.Mode())
	}
	must(t, os.WriteFile(inNode(t, d, "n1", "/srv/profile"), []byte("changed"), 0))
	must(t, d.Disk("n1").Sync())
	seeds["/srv/profile"] = "changed"
	for _, path := range []string{"/srv/new", "/srv/db/new", "/var/spool/new", "/bound/new"} {
		must(t, os.WriteFile(inNode(t, d, "n1", path), []byte("unsynced"), 0o644))
		seeds[path] = "absent"
	}
	powerFail := func() {
		must(t, d.Kill(t.Context(), "n1"))
		_, err = d.Disk("n1").PowerFail(lossyfs.All, nil)
		must(t, err)
		must(t, d.Disk("n1").Remount())
	}
	powerFail()
	must(t, d.Start(t.Context(), "n1"))
	checkFiles(t, d, "n1", "after a power failure", seeds)
	if d.nodes["n1"].first {
		t.Error("a changed file is not taken for data")
	}

	must(t, d.Kill(t.Context(), "n1"))
	must(t, d.Wipe(t.Context(), "n1"))
	must(t, d.Start(t.Context(), "n1"))
	powerFail()
	must(t, d.Start(t.Context(), "n1"))
	seeds["/srv/profile"] = "parent"
	checkFiles(t, d, "n1", "after a wipe and a power failure", seeds)
}

func TestLayoutOfTheDisk(t *testing.T) {
	for name, tc := range map[string]struct {
		launch host.Launch
		image  []string
		want   string
	}{
		"no volumes":             {want: "/disk:/data"},
		"only /data":             {image: []string{"/data/"}, want: "/disk:/data"},
		"an unused /data":        {host.Launch{Env: []string{"DATA=/data"}}, []string{"/var/lib/data"}, "/disk:/data /disk/var-lib-data:/var/lib/data"},
		"/data beside a volume":  {host.Launch{Env: []string{"PGDATA=/data"}}, []string{"/pg"}, "/disk/data:/data /disk/pg:/pg"},
		"names that would clash": {image: []string{"/a/b", "/a-b"}, want: "/disk/a-b:/a-b /disk/a-b-:/a/b /disk:/data"},
		"a tmpfs on a volume":    {host.Launch{Container: containerspec.Options{Tmpfs: map[string]string{"/run": ""}}}, []string{"/run"}, "/disk:/data"},
	} {
		s := new(Hosts).newStorage("n1", "/disk")
		s.arrange(tc.launch, builtImage{volumes: tc.image}, host.Owner{})
		if got := s.binds(); !slices.Equal(got, strings.Fields(tc.want)) {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestAFileInATmpfsIsMounted(t *testing.T) {
	secret := containerspec.Mount{Target: "/run/secrets/a", Place: containerspec.Aside, Files: []containerspec.File{{Path: "."}}}
	l := host.Launch{Texts: map[string]string{"/run/b": "", "/etc/c": ""}}
	l.Container = containerspec.Options{Tmpfs: map[string]string{"/run": ""}, Mounts: []containerspec.Mount{secret}}
	s := new(Hosts).newStorage("n1", "/disk")
	if s.arrange(l, builtImage{}, host.Owner{}); len(s.mounts) != 3 || len(s.copied) != 1 || s.copied[0].Path != "/etc/c" {
		t.Errorf("mounted: %q; copied: %v", s.binds(), s.copied)
	}
}
