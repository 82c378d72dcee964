//go:build linux

package docker

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"rift/harness/internal/host"
	"rift/harness/internal/hosttest"
	"rift/harness/internal/libraries"
	"rift/harness/internal/tags"
	"rift/harness/need"
)

func TestMain(m *testing.M) { os.Exit(hosttest.Main(m)) }

// newTag claims a tag, where Docker answers.
func newTag(t *testing.T) string {
	t.Helper()
	engine, err := Engine(t.Context())
	need.Machine(t, err)
	engine.Close()
	return hosttest.Tag(t, func(ctx context.Context, tag string) ([]string, error) {
		engine, err := Engine(ctx)
		if err != nil {
			return nil, err
		}
		defer engine.Close()
		return removeLabelled(ctx, engine, func(labels map[string]string) bool { return labels[labelTag] == tag })
	})
}

// newHosts has no nodes yet.
func newHosts(t *testing.T, tag, dir string) *Hosts {
	t.Helper()
	d, err := New(t.Context(), hosttest.Options(t, tag, dir))
	must(t, err)
	return d
}

func TestNodesRun(t *testing.T) {
	tag, dir := newTag(t), t.TempDir()
	d := newHosts(t, tag, dir)
	nodes := hosttest.Start(t, d, "n1", "n2")
	before, _ := d.Host("n2")
	hosttest.CheckCPUWeight(t, before.Cgroup)
	hosttest.Freeze(t, before) // a frozen node can be killed all the same
	hosttest.CheckRestart(t, d, nodes[1])
	must(t, d.Close(t.Context()))
	hosttest.CheckTwoLives(t, dir, "n2")
	hosttest.CheckNothingLeft(t, tag)
}

// TestVolumesAreBelowTheDataDirectory starts a node whose image keeps data in several folders. One
// of them has the path of the data directory itself.
func TestVolumesAreBelowTheDataDirectory(t *testing.T) {
	d := newHosts(t, newTag(t), t.TempDir())
	defer func() {
		if err := d.Close(context.Background()); err != nil {
			t.Error(err)
		}
	}()
	nodes, err := d.Create(t.Context(), []string{"n1"})
	must(t, err)
	launch := host.Launch{Program: hosttest.Echo(t), Args: []string{"n1"}, Volumes: []string{"/data/", "/data/db", "/var/lib/store"}}
	must(t, d.Prepare(t.Context(), map[string]host.Launch{"n1": launch}))
	must(t, d.Start(t.Context(), "n1"))
	hosttest.Await(t, nodes[0])
	h, _ := d.Host("n1")
	inside := fmt.Sprintf("/proc/%d/root", h.PID)
	for volume, folder := range map[string]string{"/data": "data", "/data/db": "data-db", "/var/lib/store": "var-lib-store"} {
		must(t, os.WriteFile(filepath.Join(inside, volume, "kept"), nil, 0o600))
		if _, err := os.Stat(filepath.Join(d.dataDir("n1"), folder, "kept")); err != nil {
			t.Errorf("what is written to %s is not in the data directory: %v", volume, err)
		}
	}
}

func TestWhatWasClaimedElsewhereIsLeftAlone(t *testing.T) {
	const dead = tags.Prefix + "ffffff"
	here := map[string]string{labelKeeper: tags.Keeper(), labelTag: dead}
	elsewhere := map[string]string{labelKeeper: "another machine:/run/rift", labelTag: dead}
	if !ownDead(here) || ownDead(elsewhere) || ownDead(map[string]string{labelTag: dead}) {
		t.Error("a dead run is told by its tag and by where it was claimed")
	}
}

// TestADynamicProgramRunsFromScratch starts a program of this machine with nothing but what it
// needs.
func TestADynamicProgramRunsFromScratch(t *testing.T) {
	program, err := filepath.EvalSymlinks(need.Program(t, "sleep"))
	must(t, err)
	if libs, err := libraries.Find(program, ""); err != nil || len(libs) == 0 || filepath.Base(program) != "sleep" {
		need.Machine(t, fmt.Errorf("%s is no dynamic program called sleep (%v)", program, err))
	}
	d := newHosts(t, newTag(t), t.TempDir())
	defer d.Close(context.Background())
	if _, err := d.Create(t.Context(), []string{"n1"}); err != nil {
		t.Fatal(err)
	}
	must(t, d.Prepare(t.Context(), map[string]host.Launch{"n1": {Program: program, Args: []string{"600"}}}))
	must(t, d.Start(t.Context(), "n1"))
	h, up := d.Host("n1")
	name, err := os.ReadFile(fmt.Sprintf("/proc/%d/comm", h.PID))
	if !up || err != nil || string(name) != "sleep\n" {
		t.Errorf("up %t as %q, %v; want a process named sleep that runs", up, name, err)
	}
}
