//go:build linux

package harness

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/docker/docker/api/types/image"

	"rift/harness/history"
	"rift/harness/internal/hosttest"
	"rift/harness/need"
	"rift/nemesis"
	"rift/nemesis/lossyfs"
	"rift/nemesis/netfilter"
	"rift/nemesis/procevents"
)

// TestFaultsBiteOnEveryCluster injects and heals faults on nodes that know nothing of tests, and
// believes only the evidence.
func TestFaultsBiteOnEveryCluster(t *testing.T) {
	need.Full(t)
	t.Parallel()
	tag := newLocalTag(t)
	program := hosttest.Disk(t)
	t.Run("local", func(t *testing.T) {
		o := faultsOptions(t, tag)
		hosts, err := NewLocal(o)
		if err != nil {
			t.Fatal(err)
		}
		checkFaultsBite(t, hosts, o, program)
	})
	t.Run("docker", func(t *testing.T) {
		o := faultsOptions(t, tag)
		hosts, err := NewDocker(t.Context(), o)
		need.Machine(t, err)
		checkFaultsBite(t, hosts, o, program)
		removeImages(t, hosts)
	})
}

// removeImages removes the images that were built, which clusters leave for the next run.
func removeImages(t *testing.T, d *Docker) {
	t.Helper()
	engine, err := DockerEngine(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer engine.Close()
	for about := range d.Describe() {
		name, ok := strings.CutPrefix(about, "image ")
		if !ok {
			continue
		}
		if _, err := engine.ImageRemove(t.Context(), name, image.RemoveOptions{PruneChildren: true}); err != nil {
			t.Error(err)
		}
	}
}

func faultsOptions(t *testing.T, tag string) HostsOptions {
	t.Helper()
	o := hosttest.Options(t, tag, t.TempDir())
	o.Disk.Model = string(lossyfs.Ext4)
	return o
}

// everyFault is a plan of the kinds of fault that need no more than processes, a network and a
// disk.
var everyFault = []history.PlannedFault{
	{Kind: "kill", Target: nemesis.Minority},
	{Kind: "kill", Target: nemesis.Leader},
	{Kind: "restart", Target: nemesis.Minority, Args: map[string]string{"signal": "term"}},
	{Kind: "upgrade", Target: nemesis.Leader},
	{Kind: "crash-loop", Target: nemesis.One, Args: map[string]string{"up": "200ms"}},
	{Kind: "pause", Target: nemesis.Majority},
	{Kind: "freeze", Target: nemesis.Majority},
	{Kind: "cpu", Target: nemesis.Leader, Args: map[string]string{"share": "0.02"}},
	{Kind: "memory", Target: nemesis.Leader, Args: map[string]string{"headroom": "32"}},
	{Kind: "files", Target: nemesis.Leader, Args: map[string]string{"spare": "0"}},
	{Kind: "partition", Target: nemesis.Ring},
	{Kind: "partition", Target: nemesis.IsolateLeader},
	{Kind: "partition", Target: nemesis.Clients, Args: map[string]string{"cut": "answers"}},
	{Kind: "partition", Target: nemesis.Clients, Args: map[string]string{"cut": "requests", "nodes": "leader"}},
	{Kind: "delay", Target: nemesis.Clients, Args: map[string]string{"delay": "20ms", "jitter": "5ms"}},
	{Kind: "loss", Target: nemesis.Clients, Args: map[string]string{"share": "0.3"}},
	{Kind: "delay", Target: nemesis.Leader, Args: map[string]string{"delay": "20ms", "jitter": "5ms"}},
	{Kind: "loss", Target: nemesis.Pair, Args: map[string]string{"share": "0.3"}},
	{Kind: "duplicate", Target: nemesis.Minority, Args: map[string]string{"share": "0.3"}},
	{Kind: "reorder", Target: nemesis.One, Args: map[string]string{"share": "0.3", "hold": "20ms"}},
	{Kind: "corrupt", Target: nemesis.Pair, Args: map[string]string{"share": "0.3", "checksum": "stale"}},
	{Kind: "corrupt", Target: nemesis.Pair, Args: map[string]string{"share": "0.3", "checksum": "mended"}},
	{Kind: "bandwidth", Target: nemesis.All, Args: map[string]string{"mbit": "10"}},
	{Kind: "hold-traffic", Target: nemesis.Leader},
	{Kind: "hold-traffic", Target: nemesis.Clients, Args: map[string]string{"cut": "answers"}},
	{Kind: "clock", Target: nemesis.Leader, Args: map[string]string{"skew": "bump", "offset": "1h"}},
	{Kind: "clock", Target: nemesis.All, Args: map[string]string{"skew": "drift", "rate": "0.8", "clock": "both"}},
	{Kind: "partition", Target: nemesis.LeaderMinority},
	{Kind: "power", Target: nemesis.Minority},
	{Kind: "disk-slow", Target: nemesis.Leader, Args: map[string]string{"mode": "stall"}},
	{Kind: "disk-slow", Target: nemesis.All, Args: map[string]string{"delay": "20ms"}},
	{Kind: "disk-error", Target: nemesis.One, Args: map[string]string{"nth": "2"}},
	{Kind: "disk-full", Target: nemesis.Leader},
	{Kind: "bit-flip", Target: nemesis.One},
	{Kind: "wipe", Target: nemesis.One},
}

func checkFaultsBite(t *testing.T, hosts Hosts, o HostsOptions, program string) {
	t.Helper()
	defer func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		if err := hosts.Close(ctx); err != nil {
			t.Error(err)
		}
		hosttest.CheckNothingLeft(t, o.Tag)
	}()
	c := startNodes(t, hosts, o, program)
	for i, p := range everyFault {
		p.ID, p.For = i+1, history.Duration(20*time.Second)
		checkFault(t, c, p)
	}
	startEnded(t, c)
	checkCutWhereNodesReceive(t, c)
	checkRelaunched(t, c, c.nodes[4], program)
}

