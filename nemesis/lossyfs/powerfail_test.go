//go:build linux

package lossyfs

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// TestPowerFailAgainstModel makes random changes on a real mount, and compares the files after each
// power failure with a simple model.
func TestPowerFailAgainstModel(t *testing.T) {
	for _, kind := range Models {
		t.Run(string(kind), func(t *testing.T) {
			f := mount(t, Options{Model: kind, DurableAfter: time.Hour})
			for round := range 2 * *rounds {
				r := rand.New(rand.NewPCG(*seed, uint64(round)))
				how := []Loss{All, RandomPages, TornSectors}[round%3]
				m, err := readModel(kind, f.options.Backing)
				if err != nil {
					t.Fatal(err)
				}
				w := &world{FS: f, model: m, r: r}
				w.tick.Store(1)
				f.volume.tick = w.tick.Load
				for step := range 80 {
					if err := w.step(); err != nil {
						t.Fatalf("round %d, step %d: %v\n%v", round, step, err, w.log)
					}
				}
				if err := m.check(f.options.Mountpoint, nil); err != nil {
					t.Fatalf("round %d, live: %v\n%v", round, err, w.log)
				}
				w.closeAll()
				lost, err := f.PowerFail(how, r)
				if err != nil {
					t.Fatalf("round %d: %v", round, err)
				}
				if err := m.check(f.options.Backing, &how); err != nil {
					t.Fatalf("round %d, after losing %s: %v\n%v\n%+v", round, how, err, w.log, lost)
				}
				if live := m.check(f.options.Backing, nil); (live == nil) != (len(lost.Files)+len(lost.Names) == 0) {
					t.Fatalf("round %d: lost %+v, but against the live tree: %v\n%v", round, lost, live, w.log)
				}
				if left, err := os.ReadDir(f.aside.Name()); err != nil || len(left) > 0 {
					t.Fatalf("round %d: removed files are left: %v, %v", round, left, err)
				}
				if err := f.Remount(); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

// world is a mounted file system with its model and open files.
type world struct {
	*FS
	*model
	r    *rand.Rand
	log  []string
	tick atomic.Int64 // of the clock for the times of files
	open []handle
}

type handle struct {
	*os.File
	n *modelNode
}

// place is a name in a folder.
type place struct {
	dir  *modelNode
	path string // of the name, below the mount point
	name string
}

func (w *world) closeAll() {
	for _, h := range w.open {
		h.Close()
	}
}

// entry returns the name for the model.
func (p place) entry() modelEntry { return modelEntry{p.dir, p.name} }

// places returns the existing names for which want returns true, in order.
func (w *world) places(want func(*modelNode) bool) []place {
	var all []place
	var walk func(n *modelNode, path string)
	walk = func(n *modelNode, path string) {
		for _, name := range slices.Sorted(maps.Keys(n.names)) {
			child := n.names[name]
			if want(child) {
				all = append(all, place{n, filepath.Join(path, name), name})
			}
			if child.folder {
				walk(child, filepath.Join(path, name))
			}
		}
	}
	walk(w.root, ".")
	return all
}

func isFile(n *modelNode) bool   { return !n.folder && n.target == "" }
func isFolder(n *modelNode) bool { return n.folder }

// fresh draws a name in any folder. It may or may not exist.
func (w *world) fresh() place {
	dirs := w.places(isFolder)
	dir, path := w.root, "."
	if i := w.r.IntN(len(dirs) + 1); i < len(dirs) {
		dir, path = dirs[i].dir.names[dirs[i].name], dirs[i].path
	}
	name := string(rune('a' + w.r.IntN(6)))
	return place{dir, filepath.Join(path, name), name}
}

func (w *world) logf(format string, args ...any) {
	w.log = append(w.log, fmt.Sprintf(format, args...)+"\n")
}

func (w *world) step() error {
	switch w.r.IntN(20) {
	case 0, 1:
		return w.create()
	case 2, 3, 4, 5, 6:
		return w.onFile()
	case 7:
		return w.mkdir()
	case 8, 9, 10:
		return w.rename()
	case 11, 12:
		return w.remove()
	case 13:
		return w.link()
	case 14:
		return w.fsyncDir()
	case 15:
		return w.writeBack()
	default:
		return w.onHandle()
	}
}

func (w *world) create() error {
	p := w.fresh()
	if p.dir.names[p.name] != nil {
		return nil
	}
	w.logf("create %s", p.path)
	file, err := os.Create(w.at(p.path))
	if err != nil {
		return err
	}
	n := w.add(false)
	n.changed[newExtents], p.dir.changed[newAttributes] = true, true
	p.dir.names[p.name] = n
	w.gained(n, p.entry())
	w.open = append(w.open, handle{file, n})
	return nil
}

func (w *world) onFile() error {
	files := w.places(isFile)
	if len(files) == 0 {
		return nil
	}
	p := files[w.r.IntN(len(files))]
	w.logf("open %s", p.path)
	file, err := os.OpenFile(w.at(p.path), os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	return w.change(handle{file, p.dir.names[p.name]})
}

func (w *world) onHandle() error {
	if len(w.open) == 0 {
		return nil
	}
	i := w.r.IntN(len(w.open))
	h := w.open[i]
	if w.r.IntN(4) == 0 {
		w.open = slices.Delete(w.open, i, i+1)
		w.logf("close %s", h.Name())
		return h.Close()
	}
	return w.change(h)
}

// change makes a random change of a file's content, or syncs the file.
func (w *world) change(h handle) error {
	off := w.r.IntN(5 * pageSize)
	switch w.r.IntN(8) {
	case 0, 1, 2:
		if w.r.IntN(3) == 0 {
			off = len(h.n.live)
		}
		data := make([]byte, 1+w.r.IntN(2*pageSize))
		for i := range data {
			data[i] = byte(1 + w.r.IntN(255))
		}
		w.logf("write %s %d +%d", h.Name(), off, len(data))
		w.overwrite(h, off, len(data))
		h.n.write(off, data)
		_, err := h.WriteAt(data, int64(off))
		return err
	case 3:
		w.logf("truncate %s %d", h.Name(), off)
		h.n.truncate(off)
		h.n.changed[newExtents] = true
		return h.Truncate(int64(off))
	case 4:
		length := 1 + w.r.IntN(2*pageSize)
		w.logf("punch %s %d +%d", h.Name(), off, length)
		h.n.punch(off, length)
		h.n.changed[newExtents] = true
		return unix.Fallocate(int(h.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, int64(off), int64(length))
	case 5:
		length := 1 + w.r.IntN(2*pageSize)
		w.logf("allocate %s %d +%d", h.Name(), off, length)
		if off+length > len(h.n.live) {
			h.n.truncate(off + length)
		}
		h.n.changed[newExtents] = true
		return unix.Fallocate(int(h.Fd()), 0, int64(off), int64(length))
	case 6:
		w.logf("fsync %s, which fails", h.Name())
		w.failFsync(h.n)
		h.n.unreported = make(map[*os.File]bool)
		for _, other := range w.open {
			h.n.unreported[other.File] = other.n == h.n && other.File != h.File
		}
		a, err := w.Arm(Faults{FsyncError: Chance{Nth: 1}})
		if err != nil {
			return err
		}
		defer a.Disarm()
		if err := unix.Fsync(int(h.Fd())); err != unix.EIO {
			return fmt.Errorf("fsync under EIO: %v", err)
		}
		return nil
	default:
		dataOnly := w.r.IntN(2) == 0
		w.logf("sync %s, only its data: %v", h.Name(), dataOnly)
		w.model.sync(h.n, dataOnly)
		w.sweep()
		sync, want := unix.Fsync, error(nil)
		if dataOnly {
			sync = unix.Fdatasync
		}
		if h.n.unreported[h.File] {
			delete(h.n.unreported, h.File)
			want = unix.EIO
		}
		if err := sync(int(h.Fd())); err != want {
			return fmt.Errorf("sync: got %v, want %v", err, want)
		}
		return nil
	}
}

// overwrite records in the model what a write changes besides bytes: the length, the space on the
// disk, and the times, if the clock has ticked since the last write.
func (w *world) overwrite(h handle, off, length int) {
	if w.r.IntN(2) == 0 {
		w.tick.Add(1)
	}
	for i := off / pageSize; i*pageSize < off+length; i++ {
		if off+length > len(h.n.live) || !h.n.placed[i] {
			h.n.changed[newExtents] = true
		}
		h.n.placed[i] = true
	}
	if h.n.written != w.tick.Load() {
		h.n.changed[newTimes] = true
	}
	h.n.written = w.tick.Load()
}

func (w *world) mkdir() error {
	p := w.fresh()
	if p.dir.names[p.name] != nil || len(p.path) > 5 {
		return nil
	}
	w.logf("mkdir %s", p.path)
	n := w.add(true)
	n.changed[newExtents], p.dir.changed[newAttributes] = true, true
	p.dir.names[p.name] = n
	w.gained(n, p.entry())
	return os.Mkdir(w.at(p.path), 0o750)
}

func (w *world) rename() error {
	all := w.places(func(*modelNode) bool { return true })
	if len(all) == 0 {
		return nil
	}
	from, to := all[w.r.IntN(len(all))], w.fresh()
	moved, there := from.dir.names[from.name], to.dir.names[to.name]
	exchange := there != nil && w.r.IntN(3) == 0
	inside := func(n *modelNode, path string) bool { return n.folder && within("/"+from.path, "/"+path) }
	switch {
	case moved == there || inside(moved, to.path) || len(to.path) > 5:
		return nil
	case exchange && there.folder && within("/"+to.path, "/"+from.path):
		return nil
	case there != nil && !exchange && (moved.folder != there.folder || len(there.names) > 0 || within("/"+to.path, "/"+from.path)):
		return nil
	}
	flags := uint(0)
	if exchange {
		flags = unix.RENAME_EXCHANGE
	}
	w.logf("rename %s %s, exchange %v", from.path, to.path, exchange)
	w.model.rename(from.entry(), to.entry(), exchange)
	return unix.Renameat2(unix.AT_FDCWD, w.at(from.path), unix.AT_FDCWD, w.at(to.path), flags)
}

func (w *world) remove() error {
	all := w.places(func(n *modelNode) bool { return len(n.names) == 0 })
	if len(all) == 0 {
		return nil
	}
	p := all[w.r.IntN(len(all))]
	w.logf("remove %s", p.path)
	p.dir.changed[newAttributes], p.dir.names[p.name].changed[newAttributes] = true, true
	p.dir.names[p.name].removed = p.dir.names[p.name].folder
	w.lost(p.dir.names[p.name], p.entry())
	delete(p.dir.names, p.name)
	w.sweep()
	return os.Remove(w.at(p.path))
}

func (w *world) link() error {
	p := w.fresh()
	files := w.places(isFile)
	if p.dir.names[p.name] != nil || len(files) == 0 {
		return nil
	}
	if w.r.IntN(3) == 0 {
		w.logf("symlink %s", p.path)
		n := w.add(false)
		n.target = fmt.Sprint("to-", w.r.IntN(100))
		p.dir.changed[newAttributes] = true
		p.dir.names[p.name] = n
		w.gained(n, p.entry())
		return os.Symlink(n.target, w.at(p.path))
	}
	of := files[w.r.IntN(len(files))]
	w.logf("link %s %s", of.path, p.path)
	p.dir.changed[newAttributes], of.dir.names[of.name].changed[newAttributes] = true, true
	p.dir.names[p.name] = of.dir.names[of.name]
	w.gained(p.dir.names[p.name], p.entry())
	return os.Link(w.at(of.path), w.at(p.path))
}

// writeBack simulates an hour without changes, in one of four calls.
func (w *world) writeBack() error {
	if w.r.IntN(4) == 0 {
		w.logf("write back")
		w.volume.expire(time.Now().Add(time.Hour + time.Second))
		w.model.writeBack()
		w.sweep()
	}
	return nil
}

func (w *world) fsyncDir() error {
	dirs := w.places(isFolder)
	n, path := w.root, "."
	if i := w.r.IntN(len(dirs) + 1); i < len(dirs) {
		n, path = dirs[i].dir.names[dirs[i].name], dirs[i].path
	}
	w.logf("fsync folder %s", path)
	w.model.fsyncDir(n)
	w.sweep()
	dir, err := os.Open(w.at(path))
	if err != nil {
		return err
	}
	defer dir.Close()
	return dir.Sync()
}
