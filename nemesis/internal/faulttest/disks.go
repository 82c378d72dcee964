package faulttest

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rift/harness/need"
	"rift/nemesis/internal/fault"
	"rift/nemesis/lossyfs"
)

// WritingProgram is the environment variable that turns the test binary into a store. It names a
// directory, in which the store writes until it is killed or a call fails.
const WritingProgram = "RIFT_TEST_WRITES"

// The files of a store.
const (
	SyncedFile = "synced" // it grows, and is synced
	LooseFile  = "loose"  // it grows, and is never synced
)

// RecordSize is the length of each write of a store. It divides the page size, because FUSE splits
// a write that spans two pages. If only the second part fails, the store sees a short write, which
// Go completes without an error.
const RecordSize = 128

// Mends, as a prefix of its directory, makes a store truncate a torn last record on startup.
const Mends = "mends:"

// store refuses to start on a file that holds anything but what it writes, and stops at the first
// call that fails.
func store(dir string) error {
	dir, mending := strings.CutPrefix(dir, Mends)
	synced, err := os.OpenFile(filepath.Join(dir, SyncedFile), os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	loose, err := os.OpenFile(filepath.Join(dir, LooseFile), os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	record := bytes.Repeat([]byte("r"), RecordSize)
	all, err := os.ReadFile(synced.Name())
	if err != nil {
		return err
	}
	if mending {
		whole := 0
		for bytes.HasPrefix(all[whole:], record) {
			whole += len(record)
		}
		if all = all[:whole]; synced.Truncate(int64(whole)) != nil {
			return errors.New("what is torn cannot be cut off")
		}
	}
	if len(all)%len(record) != 0 || len(bytes.Trim(all, "r")) != 0 {
		return errors.New("the data is damaged")
	}
	pace := time.NewTicker(2 * time.Millisecond)
	for ready := false; ; <-pace.C {
		for _, file := range []*os.File{loose, synced} {
			if _, err := file.Write(record); err != nil {
				return err
			}
		}
		if _, err := synced.ReadAt(record, 0); err != nil {
			return err
		}
		if err := synced.Sync(); err != nil {
			return err
		}
		if !ready {
			ready = true
			fmt.Println("ready")
		}
	}
}

// DiskCluster is a cluster of stores on lossy disks.
type DiskCluster struct {
	*ProcessCluster
	Mounts map[string]*lossyfs.FS
	live   map[string]string // the folders that hold the disks' content
}

// NewDiskCluster starts a cluster of n stores. They and their disks go with the test.
func NewDiskCluster(t *testing.T, n int) *DiskCluster {
	t.Helper()
	need.Root(t, "mounting")
	c := &DiskCluster{
		ProcessCluster: &ProcessCluster{t: t, Leads: "n2", Programs: make(map[string]*IdleNode)},
		Mounts:         make(map[string]*lossyfs.FS), live: make(map[string]string),
	}
	c.Env = func(node string) string { return WritingProgram + "=" + c.Mounts[node].Mountpoint() }
	base := t.TempDir()
	t.Cleanup(func() {
		for _, node := range c.Nodes() {
			if c.Programs[node] != nil {
				_ = c.Kill(t.Context(), node)
			}
			Check(t, c.Mounts[node].Close())
		}
	})
	for i := range n {
		node := fmt.Sprintf("n%d", i+1)
		data := filepath.Join(base, node)
		c.live[node] = data + ".disk"
		Check(t, errors.Join(os.Mkdir(c.live[node], 0o755), os.Mkdir(data, 0o755)))
		var err error
		c.Mounts[node], err = lossyfs.Mount(lossyfs.Options{Backing: c.live[node], Mountpoint: data, Tag: c.Tag()})
		Check(t, err)
		c.Programs[node] = nil
		Check(t, c.Start(t.Context(), node))
	}
	return c
}

// Disk makes it a cluster with Disks.
func (c *DiskCluster) Disk(node string) *lossyfs.FS { return c.Mounts[node] }

// Size is the length of a file as the disk holds it.
func (c *DiskCluster) Size(node, file string) int64 {
	c.t.Helper()
	st, err := os.Stat(filepath.Join(c.live[node], file))
	Check(c.t, err)
	return st.Size()
}

// AwaitWrites waits until every node has synced again.
func (c *DiskCluster) AwaitWrites() {
	c.t.Helper()
	for _, node := range c.Nodes() {
		before := c.Mounts[node].Counts().Fsyncs
		if !fault.Seen(c.t.Context(), func() bool { return c.Mounts[node].Counts().Fsyncs > before }) {
			c.t.Errorf("%s does not write", node)
		}
	}
}
