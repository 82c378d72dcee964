package main

import (
	"os"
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
