package sim

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"time"

	"rift/internal/diskmodel"
	"rift/nemesis/lossyfs"
)

// A disk holds a machine's files in memory. Package diskmodel decides what a power failure loses,
// as it does for real nodes.
type disk struct {
	world        *world
	model        diskmodel.Model
	durableAfter time.Duration // when unsynced changes are written back; 0 means never
	syncTime     time.Duration

	root        *file
	inodes      uint64
	pending     *diskmodel.Disk    // what is not durable
	dirty       map[*file]struct{} // files whose content may not be durable
	writtenBack time.Duration      // when the last write-back was

	faults  []*malfunction
	onMkdir func(path string) // may be nil
}

// diskCall is a kind of call that a fault can hit.
type diskCall int

const (
	callRead diskCall = iota
	callWrite
	callSync
)

// kernelTick is the resolution of the times that files get.
const kernelTick = 4 * time.Millisecond

func newDisk(w *world, model diskmodel.Model, durableAfter, syncTime time.Duration) *disk {
	d := &disk{world: w, model: model, durableAfter: durableAfter, syncTime: syncTime}
	d.wipe()
	return d
}

func (d *disk) now() time.Time { return time.Unix(0, int64(epoch+d.world.now)) }

// wipe empties the disk.
func (d *disk) wipe() {
	d.root = d.newFile(true)
	d.syncAll()
}

// syncAll makes the live files durable.
func (d *disk) syncAll() {
	d.dirty = make(map[*file]struct{})
	d.pending = diskmodel.New(d.model, diskmodel.Clock{
		Now:  d.now,
		Tick: func() int64 { return d.now().UnixNano() / int64(kernelTick) },
	})
	d.root.walk("/", func(f *file, _ string) { f.resetInode() })
}

func (d *disk) newFile(dir bool) *file {
	d.inodes++
	f := &file{number: d.inodes}
	if dir {
		f.names = make(map[string]*file)
	}
	f.resetInode()
	return f
}

// dataDir is the data directory of every node.
const dataDir = "/data"

// inData returns a path relative to dataDir, as faults name files.
func inData(p string) string { return strings.TrimPrefix(p, dataDir+"/") }

// matching returns the sorted paths of the files in dataDir that are not empty and match a pattern
// of package lossyfs.
func (d *disk) matching(pattern string) (paths []string) {
	if data, _, _ := d.find(dataDir); data != nil {
		data.walk(dataDir, func(f *file, at string) {
			if len(f.data) > 0 && lossyfs.Matches(pattern, inData(at)) {
				paths = append(paths, at)
			}
		})
	}
	return paths
}

// find returns the file at a path, or nil. It also returns the file's directory and name. If that
// directory does not exist, in is nil.
func (d *disk) find(p string) (f, in *file, name string) {
	f = d.root
	for part := range strings.SplitSeq(strings.Trim(path.Clean("/"+p), "/"), "/") {
		switch {
		case part == "":
			return f, nil, ""
		case f == nil || !f.Dir:
			return nil, nil, ""
		}
		in, name, f = f, part, f.names[part]
	}
	return f, in, name
}

// failure returns the result that the disk's faults give to a call for the file at a path.
func (d *disk) failure(c diskCall, path string) errno {
	for _, m := range d.faults {
		if m.errno != success && m.hit(c, path) {
			return m.errno
		}
	}
	return success
}

// flipRead lets the disk's faults flip bits of the data that a read returns.
func (d *disk) flipRead(path string, data []byte) {
	for _, m := range d.faults {
		if m.flip && len(data) > 0 && m.hit(callRead, path) {
			data[m.random.IntN(len(data))] ^= 1 << m.random.IntN(8)
		}
	}
}

