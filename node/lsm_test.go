package node

import (
	"fmt"
	"strings"
	"testing"

	"rift/node/internal/nodetest"
	"rift/node/internal/storage"
)

// TestMixedStorages has nodes of both storages catch up by snapshot, and then restarts each with
// the other storage.
func TestMixedStorages(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 0, nil)
	written := 0
	writeAndCompare := func(id string) {
		t.Helper()
		for range 3 { // more than the buffers hold
			written++
			c.must(id, "PUT", fmt.Sprint("/v1/kv/k", written%7), strings.Repeat(fmt.Sprint(written), 50_000))
		}
		want := c.must(id, "GET", "/v1/kv?revision=3", "").body
		for _, other := range c.ids {
			if c.must(other, "GET", "/v1/kv?revision=3", "").body != want {
				t.Fatalf("%s and %s have different histories", id, other)
			}
			nodetest.Await(t, "equal hashes", func() bool { return c.statusOf(other).StateHash == c.statusOf(id).StateHash })
			c.must(other, "POST", "/v1/snapshot", "")
		}
	}
	for i, kind := range []string{StorageLSM, StorageMemory, StorageLSM} {
		config := nodetest.Config(fmt.Sprint("n", i+1))
		config.Storage, config.TrailingLogs = kind, 1
		if i > 0 {
			config.Join = []string{c.configs["n1"].HTTPAddr}
		}
		c.net.disks[config.DataDir] = storage.InMemory()
		c.net.disks[config.DataDir].Values = t.TempDir()
		n := c.add(config)
		defer c.crash(config.ID) // before the folder is removed
		c.awaitReady(config.ID)
		if i > 0 && n.node.Machine.Restores.Load() == 0 {
			t.Fatalf("%s has caught up without a snapshot", config.ID)
		}
		writeAndCompare(config.ID)
	}
	for _, id := range []string{"n2", "n3"} {
		c.crash(id)
		config := c.configs[id]
		config.Storage = map[string]string{StorageLSM: StorageMemory, StorageMemory: StorageLSM}[config.Storage]
		c.configs[id] = config
		c.start(id)
		writeAndCompare(id)
	}
}
