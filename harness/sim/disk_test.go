//go:build linux

package sim

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/history"
	"rift/harness/need"
	"rift/internal/diskmodel"
	"rift/nemesis/lossyfs"
)

// twinDisks makes each call on a simulated disk, and on a mounted lossy file system.
type twinDisks struct {
	t     *testing.T
	sim   *disk
	real  *lossyfs.FS
	r     *rand.Rand
	calls []string
}

func newTwinDisks(t *testing.T, model lossyfs.Model) *twinDisks {
	real, err := lossyfs.Mount(lossyfs.Options{Backing: t.TempDir(), Mountpoint: t.TempDir(), Model: model})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := real.Close(); err != nil {
			t.Error(err)
		}
	})
	w := newWorld(t.Context(), history.Test{Seed: 1}, calm)
	return &twinDisks{t: t, sim: newDisk(w, diskmodel.Model(model), 0, 0), real: real, r: rand.New(rand.NewPCG(1, 2))}
}

func (d *twinDisks) must(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatalf("%v, after:\n%s", err, strings.Join(d.calls, "\n"))
	}
}

func (d *twinDisks) at(p string) string { return filepath.Join(d.real.Mountpoint(), p) }

func (d *twinDisks) log(format string, args ...any) {
	d.calls = append(d.calls, fmt.Sprintf(format, args...))
}

// nextTick waits for the next tick of both clocks, since the models depend on it.
func (d *twinDisks) nextTick() {
	d.sim.world.now += kernelTick
	var start, now unix.Timespec
	d.must(unix.ClockGettime(unix.CLOCK_REALTIME_COARSE, &start))
	for now = start; now == start; time.Sleep(200 * time.Microsecond) {
		d.must(unix.ClockGettime(unix.CLOCK_REALTIME_COARSE, &now))
	}
}

// randomPath returns one of a few paths. Those that end in a letter are for directories.
func (d *twinDisks) randomPath(dir bool) string {
	parent := []string{"/", "/", "/a", "/b", "/a/b"}[d.r.IntN(5)]
	if dir {
		return path.Join(parent, string(rune('a'+d.r.IntN(2))))
	}
	return path.Join(parent, fmt.Sprint(d.r.IntN(2)))
}

// randomCall makes a call that succeeds, or none.
func (d *twinDisks) randomCall() {
	dir := d.r.IntN(3) == 0
	p := d.randomPath(dir)
	f, in, name := d.sim.find(p)
	switch choice := d.r.IntN(8); {
	case in == nil:
	case f == nil && dir:
		d.log("mkdir %s", p)
		d.sim.create(in, name, true)
		d.must(os.Mkdir(d.at(p), 0o755))
	case f == nil:
		d.log("create %s", p)
		d.sim.create(in, name, false)
		d.use(p, os.O_CREATE|os.O_WRONLY, func(*os.File) error { return nil })
	case choice == 0 && len(f.names) == 0:
		d.log("remove %s", p)
		d.sim.remove(in, name)
		d.must(os.Remove(d.at(p)))
	case choice == 1:
		d.rename(p, d.randomPath(dir))
	case choice == 2:
		d.sync(path.Dir(p))
	case choice == 3 || dir:
		d.sync(p)
	case choice == 4:
		size := d.r.IntN(3 * pageSize)
		d.log("truncate %s to %d", p, size)
		d.sim.resize(f, size)
		d.must(os.Truncate(d.at(p), int64(size)))
	default:
		off, data := d.r.IntN(2*pageSize), []byte(strings.Repeat(string(rune('A'+d.r.IntN(26))), 1+d.r.IntN(pageSize)))
		d.log("write %d bytes to %s at %d", len(data), p, off)
		d.nextTick()
		d.sim.write(f, data, off)
		d.use(p, os.O_WRONLY, func(f *os.File) error { _, err := f.WriteAt(data, int64(off)); return err })
	}
}

func (d *twinDisks) use(p string, flag int, do func(*os.File) error) {
	f, err := os.OpenFile(d.at(p), flag, 0o644)
	d.must(err)
	d.must(errors.Join(do(f), f.Close()))
}

func (d *twinDisks) sync(p string) {
	d.log("fsync %s", p)
	f, _, _ := d.sim.find(p)
	d.sim.sync(f)
	d.use(p, os.O_RDONLY, (*os.File).Sync)
}

