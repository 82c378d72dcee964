package hosttest

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness/internal/host"
	"rift/harness/need"
	"rift/nemesis"
	"rift/nemesis/cgroup"
	"rift/nemesis/netspace"
)

// CheckRestart kills a node that Start has started, and restarts it.
func CheckRestart(t testing.TB, hosts host.Hosts, n host.Node) {
	t.Helper()
	before, up := hosts.Host(n.Name)
	if !up || before.IP != n.IP || before.PID <= 0 {
		t.Fatalf("host of %s: %+v, up %t", n.Name, before, up)
	}
	exits := make(chan host.Exit, 16)
	hosts.(host.ExitReporter).OnExit(func(e host.Exit) { exits <- e })
	for range 2 { // killing what is down does no harm
		if err := hosts.Kill(t.Context(), n.Name); err != nil {
			t.Fatal(err)
		}
	}
	if len(exits) != 1 {
		t.Errorf("%d exits were reported, want 1", len(exits))
	} else if e := <-exits; e.Node != n.Name || e.Signal() != "SIGKILL" || e.Logged == 0 {
		t.Errorf("the exit of %s was reported as %+v", n.Name, e)
	}
	if h, up := hosts.Host(n.Name); up {
		t.Errorf("%s is up after its kill: %+v", n.Name, h)
	}
	if c, err := net.DialTimeout("tcp4", Addr(n).String(), time.Second); err == nil {
		c.Close()
		t.Errorf("%s responds after it was killed", n.Name)
	}
	if err := hosts.Start(t.Context(), n.Name); err != nil {
		t.Fatal(err)
	}
	Await(t, n)
	if after, up := hosts.Host(n.Name); !up || after.PID == before.PID || after.IP != before.IP {
		t.Errorf("%s was %+v and is %+v", n.Name, before, after)
	}
}

// CheckTwoLives checks that the log of a node that was started twice shows both starts.
func CheckTwoLives(t testing.TB, dir, node string) {
	t.Helper()
	log, err := os.ReadFile(host.LogPath(dir, node))
	if err != nil || strings.Count(string(log), node+" listens\n") != 2 {
		t.Errorf("log of %s: %q, error %v; want both its lives in it", node, log, err)
	}
}

// CheckNothingLeft checks with the system's own tools that no resource with the tag is left.
func CheckNothingLeft(t testing.TB, tag string) {
	t.Helper()
	if names, _ := filepath.Glob(netspace.Path(tag + "*")); len(names) > 0 {
		t.Errorf("namespaces are left: %v", names)
	}
	tree, err := cgroup.Mounted()
	if err != nil {
		t.Fatal(err)
	}
	if slices.Contains(tree.Children("/"), tag) {
		t.Errorf("cgroups are left: %s with %v", tag, tree.Children("/"+tag))
	}
	if mounts, err := os.ReadFile("/proc/self/mountinfo"); err != nil || strings.Contains(string(mounts), " "+tag+" ") {
		t.Errorf("a mount is left (error %v):\n%s", err, mounts)
	}
	devices, err := net.Interfaces()
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range devices {
		if strings.HasPrefix(d.Name, tag) {
			t.Errorf("device %s is left", d.Name)
		}
	}
	if rules, err := exec.Command("iptables", "-w", "-S", "FORWARD").Output(); err == nil && strings.Contains(string(rules), tag) {
		t.Errorf("a firewall rule is left:\n%s", rules)
	}
}

// Freeze freezes a node, and leaves it so.
func Freeze(t testing.TB, h nemesis.Host) {
	t.Helper()
	g, err := cgroup.Open(h.Cgroup)
	if err == nil {
		err = g.Able(cgroup.Freezer)
	}
	need.Machine(t, err)
	if err := g.Freeze(); err != nil {
		t.Fatal(err)
	}
	for deadline := time.Now().Add(20 * time.Second); ; {
		frozen, err := g.Frozen()
		if err != nil || time.Now().After(deadline) {
			t.Fatalf("%s is not frozen after 20 s, error %v", h.Node, err)
		}
		if frozen {
			return
		}
		time.Sleep(time.Millisecond)
	}
}

// CheckCPUWeight fails the test if a node's top-level cgroup has the default weight. It ignores
// systemd slices, and machines without the CPU controller.
func CheckCPUWeight(t *testing.T, group string) {
	t.Helper()
	top, _, _ := strings.Cut(strings.TrimPrefix(group, "/"), "/")
	if top == "" || strings.HasSuffix(top, ".slice") {
		return
	}
	for file, one := range map[string]string{"cpu/" + top + "/cpu.shares": "1024", top + "/cpu.weight": "100"} {
		if b, err := os.ReadFile("/sys/fs/cgroup/" + file); err == nil && strings.TrimSpace(string(b)) == one {
			t.Errorf("%s is %s: the nodes weigh as much as one process", file, one)
		}
	}
}
