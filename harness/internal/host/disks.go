package host

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"rift/internal/base/atomicfile"
	"rift/internal/base/lists"
	"rift/nemesis/lossyfs"
)

// DiskOptions selects the disk for the nodes' data. The zero value is the host's own disk.
type DiskOptions struct {
	// Model is one of DiskModels, to mount a lossy file system on each data directory.
	Model        string
	DurableAfter time.Duration // when unsynced data becomes durable; 0 means never
}

// DiskModels lists the names of the lossy disk models; see package lossyfs.
var DiskModels = lists.Strings(lossyfs.Models)

// Disks manages the lossy file systems on the nodes' data directories. Each is mounted before its
// node first starts. The backing files are in a sibling directory, and are removed with the run's
// data.
type Disks struct {
	options Options

	mu     sync.Mutex
	byNode map[string]*lossyfs.FS
}

// NewDisks returns a Disks with nothing mounted.
func NewDisks(o Options) *Disks {
	return &Disks{options: o, byNode: make(map[string]*lossyfs.FS)}
}

// MakeData creates a node's empty data directory on the configured kind of disk.
func (d *Disks) MakeData(node, dir string) error {
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return fmt.Errorf("create the data directory of %s: %w", node, err)
	}
	disk := d.options.Disk
	if disk.Model == "" {
		return nil
	}
	backing := dir + ".disk"
	if err := os.MkdirAll(backing, 0o777); err != nil {
		return fmt.Errorf("create the data directory of %s: %w", node, err)
	}
	fs, err := lossyfs.Mount(lossyfs.Options{
		Backing: backing, Mountpoint: dir, Tag: d.options.Tag,
		Model: lossyfs.Model(disk.Model), DurableAfter: disk.DurableAfter, Log: d.options.Log,
	})
	if err != nil {
		return fmt.Errorf("mount a lossy disk for %s: %w", node, err)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.byNode[node] = fs
	return nil
}

// Of returns a node's lossy file system, or nil if it has none.
func (d *Disks) Of(node string) *lossyfs.FS {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.byNode[node]
}

// Describe adds the disk model to about, if there is one.
func (d *Disks) Describe(about map[string]string) {
	disk := d.options.Disk
	if disk.Model == "" {
		return
	}
	about["disk"] = "emulated, and loses unsynced writes in a power failure (--disk " + disk.Model + ")"
	if disk.DurableAfter > 0 {
		about["disk"] += fmt.Sprintf(", durable after %s", disk.DurableAfter)
	}
}

// Close unmounts all file systems. All nodes must be stopped.
func (d *Disks) Close() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	var errs []error
	for _, fs := range d.byNode {
		errs = append(errs, fs.Close())
	}
	clear(d.byNode)
	return errors.Join(errs...)
}

// SweepDisks detaches and returns the mounts that a dead run has left. It must be called before the
// run's data is removed.
func SweepDisks(tag string) (removed []string, err error) {
	mounts, err := lossyfs.Sweep(tag)
	for _, path := range mounts {
		removed = append(removed, "mount "+path)
	}
	return removed, err
}

// EmptyFolder removes the contents of dir, but not dir itself, which a container or process may
// hold open. It syncs dir, so that a power failure on a lossy disk cannot bring the contents back.
func EmptyFolder(dir string) error {
	entries, err := os.ReadDir(dir)
	errs := []error{err}
	for _, e := range entries {
		errs = append(errs, os.RemoveAll(filepath.Join(dir, e.Name())))
	}
	return errors.Join(append(errs, atomicfile.SyncDir(dir))...)
}
