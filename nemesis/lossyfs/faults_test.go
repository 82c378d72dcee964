//go:build linux

package lossyfs

import (
	"bytes"
	"errors"
	"math/bits"
	"math/rand/v2"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// file creates a file with durable content.
func file(t testing.TB, f *FS, name string, content []byte) *os.File {
	t.Helper()
	file, err := os.OpenFile(f.at(name), os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { file.Close() })
	if _, err := file.WriteAt(content, 0); err != nil {
		t.Fatal(err)
	}
	if err := file.Sync(); err != nil {
		t.Fatal(err)
	}
	return file
}

// armOnly replaces all faults.
func armOnly(t testing.TB, f *FS, faults Faults) *Armed {
	t.Helper()
	f.faults.clear()
	a, err := f.Arm(faults)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

func checkError(t testing.TB, what string, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Errorf("%s: %v, want %v", what, err, want)
	}
}

func TestErrors(t *testing.T) {
	f := mount(t, Options{})
	wal, other := file(t, f, "wal", []byte("old")), file(t, f, "other", []byte("old"))
	write := func(file *os.File) error { _, err := file.WriteAt([]byte("new"), 0); return err }
	read := func(file *os.File) error { _, err := file.ReadAt(make([]byte, 3), 0); return err }

	armOnly(t, f, Faults{FsyncError: Chance{Nth: 2}})
	checkError(t, "first fsync", wal.Sync(), nil)
	checkError(t, "second fsync", wal.Sync(), unix.EIO)
	checkError(t, "third fsync", wal.Sync(), nil)

	armOnly(t, f, Faults{NoSpace: Chance{Share: 1}})
	_, err := wal.WriteAt([]byte("new"), 3)
	checkError(t, "append on a full disk", err, unix.ENOSPC)
	checkError(t, "mkdir on a full disk", os.Mkdir(f.at("dir"), 0o755), unix.ENOSPC)

	armOnly(t, f, Faults{WriteError: Chance{Share: 1}, Path: "w*"})
	checkError(t, "write that fails", write(wal), unix.EIO)
	checkError(t, "write to another file", write(other), nil)

	armOnly(t, f, Faults{ReadError: Chance{Share: 1}})
	checkError(t, "read that fails", read(wal), unix.EIO)

	armOnly(t, f, Faults{})
	checkError(t, "write to a healthy disk", write(wal), nil)
	got := f.Counts()
	if got.FsyncErrors != 1 || got.NoSpace != 2 || got.WriteErrors != 1 || got.ReadErrors == 0 {
		t.Errorf("counted %+v", got)
	}
}

// The kernel copies the data into its cache before it asks the file system to write it.
func TestAFailedWriteDoesNotStayInTheCache(t *testing.T) {
	for name, faults := range map[string]Faults{"full": {NoSpace: Chance{Share: 1}}, "broken": {WriteError: Chance{Share: 1}}} {
		for _, size := range []int{3, 512, 4096, 20_000} {
			f, old := mount(t, Options{}), bytes.Repeat([]byte("o"), 1<<16)
			wal := file(t, f, "wal", old)
			armOnly(t, f, faults)
			got := make([]byte, len(old))
			_, err := wal.ReadAt(got, 0)
			if _, failed := wal.WriteAt(bytes.Repeat([]byte("n"), size), 4096); err != nil || failed == nil {
				t.Fatalf("%s disk: the read returns %v, and the write %v", name, err, failed)
			}
			for deadline := time.Now().Add(10 * time.Second); ; time.Sleep(time.Millisecond) { // a busy machine drops the cache late
				if _, err := wal.ReadAt(got, 0); err == nil && bytes.Equal(got, old) {
					break
				} else if time.Now().After(deadline) {
					t.Fatalf("%s disk: a read has %d bytes of a failed write of %d: %v", name, bytes.Count(got, []byte("n")), size, err)
				}
			}
		}
	}
}

func TestAWriteBeyondReservedSpaceIsShort(t *testing.T) {
	f := mount(t, Options{})
	fd := int(file(t, f, "file", nil).Fd())
	checkError(t, "reserve", unix.Fallocate(fd, 0, 0, pageSize), nil)
	armOnly(t, f, Faults{NoSpace: Chance{Share: 1}})
	if n, err := unix.Pwrite(fd, make([]byte, 2*pageSize), 0); n != pageSize {
		t.Errorf("wrote %d bytes, want %d; error %v", n, pageSize, err)
	}
}

func TestADirectReadShowsWhatAFailedFsyncHasDropped(t *testing.T) {
	f := mount(t, Options{})
	file, got := file(t, f, "file", []byte("old")), make([]byte, 3)
	_, err := file.WriteAt([]byte("new"), 0)
	checkError(t, "write", err, nil)
	armOnly(t, f, Faults{FsyncError: Chance{Nth: 1}})
	checkError(t, "fsync", file.Sync(), unix.EIO)
	_, err = unix.FcntlInt(file.Fd(), unix.F_SETFL, unix.O_DIRECT)
	checkError(t, "set O_DIRECT", err, nil)
	if _, err := file.ReadAt(got, 0); err != nil || string(got) != "old" {
		t.Errorf("read %q, error %v", got, err)
	}
}

// A program that has reserved space can write there although the disk is full, also after a power
// failure.
func TestReservedSpaceIsNeverFull(t *testing.T) {
	f := mount(t, Options{})
	wal := file(t, f, "wal", []byte("old"))
	if err := unix.Fallocate(int(wal.Fd()), 0, 0, 3*pageSize); err != nil {
		t.Fatal(err)
	}
	if err := wal.Sync(); err != nil {
		t.Fatal(err)
	}
	checkFull := func(wal *os.File) {
		t.Helper()
		write := func(off int64) error { _, err := wal.WriteAt([]byte("new"), off); return err }
		checkError(t, "write into reserved space", write(2*pageSize), nil)
		checkError(t, "write behind it", write(3*pageSize-1), unix.ENOSPC)
	}
	armOnly(t, f, Faults{NoSpace: Chance{Share: 1}})
	checkFull(wal)
	wal.Close()
	if _, err := f.PowerFail(All, nil); err != nil {
		t.Fatal(err)
	}
	if err := f.Remount(); err != nil {
		t.Fatal(err)
	}
	wal, err := os.OpenFile(f.at("wal"), os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer wal.Close()
	checkFull(wal)
	hole := unix.Fallocate(int(wal.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, 0, pageSize)
	checkError(t, "make a hole", hole, nil)
	_, err = wal.WriteAt([]byte("new"), 0)
	checkError(t, "write into the hole", err, unix.ENOSPC)
	checkError(t, "truncate", wal.Truncate(pageSize), nil)
	_, err = wal.WriteAt([]byte("new"), 2*pageSize)
	checkError(t, "write where the file was cut off", err, unix.ENOSPC)
}

// Several faults can be armed at the same time. Each has its own counts.
func TestOverlappingFaults(t *testing.T) {
	f := mount(t, Options{})
	wal, other := file(t, f, "wal", []byte("old")), file(t, f, "other", []byte("old"))
	arm := func(faults Faults) *Armed {
		a, err := f.Arm(faults)
		if err != nil {
			t.Fatal(err)
		}
		return a
	}
	first := arm(Faults{FsyncError: Chance{Nth: 2}})
	checkError(t, "first fsync", wal.Sync(), nil)
	second := arm(Faults{FsyncError: Chance{Nth: 2}, Path: "other"})
	select {
	case <-first.Bitten():
		t.Error("the fault has hit a call before the second fsync")
	default:
	}
	checkError(t, "second fsync after the first fault", other.Sync(), unix.EIO)
	<-first.Bitten()
	first.Disarm()
	first.Disarm()
	checkError(t, "fsync without a matching fault", wal.Sync(), nil)
	checkError(t, "first fsync that the second fault counts", other.Sync(), nil)
	checkError(t, "second fsync that the second fault counts", other.Sync(), unix.EIO)
	second.Disarm()
	checkError(t, "fsync on a healthy disk", other.Sync(), nil)
	if got, want := first.Counts(), (Counts{Fsyncs: 2, FsyncErrors: 1}); got != want {
		t.Errorf("the first fault counted %+v, want %+v", got, want)
	}
	if got, want := second.Counts(), (Counts{Fsyncs: 3, FsyncErrors: 1}); got != want {
		t.Errorf("the second fault counted %+v, want %+v", got, want)
	}
	if n := f.Counts().FsyncErrors; n != 2 {
		t.Errorf("%d failed fsyncs counted, want 2", n)
	}
}

func TestShareDependsOnTheSeed(t *testing.T) {
	f := mount(t, Options{})
	file := file(t, f, "file", []byte("old"))
	draw := func(seed uint64) string {
		armOnly(t, f, Faults{FsyncError: Chance{Share: 0.3}, Seed: seed})
		var drawn strings.Builder
		for range 200 {
			if file.Sync() == nil {
				drawn.WriteByte('.')
			} else {
				drawn.WriteByte('E')
			}
		}
		return drawn.String()
	}
	a, b, c := draw(1), draw(1), draw(2)
	if a != b || a == c {
		t.Errorf("seeds 1, 1 and 2 drew\n%s\n%s\n%s", a, b, c)
	}
	if n := strings.Count(a, "E"); n < 30 || n > 90 {
		t.Errorf("%d of 200 calls failed, want about 60", n)
	}
}

// After a failed fsync, a later fsync succeeds, but does not write the pages of the failed one.
func TestFailedFsyncLosesItsPages(t *testing.T) {
	f := mount(t, Options{})
	file := file(t, f, "file", bytes.Repeat([]byte("o"), 2*pageSize))
	if _, err := file.WriteAt([]byte("new"), 0); err != nil {
		t.Fatal(err)
	}
	armOnly(t, f, Faults{FsyncError: Chance{Nth: 1}})
	checkError(t, "fsync", file.Sync(), unix.EIO)
	if _, err := file.WriteAt([]byte("new"), pageSize); err != nil {
		t.Fatal(err)
	}
	checkError(t, "fsync again", file.Sync(), nil)
	failPower(t, f)
	got, err := os.ReadFile(f.at("file"))
	if err != nil {
		t.Fatal(err)
	}
	if string(got[:3]) != "ooo" || string(got[pageSize:pageSize+3]) != "new" {
		t.Errorf("first page %q, second %q; want old and new", got[:3], got[pageSize:pageSize+3])
	}
}

func TestEachOpenFileLearnsOfAFailedFsyncOnce(t *testing.T) {
	f := mount(t, Options{})
	first := file(t, f, "file", []byte("old"))
	open := func() *os.File {
		file, err := os.Open(f.at("file"))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { file.Close() })
		return file
	}
	second := open()
	armOnly(t, f, Faults{FsyncError: Chance{Nth: 1}})
	checkError(t, "fsync", first.Sync(), unix.EIO)
	checkError(t, "fsync of a file that was opened later", open().Sync(), nil)
	checkError(t, "fsync of the other open file", second.Sync(), unix.EIO)
	checkError(t, "fsync of the other open file again", second.Sync(), nil)
	checkError(t, "fsync again", first.Sync(), nil)
}

func TestFlips(t *testing.T) {
	f := mount(t, Options{})
	want := bytes.Repeat([]byte("o"), 2*pageSize)
	file(t, f, "file", want)
	read := func() (differ int) {
		got, err := os.ReadFile(f.at("file"))
		if err != nil {
			t.Fatal(err)
		}
		for i := range got {
			differ += bits.OnesCount8(got[i] ^ want[i])
		}
		return differ
	}
	armOnly(t, f, Faults{FlipRead: Chance{Nth: 1}})
	if n, flips := read(), f.Counts().Flips; n != 1 || flips != 1 {
		t.Errorf("a read with a flipped bit: %d bits differ, %d flips counted", n, flips)
	}
	armOnly(t, f, Faults{FlipRead: Chance{Nth: 1000}}) // drops the cache of the kernel
	if n := read(); n != 0 {
		t.Errorf("without a flip: %d bits differ", n)
	}
	r := rand.New(rand.NewPCG(1, 2))
	damage, err := f.FlipAtRest("f*", r)
	if err != nil {
		t.Fatal(err)
	}
	if n := read(); n != 1 || damage.Path != "file" {
		t.Errorf("after %+v: %d bits differ", damage, n)
	}
	failPower(t, f)
	if n := read(); n != 1 {
		t.Errorf("after a power failure: %d bits differ", n)
	}
	_, err = f.FlipAtRest("nothing", r)
	checkError(t, "flip a bit in a missing file", err, ErrNoFile)
}

// If a page was overwritten without an fsync, a flipped bit is also flipped in the old page, which
// a power failure restores.
func TestFlipAtRestIsDurable(t *testing.T) {
	f := mount(t, Options{})
	old := bytes.Repeat([]byte("o"), pageSize)
	file := file(t, f, "file", old)
	if _, err := file.WriteAt(bytes.Repeat([]byte("n"), pageSize), 0); err != nil {
		t.Fatal(err)
	}
	d, err := f.FlipAtRest("file", rand.New(rand.NewPCG(1, 2)))
	if err != nil {
		t.Fatal(err)
	}
	failPower(t, f)
	got, err := os.ReadFile(f.live("file"))
	if err != nil {
		t.Fatal(err)
	}
	old[d.Offset] ^= 1 << d.Bit
	if !bytes.Equal(got, old) {
		t.Errorf("after %+v, byte %d is %q", d, d.Offset, got[d.Offset])
	}
}

func TestTruncateTail(t *testing.T) {
	f := mount(t, Options{})
	file := file(t, f, "file", bytes.Repeat([]byte("o"), 3*pageSize))
	if _, err := file.WriteAt([]byte("new"), 0); err != nil {
		t.Fatal(err)
	}
	d, err := f.TruncateTail("file", pageSize, rand.New(rand.NewPCG(1, 2)))
	if err != nil {
		t.Fatal(err)
	}
	if d.Bytes < 1 || d.Bytes > pageSize || d.Offset+d.Bytes != 3*pageSize {
		t.Errorf("%+v", d)
	}
	for _, when := range []string{"at once", "after a power failure"} {
		st, err := os.Stat(f.at("file"))
		if err != nil {
			t.Fatal(err)
		}
		if st.Size() != d.Offset {
			t.Errorf("%s: %d bytes, want %d", when, st.Size(), d.Offset)
		}
		failPower(t, f)
	}
	if _, err := f.TruncateTail("file", 0, nil); err == nil || !strings.Contains(err.Error(), "must be at least 1") {
		t.Errorf("truncate 0 bytes: %v", err)
	}
}

// A program can be killed during a stall or a delayed fsync. When the fault ends, other programs
// continue.
func TestDelayedCallsEnd(t *testing.T) {
	f := mount(t, Options{})
	for _, c := range []struct {
		name   string
		faults Faults
		hits   func(Counts) int
	}{
		{"stall", Faults{Stall: true}, func(c Counts) int { return c.Stalls }},
		{"delay", Faults{FsyncDelay: time.Hour}, func(c Counts) int { return c.Delays }},
	} {
		t.Run(c.name, func(t *testing.T) {
			killed, survivor := start(t, "sync", f.at("a")), start(t, "sync", f.at("b"))
			killed.expect(t, "synced")
			survivor.expect(t, "synced")
			before := c.hits(f.Counts())
			armOnly(t, f, c.faults)
			waitUntil(t, "both programs to be delayed", func() bool { return c.hits(f.Counts()) >= before+2 })
			// Go programs send themselves this signal
			if err := survivor.Process.Signal(unix.SIGURG); err != nil {
				t.Fatal(err)
			}
			killed.kill(t)
			synced := f.Counts().Fsyncs
			armOnly(t, f, Faults{})
			waitUntil(t, "the other program to continue", func() bool { return f.Counts().Fsyncs > synced+3 })
			survivor.kill(t)
		})
	}
	t.Run("power failure", func(t *testing.T) {
		// As in a container, the program has the mount in its own namespace.
		c := startWith(t, &syscall.SysProcAttr{Cloneflags: unix.CLONE_NEWNS}, "sync", f.at("c"))
		c.expect(t, "synced")
		before := f.Counts().Stalls
		armOnly(t, f, Faults{Stall: true})
		waitUntil(t, "the program to be delayed", func() bool { return f.Counts().Stalls > before })
		failPower(t, f)
		armOnly(t, f, Faults{})
		for range c.lines { // it ends by itself, since its disk has failed
		}
	})
}

func TestFsyncDelay(t *testing.T) {
	f := mount(t, Options{})
	file := file(t, f, "file", []byte("old"))
	const delay = 50 * time.Millisecond
	slow := armOnly(t, f, Faults{FsyncDelay: delay})
	began := time.Now()
	checkError(t, "slow fsync", file.Sync(), nil)
	if took := time.Since(began); took < delay {
		t.Errorf("fsync took %v, less than the delay of %v", took, delay)
	}
	if c := slow.Counts(); c.Delays != 1 || c.Held < delay {
		t.Errorf("counted %d delays with a total of %v", c.Delays, c.Held)
	}
}

func TestValidate(t *testing.T) {
	for want, faults := range map[string]Faults{
		"Path [":         {Path: "["},
		"NoSpace.Share":  {NoSpace: Chance{Share: 1.5}},
		"FsyncError.Nth": {FsyncError: Chance{Nth: -1}},
		"FsyncDelay -1s": {FsyncDelay: -time.Second},
	} {
		if err := faults.Validate(); err == nil || !strings.HasPrefix(err.Error(), "invalid "+want) {
			t.Errorf("%+v: %v, want %q", faults, err, want)
		}
	}
}

// waitUntil waits until a condition is true, by polling.
func waitUntil(t testing.TB, what string, condition func() bool) {
	t.Helper()
	for deadline := time.Now().Add(20 * time.Second); !condition(); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("timeout while waiting for %s", what)
		}
	}
}
