//go:build linux

package local

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"rift/harness/internal/host"
	"rift/harness/internal/hosttest"
	"rift/harness/need"
	"rift/nemesis/lossyfs"
)

// A cluster is a local cluster whose nodes only wait, and run the scripts of a test.
type cluster struct {
	*Hosts
	t *testing.T
}

func startCluster(t *testing.T, disk lossyfs.Model, launch host.Launch, names ...string) cluster {
	t.Helper()
	o := hosttest.Options(t, newTag(t), t.TempDir())
	o.Disk.Model = string(disk)
	l, err := New(o)
	must(t, err)
	t.Cleanup(func() { must(t, l.Close(context.Background())) })
	_, err = l.Create(t.Context(), names)
	must(t, err)
	launch.Program, launch.Args = need.Program(t, "sleep"), []string{"infinity"}
	for _, name := range names {
		must(t, l.Prepare(t.Context(), map[string]host.Launch{name: launch}))
		must(t, l.Start(t.Context(), name))
	}
	return cluster{l, t}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// expect runs a script on a node, and checks its output.
func (c cluster) expect(node, want, script string, args ...string) {
	c.t.Helper()
	out, err := c.Exec(c.t.Context(), node, append([]string{"sh", "-ec", script, "sh"}, args...), []string{"DATA=" + c.nodes[node].Data})
	if got := strings.Join(strings.Fields(string(out)), " "); err != nil || got != want {
		c.t.Errorf("%s on %s: got %q, error %v; want %q", script, node, got, err, want)
	}
}

// restart kills a node, does something, and starts the node again.
func (c cluster) restart(node string, meanwhile func()) {
	c.t.Helper()
	must(c.t, c.Kill(c.t.Context(), node))
	meanwhile()
	must(c.t, c.Start(c.t.Context(), node))
}

func checkNames(t *testing.T, dir string, want int) {
	t.Helper()
	if entries, err := os.ReadDir(dir); err != nil || len(entries) != want {
		t.Errorf("%s has %v, error %v; want %d entries", dir, entries, err, want)
	}
}

func TestVolumesAreOnEachNodesDisk(t *testing.T) {
	need.FUSE(t)
	existing, parent := t.TempDir(), t.TempDir()
	must(t, os.WriteFile(filepath.Join(existing, "users"), nil, 0o644))
	must(t, os.Chown(existing, 7, 8))
	missing := filepath.Join(parent, "lib", "kv")
	c := startCluster(t, lossyfs.Strict, host.Launch{Volumes: []string{missing + "/wal", existing, missing}}, "n1", "n2")
	const list = `ls -A "$1"; ls -A "$2"; ls -A "$2/wal"; ls -A "$DATA"`
	c.expect("n1", "wal", list, existing, missing)
	c.expect("n1", "7:8", `stat -c %u:%g "$1"`, existing)

	c.expect("n1", "", `touch "$1/a" "$2/b" "$2/wal/c" "$DATA/d"; sync -f "$1"; touch "$1/unsynced"`, existing, missing)
	c.expect("n2", "wal", list, existing, missing)
	c.restart("n1", func() {})
	c.expect("n1", "a unsynced b wal c d", list, existing, missing)

	c.restart("n1", func() {
		_, err := c.Disk("n1").PowerFail(lossyfs.All, nil)
		must(t, err)
		must(t, c.Disk("n1").Remount())
	})
	c.expect("n1", "a b wal c d", list, existing, missing)

	h, _ := c.Host("n1")
	whole, err := os.Open(fmt.Sprintf("/proc/%d/root%s", h.PID, h.Data)) // as the fault wipe does
	must(t, err)
	defer whole.Close()
	if names, err := whole.Readdirnames(0); len(names) != 4 {
		t.Errorf("the node's disk has %q, error %v", names, err)
	}
	c.restart("n1", func() { must(t, c.Wipe(t.Context(), "n1")) })
	c.expect("n1", "wal", list, existing, missing)
	checkNames(t, existing, 1)
	checkNames(t, parent, 0)
}

func TestDataInAVolumeEndsTheFirstStart(t *testing.T) {
	volume := t.TempDir()
	launch := host.Launch{Volumes: []string{volume}, Texts: map[string]string{volume + "/how": "later"}}
	launch.First = &host.Launch{Program: need.Program(t, "sleep"), Args: []string{"infinity"}, Texts: map[string]string{volume + "/how": "first"}}
	c := startCluster(t, "", launch, "n1")
	c.restart("n1", func() {})
	c.expect("n1", "first", `cat "$1/how"; touch "$1/log"`, volume)
	c.restart("n1", func() {})
	c.expect("n1", "later", `cat "$1/how"`, volume)
	checkNames(t, volume, 0)
}

func TestOtherFilesArePrivateAndSurviveARestart(t *testing.T) {
	dir := t.TempDir()
	config := filepath.Join(dir, "config")
	must(t, os.WriteFile(config, []byte("user"), 0o644))
	c := startCluster(t, "", host.Launch{Texts: map[string]string{config: "node"}}, "n1", "n2")
	name := c.tag
	const places = `for dir in "$1" . /tmp /var/tmp /dev/shm /run; do `
	c.expect("n1", "node", `cat "$1/config"; `+places+`echo x >"$dir/$2.canary"; done`, dir, name)
	c.restart("n1", func() {})
	c.expect("n1", "x x x x x x", places+`cat "$dir/$2.canary"; done`, dir, name)
	c.expect("n2", "", places+`[ ! -e "$dir/$2.canary" ] || echo "$dir"; done`, dir, name)
	checkNames(t, dir, 1)
	if text, err := os.ReadFile(config); string(text) != "user" {
		t.Errorf("the user's file has %q, error %v", text, err)
	}
}

func TestANodeHasNoWayAroundItsMounts(t *testing.T) {
	dir := t.TempDir()
	must(t, unix.Mknod(filepath.Join(dir, "device"), unix.S_IFCHR|0o666, int(unix.Mkdev(1, 3)))) // like /dev/null
	server, err := net.Listen("unix", filepath.Join(dir, "socket"))
	must(t, err)
	defer server.Close()
	c := startCluster(t, "", host.Launch{}, "n1", "n2")

	const refused = `! (eval "$1") 2>/dev/null`
	for _, script := range []string{
		`echo x >"$2/device"`, `mknod "$2/other" c 1 3`, `mount -t tmpfs none "$2"`, `[ -n "$(find /dev -type b)" ]`,
		`[ -w /proc/sys/kernel/core_pattern ]`, `[ -w /sys/fs/cgroup ]`, `[ -w /sys/kernel ]`, `touch "/proc/$PPID/root$2/new"`,
	} {
		c.expect("n1", "", refused, script, dir)
	}
	c.expect("n1", "", `[ -w /proc/sys/net/core/somaxconn ]; echo x >/dev/null; head -c 1 /dev/urandom >/dev/zero`)
	if c.nodes["n1"].sandbox.Do(func() error { _, err := net.Dial("unix", server.Addr().String()); return err }) == nil {
		t.Error("a node can connect to the user's server")
	}
	checkNames(t, dir, 2)

	other := c.nodes["n2"]
	c.expect("n1", "", `touch "$1/new"`, other.Data)
	checkNames(t, other.Data, 0)
	if version, _, errno := unix.Syscall(unix.SYS_LANDLOCK_CREATE_RULESET, 0, 0, unix.LANDLOCK_CREATE_RULESET_VERSION); errno != 0 || version < 2 {
		need.Kernel(t, fmt.Errorf("no Landlock of Linux 5.19: version %d, error %d", int(version), errno))
	}
	c.expect("n1", "", refused, `touch "$2/new"`, fmt.Sprintf("/proc/%d/root%s", other.process.pid, other.Data))
	c.expect("n2", "", `ls "$1" >/dev/null`, fmt.Sprintf("/proc/%d/root/", other.process.pid)) // as a JVM's tools do
}