func (d *twinDisks) rename(from, to string) {
	_, fromDir, old := d.sim.find(from)
	there, into, name := d.sim.find(to)
	if into == nil || there != nil && len(there.names) > 0 || strings.HasPrefix(to, from) {
		return
	}
	d.log("rename %s to %s", from, to)
	d.sim.rename(fromDir, old, into, name)
	d.must(unix.Rename(d.at(from), d.at(to)))
}

// constant is a source of random numbers that does not depend on the order in which files ask.
type constant uint64

func (c constant) Uint64() uint64 { return uint64(c) }

// powerFail cuts the power of both disks, and compares what is left.
func (d *twinDisks) powerFail(how lossyfs.Loss, luck constant) loss {
	d.log("power failure, loss %s", how)
	lost := d.sim.powerFail(diskmodel.Loss(how), rand.New(luck))
	_, err := d.real.PowerFail(how, rand.New(luck))
	d.must(errors.Join(err, d.real.Remount()))

	describe := func(data []byte) string { return fmt.Sprintf("%d bytes, %.4x", len(data), sha256.Sum256(data)) }
	simulated, real := make(map[string]string), make(map[string]string)
	d.sim.root.walk("/", func(f *file, at string) { simulated[at] = describe(f.data) })
	d.must(fs.WalkDir(os.DirFS(d.at("")), ".", func(p string, e fs.DirEntry, err error) error {
		var data []byte
		if err == nil && !e.IsDir() {
			data, err = os.ReadFile(d.at(p))
		}
		real[path.Join("/", p)] = describe(data)
		return err
	}))
	if !maps.Equal(simulated, real) {
		d.must(fmt.Errorf("the simulated disk holds\n%v\nand the real one\n%v", simulated, real))
	}
	return lost
}

// TestDisksLoseTheSameAsRealOnes makes the same random calls on both kinds of disk.
func TestDisksLoseTheSameAsRealOnes(t *testing.T) {
	need.Full(t)
	need.FUSE(t)
	for _, model := range lossyfs.Models {
		t.Run(string(model), func(t *testing.T) {
			t.Parallel()
			d := newTwinDisks(t, model)
			var total loss
			for range 60 {
				for range 25 {
					d.randomCall()
				}
				how := []lossyfs.Loss{lossyfs.All, lossyfs.All, lossyfs.RandomPages, lossyfs.TornSectors}[d.r.IntN(4)]
				lost := d.powerFail(how, constant(d.r.Uint64()))
				total.files, total.names, d.calls = total.files+lost.files, total.names+lost.names, nil
			}
			if total.files == 0 || total.names == 0 {
				t.Errorf("the power failures lost only %+v", total)
			}
		})
	}
}

func TestDurableAfter(t *testing.T) {
	w := newWorld(t.Context(), history.Test{Seed: 1}, calm)
	d := newDisk(w, diskmodel.Strict, time.Second, 0)
	d.write(d.create(d.root, "old", false), []byte("kept"), 0)
	w.now += 2 * time.Second
	d.write(d.root.names["old"], []byte("lost"), 0)
	d.create(d.root, "new", false)
	w.now += time.Second / 2
	d.powerFail(diskmodel.All, nil)
	if names := d.root.list(); len(names) != 1 || string(d.root.names["old"].data) != "kept" {
		t.Errorf("the disk holds %v; want only the old file, with its old content", names)
	}
}

// TestAFailedSyncLosesItsPages: after a failed fsync, a later successful one does not write the
// pages, unless the program has written them again.
func TestAFailedSyncLosesItsPages(t *testing.T) {
	for again, want := range map[bool]string{false: "old", true: "new"} {
		d := newDisk(newWorld(t.Context(), history.Test{Seed: 1}, calm), diskmodel.Ext4, 0, 0)
		f := d.create(d.root, "log", false)
		d.write(f, []byte("old"), 0)
		d.sync(f)
		d.write(f, []byte("new"), 0)
		d.failSync(f)
		if again {
			d.write(f, []byte("new"), 0)
		}
		d.sync(f)
		d.powerFail(diskmodel.RandomPages, rand.New(rand.NewPCG(1, 1)))
		if string(f.data) != want {
			t.Errorf("written again %t: the disk holds %q, want %q", again, f.data, want)
		}
	}
}
