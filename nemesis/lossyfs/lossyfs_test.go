//go:build linux

package lossyfs

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// put writes a file without syncing it.
func put(t testing.TB, path, content string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
}

// checkFile checks the content of a file. With want "", the file must not exist.
func checkFile(t testing.TB, path, want string) {
	t.Helper()
	got, err := os.ReadFile(path)
	if want == "" && os.IsNotExist(err) {
		return
	}
	if err != nil || string(got) != want {
		t.Errorf("%s: %q (%v), want %q", filepath.Base(path), got, err, want)
	}
}

// A file is synced, but not its new folder. The models differ in whether the file survives.
func TestModels(t *testing.T) {
	for model, want := range map[Model]string{Ext4: "kept", Strict: ""} {
		f := mount(t, Options{Model: model})
		mkdir(t, f.at("dir"))
		put(t, f.at("dir/unsynced"), "lost")
		file(t, f, "dir/synced", []byte("kept"))
		lost := failPower(t, f)
		checkFile(t, f.at("dir/synced"), want)
		if model == Ext4 {
			// The journal has the name, but not the content.
			if st, err := os.Stat(f.at("dir/unsynced")); err != nil || st.Size() != 0 {
				t.Errorf("unsynced: %v, %v", st, err)
			}
			if len(lost.Files) != 1 || lost.Files[0] != (LostFile{"dir/unsynced", 4}) || len(lost.Names) != 0 {
				t.Errorf("lost %+v", lost)
			}
		} else if want := []string{"dir", "dir/synced", "dir/unsynced"}; !slices.Equal(lost.Names, want) {
			t.Errorf("lost %+v, want names %v", lost, want)
		}
	}
}

// A program writes a new file and renames it over the old one, without syncing it.
func TestReplaceWithoutSync(t *testing.T) {
	f := mount(t, Options{})
	file(t, f, "config", []byte("old"))
	put(t, f.at("config.new"), "new")
	if err := os.Rename(f.at("config.new"), f.at("config")); err != nil {
		t.Fatal(err)
	}
	failPower(t, f)
	checkFile(t, f.at("config"), "old")
	checkFile(t, f.at("config.new"), "")

	put(t, f.at("config.new"), "new")
	if err := os.Rename(f.at("config.new"), f.at("config")); err != nil {
		t.Fatal(err)
	}
	file(t, f, "another", nil) // its fsync commits the journal
	failPower(t, f)
	if st, err := os.Stat(f.at("config")); err != nil || st.Size() != 0 {
		t.Errorf("config: %v, %v; want an empty file", st, err)
	}
}

func TestOpenWithSync(t *testing.T) {
	f := mount(t, Options{})
	for name, flag := range map[string]int{"sync": unix.O_SYNC, "dsync": unix.O_DSYNC, "neither": 0} {
		file, err := os.OpenFile(f.at(name), os.O_CREATE|os.O_WRONLY|flag, 0o644)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := file.WriteString("kept"); err != nil {
			t.Fatal(err)
		}
		file.Close()
	}
	failPower(t, f)
	checkFile(t, f.at("sync"), "kept")
	checkFile(t, f.at("dsync"), "kept")
}

func TestMappedWritesAreLost(t *testing.T) {
	f := mount(t, Options{})
	file(t, f, "file", []byte(strings.Repeat("o", 2*pageSize)))
	c := start(t, "mapped", f.at("file"))
	if got := c.expect(t, "mapped "); got != "SL" {
		t.Errorf("the program reads %q from its mapping", got)
	}
	c.kill(t)
	failPower(t, f)
	got, err := os.ReadFile(f.at("file"))
	if err != nil {
		t.Fatal(err)
	}
	if string(got[:2]) != "So" || got[pageSize] != 'o' {
		t.Errorf("%q and %q, want only the synced byte to survive", got[:2], got[pageSize])
	}
}

func TestDurableAfter(t *testing.T) {
	f := mount(t, Options{DurableAfter: time.Hour})
	put(t, f.at("old"), "kept")
	f.volume.expire(time.Now().Add(time.Hour + time.Second))
	put(t, f.at("new"), "lost")
	failPower(t, f)
	checkFile(t, f.at("old"), "kept")
	checkFile(t, f.at("new"), "")

	soon := mount(t, Options{DurableAfter: 20 * time.Millisecond})
	put(t, soon.at("file"), "kept")
	waitUntil(t, "the write-back", func() bool {
		soon.volume.mu.Lock()
		defer soon.volume.mu.Unlock()
		for _, n := range soon.volume.byID {
			n.Lock()
			clean := n.Content.Clean()
			n.Unlock()
			if !clean {
				return false
			}
		}
		return len(slices.Collect(soon.volume.disk.Changed())) == 0
	})
	failPower(t, soon)
	checkFile(t, soon.at("file"), "kept")
}

