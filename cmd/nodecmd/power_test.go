package nodecmd

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"rift/nemesis/lossyfs"
	"rift/node"
)

// logStores are the stores that a data directory may have.
var logStores = []string{node.LogStoreWAL, node.LogStoreBolt}

// TestPowerFailsWhereNamesAreSynced has a node on a disk that keeps a file's name only once its
// folder was synced. The log before each snapshot is gone, so that the node cannot do without it.
func TestPowerFailsWhereNamesAreSynced(t *testing.T) {
	for _, store := range logStores {
		t.Run(store, func(t *testing.T) {
			t.Parallel()
			l := newLabOn(t, lossyfs.Strict, "", "-log-store", store, "-trailing-logs", "1")
			for i := range 3 {
				for j := range 5 {
					l.node.must("PUT", fmt.Sprintf("/v1/kv/k%d", i), fmt.Sprint("value ", j))
				}
				l.node.must("POST", "/v1/snapshot", "")
				l.powerCut()
				for j := range i + 1 {
					if got := l.node.read(fmt.Sprint("k", j)); got != "value 4" {
						t.Fatalf("after the power failure %d, k%d is %q:\n%s", i+1, j, got, l.node.errors.String())
					}
				}
			}
		})
	}
}

// TestWhatAKilledProcessLeftLasts opens what a process left that was killed before it had synced
// it. From then on a node relies on that, so no power failure may take it.
func TestWhatAKilledProcessLeftLasts(t *testing.T) {
	for _, store := range logStores {
		t.Run(store, func(t *testing.T) {
			o := node.StorageOptions{Dir: os.Getenv(dirVariable), LogStore: store, Logger: slog.New(slog.DiscardHandler)}
			switch os.Getenv(roleVariable) {
			case "writer":
				leaveUnsynced(t, o)
				check(t, openStorage(t, o).Close())
				return
			case "reader":
				checkAllStored(t, o)
				return
			}
			t.Parallel()
			disk, dir := mountDisk(t, lossyfs.Strict)
			rerunAs(t, "writer", filepath.Join(dir, "n1"))
			_, err := disk.PowerFail(lossyfs.All, nil)
			check(t, err)
			check(t, disk.Remount())
			rerunAs(t, "reader", filepath.Join(dir, "n1"))
		})
	}
}

// dirVariable names the data directory for a test that rerunAs runs.
const dirVariable = "RIFT_TEST_DIR"

// rerunAs runs the current test in a child process that has the given role.
func rerunAs(t *testing.T, role, dir string) {
	t.Helper()
	out := runChild(t, []string{roleVariable + "=" + role, dirVariable + "=" + dir}, "-test.v", "-test.run="+t.Name()+"$")
	if !strings.Contains(out, "--- PASS: "+t.Name()) {
		t.Fatalf("the %s did not run:\n%s", role, out)
	}
}

// runChild runs the test binary to its end, and returns its output. Only a child may open a Bolt
// store on a lossy disk: Bolt maps its file, which can deadlock the process that serves the disk.
func runChild(t *testing.T, env []string, args ...string) string {
	t.Helper()
	cmd := exec.Command(os.Args[0], args...)
	cmd.Env = append(os.Environ(), env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %v\n%s", args, err, out)
	}
	return string(out)
}

// leaveUnsynced leaves the files of a process that was killed before it had synced anything.
func leaveUnsynced(t *testing.T, o node.StorageOptions) {
	t.Helper()
	o.Unsynced = true
	s := openStorage(t, o)
	storeAll(t, s)
	check(t, s.Close())
	forgetNames(t, filepath.Join(o.Dir, "snapshots"))
}

// checkAllStored looks for all that storeAll stores.
func checkAllStored(t *testing.T, o node.StorageOptions) {
	t.Helper()
	s := openStorage(t, o)
	defer s.Close()
	if term, err := s.Stable.GetUint64([]byte("CurrentTerm")); err != nil || term != 7 {
		t.Errorf("the term is %d, %v, and was 7", term, err)
	}
	if last, err := s.Logs.LastIndex(); err != nil || last != 3 {
		t.Errorf("the last log entry is %d, %v, and was 3", last, err)
	}
	all, err := s.Snapshots.List()
	if err != nil || len(all) != 1 {
		t.Fatalf("there are %d snapshots, %v, and there was 1", len(all), err)
	}
	_, content, err := s.Snapshots.Open(all[0].ID)
	check(t, err)
	content.Close()
}

// TestARestoredNodeLasts fails the power right after a node's data were made from a backup.
func TestARestoredNodeLasts(t *testing.T) {
	for _, store := range logStores {
		t.Run(store, func(t *testing.T) {
			t.Parallel()
			l := newLabOn(t, lossyfs.Strict, "")
			l.node.must("PUT", "/v1/kv/city", "Paris")
			backup := filepath.Join(t.TempDir(), "kv.backup")
			if err := os.WriteFile(backup, []byte(l.node.must("GET", "/v1/backup", "")), 0o600); err != nil {
				t.Fatal(err)
			}
			l.node.kill()
			data := filepath.Join("new", "clusters", "n1")
			args := "restore -from " + backup + " -id n1 -raddr 127.0.0.1:1 -log-store " + store + " " + filepath.Join(l.dir, data)
			runChild(t, []string{roleVariable + "=node"}, strings.Fields(args)...)
			l.data = data
			l.powerCut()
			if got := l.node.read("city"); got != "Paris" {
				t.Errorf("read %q", got)
			}
		})
	}
}

func openStorage(t *testing.T, o node.StorageOptions) *node.Storage {
	t.Helper()
	s, err := node.LocalHost().OpenStorage(o)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// storeAll stores a term, log entries and a snapshot.
func storeAll(t *testing.T, s *node.Storage) {
	t.Helper()
	check(t, s.Stable.SetUint64([]byte("CurrentTerm"), 7))
	check(t, s.Logs.StoreLogs([]*raft.Log{{Index: 1, Term: 7}, {Index: 2, Term: 7}, {Index: 3, Term: 7}}))
	_, transport := raft.NewInmemTransport("")
	defer transport.Close()
	sink, err := s.Snapshots.Create(raft.SnapshotVersionMax, 2, 7, raft.Configuration{}, 1, transport)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := sink.Write([]byte("a state")); err != nil {
		t.Fatal(err)
	}
	check(t, sink.Close())
}

// forgetNames replaces a folder by a copy whose files are synced, and whose folders are not.
func forgetNames(t *testing.T, dir string) {
	t.Helper()
	was := dir + ".was"
	check(t, errors.Join(os.Rename(dir, was), os.CopyFS(dir, os.DirFS(was)), os.RemoveAll(was)))
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		return errors.Join(f.Sync(), f.Close())
	})
	if err != nil {
		t.Fatal(err)
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