// writeBack makes old changes durable, as a kernel does in the background. Nobody can observe that
// between calls, so each change of the disk calls it first.
func (d *disk) writeBack() {
	if d.durableAfter == 0 || d.world.now-d.writtenBack < d.durableAfter/4 {
		return
	}
	d.writtenBack = d.world.now
	d.pending.WriteBack(d.now().Add(-d.durableAfter), func(yield func(*diskmodel.Inode) bool) {
		for f := range d.dirty {
			if !yield(&f.Inode) {
				return
			}
		}
	})
	maps.DeleteFunc(d.dirty, func(f *file, _ struct{}) bool { return f.Content.Clean() })
}

// save prepares the change of a name in a directory.
func (d *disk) save(in *file, name string) diskmodel.Entry {
	d.writeBack()
	e := diskmodel.Entry{Dir: &in.Inode, Name: name}
	d.pending.Save(e, in.names[name].inode())
	return e
}

// create creates a file or directory under a name that is not in use.
func (d *disk) create(in *file, name string, dir bool) *file {
	f, e := d.newFile(dir), d.save(in, name)
	in.names[name] = f
	d.pending.Created(&f.Inode, e)
	return f
}

// remove removes an existing name.
func (d *disk) remove(in *file, name string) {
	f, e := in.names[name], d.save(in, name)
	delete(in.names, name)
	d.pending.Unlinked(&f.Inode, e)
	d.pending.Release(&f.Inode)
}

// rename moves an existing name, and replaces any file that has the new one.
func (d *disk) rename(from *file, old string, into *file, name string) {
	f, replaced := from.names[old], into.names[name]
	if f == replaced {
		return
	}
	r := diskmodel.Rename{From: d.save(from, old), To: d.save(into, name), Moved: &f.Inode, Other: replaced.inode()}
	delete(from.names, old)
	into.names[name] = f
	d.pending.Renamed(r)
	if replaced != nil {
		d.pending.Release(r.Other)
	}
}

// write writes to a file at an offset. Like the other methods, it ignores the model's errors, which
// come only from files on a real disk.
func (d *disk) write(f *file, b []byte, at int) {
	if len(b) == 0 {
		return
	}
	d.writeBack()
	_ = d.pending.Write(&f.Inode, f, int64(at), int64(len(b)))
	_, _ = f.WriteAt(b, int64(at))
	d.dirty[f] = struct{}{}
}

// resize truncates a file, or extends it with a hole.
func (d *disk) resize(f *file, size int) {
	d.writeBack()
	_ = d.pending.Truncate(&f.Inode, f, int64(size))
	_ = f.Truncate(int64(size))
	d.pending.Resized(&f.Inode)
	d.dirty[f] = struct{}{}
}

// sync completes an fsync of a file or directory.
func (d *disk) sync(f *file) {
	d.writeBack()
	d.pending.Sync(&f.Inode, false)
	if f.Content.Clean() {
		delete(d.dirty, f)
	}
}

// failSync completes an fsync that fails.
func (d *disk) failSync(f *file) {
	d.writeBack()
	d.pending.SyncFailed(&f.Inode)
}

// loss counts what a power failure has lost.
type loss struct {
	bytes        int64
	files, names int
}

// powerFail undoes changes that are not durable.
func (d *disk) powerFail(how diskmodel.Loss, r *rand.Rand) (lost loss) {
	d.writtenBack = -d.durableAfter
	d.writeBack()
	d.pending.BeginLoss(how)
	var undo []func()
	for inode := range d.pending.Changed() {
		dir := fileOf(inode)
		for name, was := range inode.Saved() {
			if dir.names[name] != fileOf(was) {
				undo = append(undo, func() { dir.set(name, fileOf(was)) })
			}
		}
	}
	if len(undo) > 0 && d.pending.TakesNames(how, r) {
		lost.names = len(undo)
		for _, restore := range undo {
			restore()
		}
	}
	for _, f := range slices.SortedFunc(maps.Keys(d.dirty), func(a, b *file) int { return cmp.Compare(a.number, b.number) }) {
		if bytes, _ := d.pending.Restore(&f.Inode, f, how, r); bytes > 0 {
			lost.bytes, lost.files = lost.bytes+bytes, lost.files+1
		}
	}
	d.syncAll()
	return lost
}