// The first writes to preallocated space need no memory for the old content.
func TestPreallocation(t *testing.T) {
	f := mount(t, Options{})
	file := file(t, f, "wal", []byte("kept"))
	if err := unix.Fallocate(int(file.Fd()), 0, 0, 64<<20); err != nil {
		t.Fatal(err)
	}
	chunk := make([]byte, maxWrite)
	for i := range chunk {
		chunk[i] = 'x'
	}
	for off := int64(pageSize); off < 8<<20; off += maxWrite {
		if _, err := file.WriteAt(chunk, off); err != nil {
			t.Fatal(err)
		}
	}
	f.volume.mu.Lock()
	for _, n := range f.volume.byID {
		n.Lock()
		if _, copied := n.Content.Pages(); copied > 0 {
			t.Errorf("%d pages have their own copy", copied)
		}
		n.Unlock()
	}
	f.volume.mu.Unlock()
	lost := failPower(t, f)
	checkFile(t, f.at("wal"), "kept")
	if lost.Bytes() != 64<<20-4 {
		t.Errorf("lost %d bytes", lost.Bytes())
	}
}

// Programs see the right owners, modes and numbers of links, also after a power failure.
func TestOwnersAndLinks(t *testing.T) {
	f := mount(t, Options{})
	opened := file(t, f, "file", []byte("x"))
	if err := os.Chmod(f.at("file"), 0o640); err != nil {
		t.Fatal(err)
	}
	if err := os.Chown(f.at("file"), 1234, -1); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(f.at("file")); err != nil {
		t.Fatal(err)
	}
	var st unix.Stat_t
	if err := unix.Fstat(int(opened.Fd()), &st); err != nil {
		t.Fatal(err)
	}
	if st.Nlink != 0 || st.Uid != 1234 || st.Mode != unix.S_IFREG|0o640 {
		t.Errorf("a removed file has %d links, owner %d, mode %o", st.Nlink, st.Uid, st.Mode)
	}
	failPower(t, f)
	if err := unix.Stat(f.at("file"), &st); err != nil {
		t.Fatal(err)
	}
	if st.Nlink != 1 || st.Uid != 1234 || st.Mode != unix.S_IFREG|0o640 {
		t.Errorf("after a power failure it has %d links, owner %d, mode %o", st.Nlink, st.Uid, st.Mode)
	}
}

// If the power fails while programs use the file system, their calls fail, and nothing hangs.
func TestPowerFailUnderLoad(t *testing.T) {
	f := mount(t, Options{DurableAfter: 5 * time.Millisecond})
	for i := range 3 {
		var users sync.WaitGroup
		var over atomic.Bool
		for j := range 4 {
			users.Go(func() {
				for name := f.at(strconv.Itoa(j)); !over.Load(); {
					// These calls may fail. After the unmount, they use the folder below.
					os.WriteFile(name, []byte("some"), 0o644)
					os.Rename(name, f.at("all"))
				}
			})
		}
		// The writers share this process with the file system, so a busy core slows them a lot.
		for first, writes := f.Counts().Writes, f.Counts().Writes; writes <= first+100; writes = f.Counts().Writes {
			waitUntil(t, "another write", func() bool { return f.Counts().Writes > writes })
		}
		if _, err := f.PowerFail(TornSectors, rand.New(rand.NewPCG(1, uint64(i)))); err != nil {
			t.Fatal(err)
		}
		over.Store(true)
		users.Wait()
		if err := f.Remount(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestCloseKeepsLiveFiles(t *testing.T) {
	f := mount(t, Options{})
	put(t, f.at("file"), "live")
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	checkFile(t, f.live("file"), "live")
	checkFile(t, f.at("file"), "")
	if _, err := os.Stat(filepath.Join(filepath.Dir(f.options.Backing), ".live.lossyfs")); !os.IsNotExist(err) {
		t.Errorf("the folder of removed files: %v", err)
	}
	if err := f.Close(); err != nil {
		t.Errorf("second Close: %v", err)
	}
	if err := f.Remount(); err == nil || !strings.Contains(err.Error(), "closed") {
		t.Errorf("Remount after Close: %v", err)
	}
	if _, err := f.PowerFail(All, nil); err == nil || !strings.Contains(err.Error(), "not mounted") {
		t.Errorf("PowerFail after Close: %v", err)
	}
}
