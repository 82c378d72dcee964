package main

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rift/harness/built"
)

func TestStartFoundsNoSecondClusterAfterAllDataIsLost(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 1, built.Dir(t))
	c.start(t).want(t, exitDone)
	c.call(t, "stop").want(t, exitDone)
	if err := os.RemoveAll(c.founder().dir); err != nil {
		t.Fatal(err)
	}
	c.start(t).want(t, exitFailed, "no node has data", c.foundedFile())
	c.checkStopped(t)
	if err := os.Remove(c.foundedFile()); err != nil {
		t.Fatal(err)
	}
	c.start(t).want(t, exitDone)
	c.call(t, "stop").want(t, exitDone)
}

func TestAFounderInMemoryRejoinsItsCluster(t *testing.T) {
	t.Parallel()
	path, _ := writeConfig(t, 3, built.Dir(t))
	c := adopt(t, path, saveConfig(t, path, read(t, path)+"flags: [-inmem]\n"))
	c.start(t).want(t, exitDone)
	c.await(t, exitDone, "revision ", "put", "city", "Paris")
	c.call(t, "stop", "node1").want(t, exitDone)
	c.start(t).want(t, exitDone, "node1: ready")
	c.call(t, "get", "city", "--stale", "--node", "node1").want(t, exitDone, "Paris")

	// Once all nodes have stopped, nothing is left of the cluster.
	c.call(t, "stop").want(t, exitDone)
	c.start(t, "node1").want(t, exitDone, "node1: ready")
	c.call(t, "stop").want(t, exitDone)
}

// elsewhere returns the same cluster with an empty data_dir.
func (c testCluster) elsewhere(t *testing.T) testCluster {
	dir := t.TempDir()
	path := filepath.Join(dir, "config.yaml")
	return adopt(t, path, saveConfig(t, path, strings.Replace(read(t, c.path), c.dataDir, dir, 1)).whole())
}

func TestStartFromAnotherDirectoryJoinsTheRunningNodes(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 3, built.Dir(t))
	c.start(t).want(t, exitDone)
	c.await(t, exitDone, "revision ", "put", "city", "Paris")
	c.call(t, "stop", "node1").want(t, exitDone)
	other := c.elsewhere(t)
	other.start(t, "node1").want(t, exitDone)
	other.await(t, exitDone, "Paris", "get", "city", "--node", "node1")
	other.call(t, "stop").want(t, exitDone)
	c.call(t, "stop").want(t, exitDone)
}

func TestStartFoundsNothingBesideASilentNode(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 2, built.Dir(t))
	silent, err := net.Listen("tcp", c.node("node2").http)
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	c.start(t, "node1").want(t, exitFailed, "node2: cannot check")
	c.checkStopped(t)
}

func TestStatusFailsForTwoClusters(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 2, built.Dir(t))
	path := filepath.Join(t.TempDir(), "config.yaml")
	text := strings.NewReplacer(c.dataDir, filepath.Dir(path), "leader: node1", "leader: node2").Replace(read(t, c.path))
	other := adopt(t, path, saveConfig(t, path, text))
	c.start(t, "node1").want(t, exitDone)
	c.call(t, "stop").want(t, exitDone)
	other.start(t, "node2").want(t, exitDone)
	c.start(t, "node1").want(t, exitDone)
	c.call(t, "status").want(t, exitFailed, "different clusters")
}

func TestStartWaitsForARunningNode(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 2, built.Dir(t))
	c.start(t, "node1").want(t, exitDone)
	c.call(t, "stop").want(t, exitDone)
	// Without -join, node2 is never admitted.
	l, err := c.node("node2").start(filepath.Join(built.Dir(t), "node"), nil)
	if err != nil {
		t.Fatal(err)
	}
	l.process.close()
	got := c.start(t, "--timeout", "5s")
	got.want(t, exitFailed, "node2: was already running, but is not ready: the node has no data, and waits")
	if strings.Contains(got.err, "node init") {
		t.Errorf("start suggests founding a second cluster: %s", got.err)
	}
}

func TestStartFoundsNoGroupOfAnExistingDeployment(t *testing.T) {
	t.Parallel()
	c := newDeployment(t, shardedConfig(1, "-heartbeat-timeout, 100ms, -lease-timeout, 100ms"))
	const refusal = "no node of g2 has data"
	c.call(t, "start").want(t, exitDone)
	backup := filepath.Join(t.TempDir(), "meta.backup")
	c.await(t, exitDone, "", "backup", "--cluster", "meta", backup)
	c.call(t, "stop", "g2-0").want(t, exitDone)
	other := c.elsewhere(t)
	other.call(t, "start", "g2-0").want(t, exitFailed, refusal)

	c.call(t, "stop").want(t, exitDone)
	if err := os.RemoveAll(filepath.Join(c.dataDir, "g2")); err != nil {
		t.Fatal(err)
	}
	c.call(t, "start", "g2-0").want(t, exitFailed, refusal)

	other.call(t, "restore", "--cluster", "meta", backup).want(t, exitDone)
	other.call(t, "start", "--cluster", "g2").want(t, exitFailed, refusal)
}

func TestADeploymentInMemoryEndsWithItsLastNode(t *testing.T) {
	t.Parallel()
	c := newDeployment(t, shardedConfig(1, "-inmem, -heartbeat-timeout, 100ms, -lease-timeout, 100ms"))
	for range 2 {
		c.call(t, "start").want(t, exitDone)
		c.call(t, "stop", "g2-0").want(t, exitDone)
		c.call(t, "start").want(t, exitFailed, "no node of g2 has data")
		c.call(t, "stop").want(t, exitDone)
	}
}
