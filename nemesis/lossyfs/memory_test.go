//go:build linux

package lossyfs

import (
	"bytes"
	"io"
	"iter"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/internal/diskmodel"
)

// A memoryDisk is one directory on a disk model. It crashes far faster than a mount.
type memoryDisk struct {
	*diskmodel.Disk
	dir   memoryFile
	names map[string]*memoryFile
	all   []*memoryFile
	now   time.Time
}

// A memoryFile has no holes.
type memoryFile struct {
	diskmodel.Inode
	data []byte
}

func (f *memoryFile) Size() int64           { return int64(len(f.data)) }
func (*memoryFile) Unreferenced()           {}
func (*memoryFile) HasHole(_, _ int64) bool { return false }

func (f *memoryFile) ReadAt(b []byte, off int64) (int, error) {
	return bytes.NewReader(f.data).ReadAt(b, off)
}

func (f *memoryFile) WriteAt(b []byte, off int64) (int, error) {
	f.Truncate(max(f.Size(), off+int64(len(b))))
	return copy(f.data[off:], b), nil
}

func (f *memoryFile) Truncate(size int64) error {
	f.data = append(f.data, make([]byte, max(0, size-f.Size()))...)[:size]
	return nil
}

func (f *memoryFile) NextData(off int64) (start, end int64, err error) {
	if off >= f.Size() {
		return 0, 0, io.EOF
	}
	return off, f.Size(), nil
}

func (f *memoryFile) inode() *diskmodel.Inode {
	if f == nil {
		return nil
	}
	return &f.Inode
}

// crashInMemory plays the steps of a scene after a synced setup, and returns the files after a
// power failure, as tree does. The kernel writes back all that the first few steps have changed.
func crashInMemory(m diskmodel.Model, setup string, steps []string, writtenBack int, how diskmodel.Loss, seed uint64) string {
	d := &memoryDisk{names: make(map[string]*memoryFile), now: time.Unix(1, 0)}
	d.Disk = diskmodel.New(m, diskmodel.Clock{Now: func() time.Time { return d.now }, Tick: func() int64 { return d.now.Unix() }})
	d.dir.Owner, d.dir.Dir = &d.dir, true
	for _, step := range append(strings.Split(setup, ";"), steps[:writtenBack]...) {
		d.step(strings.Fields(step))
	}
	d.WriteBack(d.now.Add(time.Second), d.inodes())
	for _, step := range steps[writtenBack:] {
		d.step(strings.Fields(step))
	}
	return d.powerFail(how, rand.New(rand.NewPCG(seed, 0)))
}

func (d *memoryDisk) inodes() iter.Seq[*diskmodel.Inode] {
	return func(yield func(*diskmodel.Inode) bool) {
		for i := 0; i < len(d.all) && yield(d.all[i].inode()); i++ {
		}
	}
}

func (d *memoryDisk) save(name string) diskmodel.Entry {
	e := diskmodel.Entry{Dir: d.dir.inode(), Name: name}
	d.Save(e, d.names[name].inode())
	return e
}

// step is like script.step. The models leave it to the power failure what a flush or a commit does.
func (d *memoryDisk) step(words []string) {
	d.now = d.now.Add(time.Second)
	command, name := words[0], words[1]
	number := func(i int) int64 { n, _ := strconv.ParseInt(words[i], 10, 64); return n }
	f := d.names[name]
	if name == "." {
		f = &d.dir
	} else if f == nil {
		f = new(memoryFile)
		f.Owner = f
		d.Created(f.inode(), d.save(name))
		d.names[name], d.all = f, append(d.all, f)
	}
	switch command {
	case "write":
		d.Write(f.inode(), f, number(2), number(3))
		f.WriteAt(bytes.Repeat([]byte(words[4]), int(number(3))), number(2))
	case "truncate":
		d.Truncate(f.inode(), f, number(2))
		f.Truncate(number(2))
		d.Resized(f.inode())
	case "mv":
		d.Renamed(diskmodel.Rename{From: d.save(name), To: d.save(words[2]), Moved: f.inode(), Other: d.names[words[2]].inode()})
		d.names[words[2]] = f
		delete(d.names, name)
	case "fsync", "fdatasync":
		d.Sync(f.inode(), command == "fdatasync")
	}
}

func (d *memoryDisk) powerFail(how diskmodel.Loss, r *rand.Rand) string {
	d.BeginLoss(how)
	if saved := d.dir.Saved(); len(saved) > 0 && d.TakesNames(how, r) {
		for name, was := range saved {
			if delete(d.names, name); was != nil {
				d.names[name] = was.Owner.(*memoryFile)
			}
		}
	}
	var entries []string
	for _, name := range slices.Sorted(maps.Keys(d.names)) {
		f := d.names[name]
		d.Restore(f.inode(), f, how, r)
		entries = append(entries, name+":"+runs(f.data))
	}
	return strings.Join(entries, " ")
}