// startEnded starts the nodes whose programs have ended by themselves. These do so when their disk
// fails, and that may be a moment after the fault was healed.
func startEnded(t *testing.T, c *Cluster) {
	t.Helper()
	if _, err := c.startDown(t.Context(), c.Nodes()); err != nil {
		t.Fatal(err)
	}
}

// checkFault injects and heals one fault, and restarts a node meanwhile if that undoes the fault.
func checkFault(t *testing.T, c *Cluster, p history.PlannedFault) {
	t.Helper()
	kind, err := nemesis.Find(p.Kind)
	if err != nil {
		t.Fatal(err)
	}
	if err := nemesis.Able([]history.PlannedFault{p}, c); err != nil {
		t.Fatal(err)
	}
	fault, err := kind.New(p)
	if err != nil {
		t.Fatal(err)
	}
	e, err := fault.Inject(t.Context(), c, rand.New(rand.NewPCG(1, uint64(p.ID))))
	if e.Skipped {
		startEnded(t, c)
		e, err = fault.Inject(t.Context(), c, rand.New(rand.NewPCG(1, uint64(p.ID))))
	}
	if err != nil || !e.Proven {
		t.Errorf("%s: inject: %+v, error %v", p, e, err)
	}
	// For each kind, one target is enough: the others are injected again in the same way.
	if r, ok := fault.(nemesis.Reapplier); ok && p.Target == nemesis.Leader {
		again := checkReapplied(t, c, r, e.Nodes[0])
		if _, inTime := again.Measures[e.Nodes[0]+"_exec_to_skewed_ms"]; p.Kind == "clock" && !inTime && execsAreTold(t) {
			t.Errorf("%s: the clocks of a node that was started were not skewed at its exec: %+v", p, again)
		}
	}
	e, err = fault.Heal(t.Context(), c)
	if err != nil || !e.Proven {
		t.Errorf("%s: heal: %+v, error %v", p, e, err)
	}
}

// checkCutWhereNodesReceive isolates a node as on a kernel without firewall tables for bridges, and
// restarts it meanwhile.
func checkCutWhereNodesReceive(t *testing.T, c *Cluster) {
	t.Helper()
	netfilter.NoBridges.Store(true)
	defer netfilter.NoBridges.Store(false)
	p := history.PlannedFault{ID: 99, Kind: "partition", Target: "n2"}
	kind, err := nemesis.Find(p.Kind)
	if err != nil {
		t.Fatal(err)
	}
	fault, err := kind.New(p)
	if err != nil {
		t.Fatal(err)
	}
	if e, err := fault.Inject(t.Context(), c, rand.New(rand.NewPCG(1, 1))); err != nil || !e.Proven {
		t.Errorf("inject: %+v, error %v", e, err)
	}
	if e := checkReapplied(t, c, fault.(nemesis.Reapplier), "n2"); e.Measures["silent_links"] != 4 {
		t.Errorf("after a restart not all links to n2 are cut: %+v", e)
	}
	if e, err := fault.Heal(t.Context(), c); err != nil || !e.Proven || e.Measures["answered_links"] != 8 {
		t.Errorf("heal: %+v, error %v", e, err)
	}
}

