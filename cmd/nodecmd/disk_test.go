package nodecmd

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rift/harness/need"
	"rift/nemesis/lossyfs"
	"rift/node"
)

// A lab is a node, alone in its cluster, whose data lies on a disk that fails as it is told.
type lab struct {
	*testing.T
	disk *lossyfs.FS
	dir  string
	data string // the data directory, below dir
	bug  string
	args []string // further ones for the node
	node *process
	in   *lossyfs.Armed // what is wrong with the disk; nil if nothing is
}

func newLab(t *testing.T, bug string, args ...string) *lab {
	t.Helper()
	return newLabOn(t, lossyfs.Ext4, bug, args...)
}

func newLabOn(t *testing.T, model lossyfs.Model, bug string, args ...string) *lab {
	t.Helper()
	l := &lab{T: t, data: "n1", bug: bug, args: args}
	l.disk, l.dir = mountDisk(t, model)
	t.Cleanup(func() { l.node.kill() })
	l.start()
	return l
}

// mountDisk mounts a disk for the length of the test, and returns its folder.
func mountDisk(t *testing.T, model lossyfs.Model) (*lossyfs.FS, string) {
	t.Helper()
	need.FUSE(t)
	dir, backing := filepath.Join(t.TempDir(), "data"), filepath.Join(t.TempDir(), "disk")
	if err := errors.Join(os.Mkdir(dir, 0o755), os.Mkdir(backing, 0o755)); err != nil {
		t.Fatal(err)
	}
	disk, err := lossyfs.Mount(lossyfs.Options{Backing: backing, Mountpoint: dir, Model: model})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := disk.Close(); err != nil {
			t.Error(err)
		}
	})
	return disk, dir
}

func (l *lab) start() {
	l.Helper()
	args := append([]string{"-id", "n1"}, l.args...)
	if l.bug != "" {
		args = append(args, "-bug", l.bug)
	}
	l.node = launch(l.T, append(args, filepath.Join(l.dir, l.data))...)
}

// arm has the disk do something wrong.
func (l *lab) arm(f lossyfs.Faults) {
	l.Helper()
	var err error
	if l.in, err = l.disk.Arm(f); err != nil {
		l.Fatal(err)
	}
}

// mend makes the disk a good one again.
func (l *lab) mend() {
	if l.in != nil {
		l.in.Disarm()
		l.in = nil
	}
}

// powerCut kills the node, and takes what was not synced.
func (l *lab) powerCut() {
	l.Helper()
	l.node.kill()
	l.mend()
	if _, err := l.disk.PowerFail(lossyfs.All, nil); err != nil {
		l.Fatal(err)
	}
	if err := l.disk.Remount(); err != nil {
		l.Fatal(err)
	}
	l.start()
}

var always = lossyfs.Chance{Share: 1}

// diskScenarios tell whether the node breaks a promise when its disk does what it may. A bug must
// show in the one of its name, sooner or later, and a healthy node never.
var diskScenarios = map[string]func(l *lab) (broken bool){
	"no-fsync": func(l *lab) bool {
		l.node.must("PUT", "/v1/kv/x", "there")
		l.powerCut()
		return l.node.read("x") != "there"
	},

	"fsync-eio-continue": func(l *lab) bool {
		l.node.must("PUT", "/v1/kv/x", "there")
		l.arm(lossyfs.Faults{FsyncError: always})
		_, code := l.node.request("PUT", "/v1/kv/y", "new")
		if l.bug == "" {
			l.node.refused("write to the log") // whichever of its writes came first
		}
		l.powerCut()
		if l.node.read("x") != "there" {
			l.Error("what was stored before the disk failed is lost")
		}
		return code == "" && l.node.read("y") != "new"
	},

	"ignore-enospc": func(l *lab) bool {
		l.node.must("PUT", "/v1/kv/x", "there")
		l.arm(lossyfs.Faults{NoSpace: always})
		_, code := l.node.request("PUT", "/v1/kv/y", "new")
		if l.bug == "" {
			if code == "" {
				l.Error("a write that finds no space is acknowledged")
			}
			l.node.refused("no space left on device")
			l.start()
			l.node.refused("no space left on device")
		}
		l.node.kill()
		l.mend()
		l.start()
		if l.node.read("x") != "there" {
			l.Error("what was stored before the disk was full is lost")
		}
		return code == "" && l.node.read("y") != "new"
	},

	"torn-snapshot": func(l *lab) bool {
		for i := range 10 {
			l.node.must("PUT", fmt.Sprintf("/v1/kv/k%d", i), "a value of some length, so that most bits belong to values")
		}
		was := l.node.must("GET", "/v1/kv?prefix=k", "")
		l.node.must("POST", "/v1/snapshot", "")
		l.node.kill()
		if _, err := l.disk.FlipAtRest("state.bin", rand.New(rand.NewPCG(rand.Uint64(), 0))); err != nil {
			l.Fatal(err)
		}
		l.start()
		if l.bug == "" {
			l.node.refused(": CRC mismatch")
			return false
		}
		select {
		case <-l.node.gone:
			return false // the flip is where even a trusting node notices
		default:
			answer, code := l.node.request("GET", "/v1/kv?prefix=k&consistency=stale", "")
			return code == "" && answer != was
		}
	},
}

