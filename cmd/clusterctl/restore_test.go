package main

import (
	"path/filepath"
	"strings"
	"testing"

	"rift/harness/built"
)

func TestRestoreEncryptsLikeTheNode(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 1, built.Dir(t))
	keys, backup := filepath.Join(t.TempDir(), "keys"), filepath.Join(t.TempDir(), "kv.backup")
	write(t, keys, strings.Repeat("ab", 32))
	c.configure(t, "flags: [-encryption-key-file, %s]\n", keys)
	c.start(t).want(t, exitDone)
	c.await(t, exitDone, "revision ", "put", "plan", "classified")
	c.await(t, exitDone, "1 keys", "backup", backup)
	c.call(t, "stop").want(t, exitDone)
	removeData(t, c.replicas...)

	c.call(t, "restore", backup).want(t, exitDone)
	if strings.Contains(read(t, onlyFile(t, c.replicas[0].data(), "snapshots/*/state.bin")), "classified") {
		t.Error("the restored snapshot is not encrypted")
	}
	c.start(t).want(t, exitDone)
	c.await(t, exitDone, "classified", "get", "plan")
	c.call(t, "stop").want(t, exitDone)
}
