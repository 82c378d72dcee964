//go:build linux

package local

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/vishvananda/netlink"

	"rift/harness/internal/host"
	"rift/harness/internal/hosttest"
	"rift/harness/need"
	"rift/nemesis/lossyfs"
	"rift/nemesis/netspace"
)

func TestMain(m *testing.M) { os.Exit(hosttest.Main(m)) }

// newTag claims a tag, where local clusters can be made.
func newTag(t *testing.T) string {
	t.Helper()
	need.Root(t, "making network namespaces")
	return hosttest.Tag(t, Sweep)
}

// startNodes starts a local cluster, and waits until its nodes answer.
func startNodes(t *testing.T, o host.Options, names ...string) (*Hosts, []host.Node) {
	t.Helper()
	l, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	return l, hosttest.Start(t, l, names...)
}

func TestNodesRun(t *testing.T) {
	tag, dir := newTag(t), t.TempDir()
	l, nodes := startNodes(t, hosttest.Options(t, tag, dir), "n1", "n2", "n3", "n4", "n5")

	t.Run("every node reaches every other", func(t *testing.T) {
		var probes []netspace.Probe
		for _, from := range nodes {
			h, up := l.Host(from.Name)
			if !up || h.IP != from.IP {
				t.Fatalf("host of %s: %+v, up %t", from.Name, h, up)
			}
			for _, to := range nodes {
				probes = append(probes, netspace.Probe{From: h.NetNS, To: hosttest.Addr(to)})
			}
		}
		for i, o := range netspace.Try(t.Context(), probes, 2*time.Second) {
			if !o.Answered {
				t.Errorf("%+v: %+v", probes[i], o)
			}
		}
	})

	t.Run("a node has no way beyond the network", func(t *testing.T) {
		h, _ := l.Host("n1")
		var routes []netlink.Route
		list := func() (err error) {
			routes, err = netlink.RouteList(nil, netlink.FAMILY_V4)
			return err
		}
		if err := netspace.Inside(h.NetNS, list); err != nil {
			t.Fatal(err)
		}
		for _, r := range routes {
			if r.Gw != nil || r.Dst == nil || !r.Dst.Contains(nodes[0].IP.AsSlice()) && !r.Dst.IP.IsLoopback() {
				t.Errorf("there is a route %v", r)
			}
		}
	})

	t.Run("kill and start again", func(t *testing.T) {
		if err := l.Start(t.Context(), "n2"); err == nil {
			t.Error("n2 was started twice")
		}
		hosttest.CheckRestart(t, l, nodes[1])
		hosttest.CheckTwoLives(t, dir, "n2")
	})

	if err := l.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	hosttest.CheckNothingLeft(t, tag)
	if _, err := os.Stat(nodes[0].Data); !os.IsNotExist(err) {
		t.Errorf("data of n1 is left: %v", err)
	}
}

func TestSweepEndsWhatRuns(t *testing.T) {
	tag := newTag(t)
	l, nodes := startNodes(t, hosttest.Options(t, tag, t.TempDir()), "n1", "n2")
	removed, err := Sweep(t.Context(), tag)
	if err != nil || len(removed) < len(nodes)*3+1 {
		t.Errorf("removed %q, error %v; want processes, devices and namespaces of %d nodes, and the bridge", removed, err, len(nodes))
	}
	hosttest.CheckNothingLeft(t, tag)
	for _, n := range nodes {
		if err := l.nodes[n.Name].process.wait(t.Context()); err != nil {
			t.Errorf("%s: %v", n.Name, err)
		}
	}
	if again, err := Sweep(t.Context(), tag); err != nil || len(again) > 0 {
		t.Errorf("sweeping again removed %q, error %v", again, err)
	}
}

// These variables of the environment make TestHarness a harness that does not close its cluster.
const (
	harnessTag    = "RIFT_TEST_CRASHING" // the tag of its cluster
	harnessDir    = "RIFT_TEST_DIR"      // the folder of its run
	harnessFreeze = "RIFT_TEST_FREEZING" // not empty: it freezes its first node
)

// TestHarness is not a test but the harness that crash starts.
func TestHarness(t *testing.T) {
	if os.Getenv(harnessTag) == "" {
		t.Log("helps other tests when they start it")
		return
	}
	o := hosttest.Options(t, os.Getenv(harnessTag), os.Getenv(harnessDir))
	o.Disk.Model = string(lossyfs.Strict)
	l, _ := startNodes(t, o, "n1", "n2")
	h, _ := l.Host("n1")
	if os.Getenv(harnessFreeze) != "" {
		hosttest.Freeze(t, h)
	}
	fmt.Println("pid", h.PID)
	select {}
}

// crash starts another harness with nodes under the tag, kills it, and returns its first node.
func crash(t *testing.T, tag, dir string, env ...string) *host.Process {
	t.Helper()
	harness := exec.Command(os.Args[0], "-test.run=^TestHarness$")
	harness.Env = append(append(os.Environ(), hosttest.Inherited(t), harnessTag+"="+tag, harnessDir+"="+dir), env...)
	out, err := harness.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := harness.Start(); err != nil {
		t.Fatal(err)
	}
	var pid int
	for lines := bufio.NewScanner(out); pid == 0 && lines.Scan(); {
		_, _ = fmt.Sscanf(lines.Text(), "pid %d", &pid) // other lines are the test framework's
	}
	node, err := host.OpenProcess(pid)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(node.Close)
	if err := harness.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = harness.Wait()
	return node
}

// TestNodesDieWithTheHarness kills a harness whose nodes' data lies on disks that it serves itself.
func TestNodesDieWithTheHarness(t *testing.T) {
	tag, dir := newTag(t), t.TempDir()
	node := crash(t, tag, dir)
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	if err := node.Wait(ctx); err != nil {
		t.Errorf("a node outlived its harness: %v", err)
	}
	removed, err := host.SweepDisks(tag)
	if want := []string{"mount " + filepath.Join(dir, "data", "n1"), "mount " + filepath.Join(dir, "data", "n2")}; err != nil || !slices.Equal(removed, want) {
		t.Errorf("removed %q, error %v; want %q", removed, err, want)
	}
	if _, err := Sweep(t.Context(), tag); err != nil {
		t.Error(err)
	}
	hosttest.CheckNothingLeft(t, tag)
}

func TestWhatCannotBeDoneIsRefused(t *testing.T) {
	l := &Hosts{nodes: map[string]*node{"n1": {Node: host.Node{Name: "n1"}}}}
	for what, launch := range map[string]host.Launch{
		"files elsewhere": {Program: os.Args[0], Files: map[string]string{"/etc/node.yaml": "/home/node.yaml"}},
		"hidden program":  {Program: "/bin/sh", Volumes: []string{"/bin"}},
		"no program":      {Program: "/does/not/exist"},
	} {
		if err := l.Prepare(t.Context(), map[string]host.Launch{"n1": launch}); err == nil || !strings.Contains(err.Error(), "n1") {
			t.Errorf("%s: %v", what, err)
		}
	}
	if err := l.Prepare(t.Context(), map[string]host.Launch{"n7": {Program: os.Args[0]}}); err == nil {
		t.Error("a node that does not exist was prepared")
	}
	if err := l.Start(t.Context(), "n1"); err == nil {
		t.Error("a node that nobody said how to start was started")
	}
	if err := l.Start(t.Context(), "n7"); err == nil {
		t.Error("a node that does not exist was started")
	}
	if err := l.Kill(t.Context(), "n7"); err == nil {
		t.Error("a node that does not exist was killed")
	}
}