func TestWhatDisksMayDo(t *testing.T) {
	const times = 20 // a flipped bit may lie where it changes no value
	for name, scenario := range diskScenarios {
		t.Run(name+"/healthy", func(t *testing.T) {
			t.Parallel()
			if scenario(newLab(t, "", "-trailing-logs", "1")) {
				t.Error("a healthy node breaks its promise")
			}
		})
		t.Run(name+"/buggy", func(t *testing.T) {
			t.Parallel()
			shown := false
			for try := 0; !shown && try < times; try++ {
				t.Run(fmt.Sprint(try), func(t *testing.T) { shown = scenario(newLab(t, name, "-trailing-logs", "1")) })
			}
			if !shown {
				t.Error("the bug does not show")
			}
		})
	}
}

// TestDisksThatFailOtherwise holds that a node which cannot read or write ends and says why, and
// has lost nothing.
func TestDisksThatFailOtherwise(t *testing.T) {
	for name, faults := range map[string]lossyfs.Faults{
		"write": {WriteError: always, Path: "*.wal"},
		"sync":  {FsyncError: lossyfs.Chance{Nth: 2}, Path: "*.wal"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, "")
			l.node.must("PUT", "/v1/kv/x", "there")
			l.arm(faults)
			for code := ""; code != "broken"; {
				_, code = l.node.request("PUT", "/v1/kv/y", "new")
			}
			l.node.refused("input/output error")
			l.powerCut()
			if l.node.read("x") != "there" {
				t.Error("what was stored before the disk failed is lost")
			}
		})
	}
}

// TestValuesOnADiskThatFails has all values on the disk, which then does not keep them, or has no
// room for more. The node ends and says why, and leaves nothing running. Until then all that it
// answers is right, and afterwards nothing is lost.
func TestValuesOnADiskThatFails(t *testing.T) {
	need.Full(t)
	for name, faults := range map[string]lossyfs.Faults{
		"reads fail": {ReadError: always, Path: "*.sst"},
		"bits flip":  {FlipRead: always, Path: "*.sst"},
		"no space":   {NoSpace: always, Path: "*.sst"},

		"reads of files fail": {ReadError: always, Path: "*.value"},
		"bits of files flip":  {FlipRead: always, Path: "*.value"},
		"no space for files":  {NoSpace: always, Path: "*.value"},

		"lsm: bits flip": {FlipRead: always, Path: "*.sst"},
		"lsm: no space":  {NoSpace: always, Path: "*.sst"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			storage := "memory"
			if strings.HasPrefix(name, "lsm") {
				storage = "lsm"
			}
			l := newLab(t, "", "-storage", storage, "-spill-bytes", "1", "-trace")
			size, first := 30_000, 200 // more than the engine keeps in memory at the beginning
			if faults.Path == "*.value" {
				size, first = 100_000, 3
			}
			value := func(i int) string { return strings.Repeat(fmt.Sprint(i%10), size+i%1000) }
			put := func(i int) (code string) {
				_, code = l.node.request("PUT", fmt.Sprintf("/v1/kv/k%d", i), value(i))
				return code
			}
			for i := range first {
				l.node.await("the value is stored", func() bool { return put(i) == "" })
			}
			l.arm(faults)
			stored, code := first, ""
			for i := 0; code != "broken"; i++ {
				if code = put(stored); code == "" {
					stored++
				}
				var answer string
				if answer, code = l.node.request("GET", fmt.Sprintf("/v1/kv/k%d?raw=true", i%stored), ""); code == "" && answer != value(i%stored) {
					t.Fatalf("k%d has become a value of %d bytes", i%stored, len(answer))
				}
			}
			l.node.refused("node: store values on disk: ")
			said := l.node.errors.String()
			// On a busy machine, a write may already wait for the flush that can never succeed.
			abandoned := strings.HasSuffix(name, "no space") && strings.Contains(said, "was not closed within")
			if !abandoned && !strings.Contains(said, "event=fail left=0") {
				t.Errorf("goroutines are left:\n%.3000s", said[strings.Index(said, "node: keep"):])
			}
			l.powerCut()
			for i := range stored {
				if l.node.read(fmt.Sprint("k", i)) != value(i) {
					t.Errorf("k%d is lost", i)
				}
			}
		})
	}
}

