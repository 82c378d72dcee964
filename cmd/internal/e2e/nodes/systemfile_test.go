package nodes

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/need"
)

func TestASystemOfAFileIsTested(t *testing.T) {
	e2e.NeedCluster(t)
	file, store := e2e.KVFile(t, ""), t.TempDir()
	code, out, errOut := e2e.Rift(t, "run", file, "--time", "3s", "--nemesis", "kill", "--cluster", "docker", "--store", store)
	e2e.CheckKept(t, code, out, errOut)
}

func TestAViolationOfASystemOfAFileIsReplayed(t *testing.T) {
	need.Full(t)
	e2e.NeedCluster(t)
	file, store := e2e.KVFile(t, ", -stale"), t.TempDir()
	code, out, errOut := e2e.Rift(t, "run", "--system", file, "--time", "2s", "--cluster", "local", "--store", store)
	if code != e2e.ExitInvalid || !strings.Contains(out, "✗ linearizable") {
		t.Fatalf("exit %d\n%s\n%s", code, out, errOut)
	}
	if err := os.RemoveAll(filepath.Dir(file)); err != nil { // the run's folder has all that is needed
		t.Fatal(err)
	}
	if code, out, errOut := e2e.Rift(t, "replay", filepath.Join(store, "latest"), "--store", store); code != e2e.ExitInvalid {
		t.Errorf("exit %d\n%s\n%s", code, out, errOut)
	}
}

func TestBuiltInFilesWorkInAnyFolder(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, name := range []string{"etcd", "etcd.yaml", "redis", "redis.yaml"} {
		if code, _, stderr := e2e.Rift(t, "plan", "--system", name); code != 0 {
			t.Errorf("%s: exit code %d: %s", name, code, stderr)
		}
	}
}