// checkRelaunched wipes a node, and has it started in another way. Both are refused while it runs.
func checkRelaunched(t *testing.T, c *Cluster, n Node, program string) {
	t.Helper()
	hosts, node, data := c.hosts, n.Name, filepath.Join(c.dir, "data", n.Name)
	marked := filepath.Join(data, "folder", "file")
	if err := errors.Join(os.MkdirAll(filepath.Dir(marked), 0o755), os.WriteFile(marked, nil, 0o644)); err != nil {
		t.Fatal(err)
	}
	again := Launch{Program: program, Args: []string{n.Data}, Env: []string{"RELAUNCHED=yes"}}
	if hosts.Wipe(t.Context(), node) == nil || hosts.Relaunch(t.Context(), node, again) == nil {
		t.Error("a node that runs was wiped or relaunched")
	}
	before, _ := hosts.Host(node)
	if err := errors.Join(hosts.Kill(t.Context(), node), hosts.Wipe(t.Context(), node), hosts.Relaunch(t.Context(), node, again)); err != nil {
		t.Fatal(err)
	}
	if left, err := os.ReadDir(data); err != nil || len(left) > 0 {
		t.Errorf("after the wipe its folder holds %v, error %v", left, err)
	}
	if err := hosts.Start(t.Context(), node); err != nil {
		t.Fatal(err)
	}
	h, up := hosts.Host(node)
	env, err := os.ReadFile(fmt.Sprintf("/proc/%d/environ", h.PID))
	if !up || h.PID == before.PID || h.IP != before.IP || !strings.Contains(string(env), "RELAUNCHED=yes") {
		t.Errorf("before %+v, after %+v, environment %q, error %v", before, h, env, err)
	}
	if err := errors.Join(hosts.Kill(t.Context(), node), hosts.Start(t.Context(), node)); err != nil {
		t.Errorf("restart what was relaunched: %v", err)
	}
}

// checkReapplied restarts a node that a fault has hit.
func checkReapplied(t *testing.T, c *Cluster, r nemesis.Reapplier, node string) history.Evidence {
	t.Helper()
	if err := errors.Join(c.hosts.Kill(t.Context(), node), c.hosts.Start(t.Context(), node)); err != nil {
		t.Fatal(err)
	}
	e, hit, err := r.Reapply(t.Context(), c, node)
	if err != nil || !hit || !e.Proven {
		t.Errorf("reapply on %s: %+v, hit %t, error %v", node, e, hit, err)
	}
	return e
}

// execsAreTold reports whether the kernel tells of execs here.
func execsAreTold(t *testing.T) bool {
	t.Helper()
	l, err := procevents.Listen()
	if err == nil {
		l.Close()
	}
	return err == nil
}

func startNodes(t *testing.T, hosts Hosts, o HostsOptions, program string) *Cluster {
	t.Helper()
	names := []string{"n1", "n2", "n3", "n4", "n5"}
	nodes, err := hosts.Create(t.Context(), names)
	if err != nil {
		t.Fatal(err)
	}
	launches := make(map[string]Launch)
	for _, name := range names {
		data := nodes[slices.IndexFunc(nodes, func(n Node) bool { return n.Name == name })].Data
		launches[name] = Launch{Program: program, Args: []string{data}}
	}
	if err := hosts.Prepare(t.Context(), launches); err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		if err := hosts.Start(t.Context(), name); err != nil {
			t.Fatal(err)
		}
	}
	return &Cluster{
		hosts: hosts, system: echoSystem{}, tag: o.Tag, dir: o.Dir, Roster: NewRoster(nodes, nil), log: o.Log,
		launches: launches, test: history.Test{Upgrade: otherVersionOf(t, program)},
	}
}

// otherVersionOf is a copy of a program that ends with one more byte.
func otherVersionOf(t *testing.T, program string) string {
	t.Helper()
	b, err := os.ReadFile(program)
	if err != nil {
		t.Fatal(err)
	}
	other := filepath.Join(t.TempDir(), "other")
	if err := os.WriteFile(other, append(b, 0), 0o755); err != nil {
		t.Fatal(err)
	}
	return other
}