// TestADamagedSnapshotIsNotMissed starts a node from its log alone, when no snapshot is whole and
// the log has everything.
func TestADamagedSnapshotIsNotMissed(t *testing.T) {
	l := newLab(t, "")
	l.node.must("PUT", "/v1/kv/x", "there")
	l.node.must("POST", "/v1/snapshot", "")
	l.node.kill()
	if _, err := l.disk.TruncateTail("state.bin", 64, rand.New(rand.NewPCG(1, 2))); err != nil {
		t.Fatal(err)
	}
	l.start()
	if l.node.read("x") != "there" {
		t.Error("what was stored is lost")
	}
	l.node.must("POST", "/v1/snapshot", "")
	l.node.kill()
	l.start()
	if l.node.read("x") != "there" {
		t.Error("what was stored is lost after another snapshot")
	}
}

// TestASnapshotThatCannotBeSynced ends the node, which then has the log as before.
func TestASnapshotThatCannotBeSynced(t *testing.T) {
	l := newLab(t, "")
	l.node.must("PUT", "/v1/kv/x", "there")
	l.arm(lossyfs.Faults{FsyncError: always, Path: "state.bin"})
	l.node.request("POST", "/v1/snapshot", "")
	l.node.refused("node: write a snapshot: ")
	l.powerCut()
	if l.node.read("x") != "there" {
		t.Error("what was stored is lost")
	}
}

// TestADiskThatIsFullNowAndThen has every few writes find no space, again and again, and fails the
// power between: what was acknowledged stays, and the log is never destroyed.
func TestADiskThatIsFullNowAndThen(t *testing.T) {
	need.Full(t)
	l := newLab(t, "")
	l.node.must("PUT", "/v1/kv/first", "there")
	acknowledged := []string{"first"}
	for round := range 4 {
		l.arm(lossyfs.Faults{NoSpace: lossyfs.Chance{Share: 0.1}, Path: "*.wal", Seed: uint64(round)})
		for i, code := 0, ""; code != "broken"; i++ {
			key := fmt.Sprintf("k%d.%d", round, i)
			if _, code = l.node.request("PUT", "/v1/kv/"+key, "there"); code == "" {
				acknowledged = append(acknowledged, key)
			}
		}
		l.node.refused("no space left on device")
		l.powerCut()
	}
	for _, key := range acknowledged {
		if l.node.read(key) != "there" {
			t.Errorf("%s is lost", key)
		}
	}
}

// TestADiskThatFillsUp writes to a small disk until the node refuses, which it does before the disk
// is full; and then makes room.
func TestADiskThatFillsUp(t *testing.T) {
	dir := need.Disk(t, 128<<20)
	p := launch(t, "-id", "n1", "-reserve-bytes", "32MiB", "-trailing-logs", "1", "-heartbeat-timeout", "100ms", "-election-timeout", "100ms", "-lease-timeout", "100ms", filepath.Join(dir, "n1"))
	t.Cleanup(p.kill)
	value := strings.Repeat("x", 50_000)
	code := ""
	p.await("no space", func() bool {
		_, code = p.request("PUT", "/v1/kv/x", value)
		return code == "no_space" || code == "broken"
	})
	if code != "no_space" {
		t.Fatalf("the node ended before it refused anything:\n%s", p.errors.String())
	}
	if status := p.must("GET", "/v1/status", ""); !strings.Contains(status, `"alarms":["disk:n1"]`) {
		t.Errorf("the alarm is missing: %s", status)
	}
	p.must("DELETE", "/v1/kv/x", "")
	p.must("POST", "/v1/compact?revision="+revisionIn(t, p.must("GET", "/v1/status", "")), "")
	p.must("POST", "/v1/snapshot", "") // the log before it is not needed any more
	p.must("PUT", "/v1/kv/x", value)
}

func revisionIn(t *testing.T, status string) string {
	t.Helper()
	var s node.Status
	if err := json.Unmarshal([]byte(status), &s); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprint(s.Revision)
}
