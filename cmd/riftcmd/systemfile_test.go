package riftcmd

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"rift/harness/need"
)

// kvFile builds the store in harness/custom/testdata, and returns the path of its system file. The
// nodes get the given extra arguments.
func kvFile(t *testing.T, args string) string {
	t.Helper()
	dir := t.TempDir()
	build := exec.Command("go", "build", "-trimpath", "-buildvcs=false", "-ldflags=-s", "-o", filepath.Join(dir, "kv"), "rift/harness/custom/testdata/kv")
	build.Env = append(os.Environ(), "CGO_ENABLED=0") // shares the cache of `make build`
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build the store: %v\n%s", err, out)
	}
	path := filepath.Join(dir, "kv.yaml")
	text := "program: ./kv\nnodes: 1\nrun: [-http, '$IP:8080', -data, $DATA" + args + "]\nport: 8080\n" +
		"http: {read: GET /key/$KEY, write: {put: /key/$KEY, body: $VALUE}}\n"
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestASystemOfAFileIsTested(t *testing.T) {
	needCluster(t)
	file, store := kvFile(t, ""), t.TempDir()
	code, out, errOut := rift(t, "run", file, "--time", "3s", "--nemesis", "kill", "--cluster", "docker", "--store", store)
	checkKept(t, code, out, errOut)
}

func TestAViolationOfASystemOfAFileIsReplayed(t *testing.T) {
	need.Full(t)
	needCluster(t)
	file, store := kvFile(t, ", -stale"), t.TempDir()
	code, out, errOut := rift(t, "run", "--system", file, "--time", "2s", "--cluster", "local", "--store", store)
	if code != exitInvalid || !strings.Contains(out, "✗ linearizable") {
		t.Fatalf("exit %d\n%s\n%s", code, out, errOut)
	}
	if err := os.RemoveAll(filepath.Dir(file)); err != nil { // the run's folder has all that is needed
		t.Fatal(err)
	}
	if code, out, errOut := rift(t, "replay", filepath.Join(store, "latest"), "--store", store); code != exitInvalid {
		t.Errorf("exit %d\n%s\n%s", code, out, errOut)
	}
}

func TestBuiltInFilesWorkInAnyFolder(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, name := range []string{"etcd", "etcd.yaml", "redis", "redis.yaml"} {
		if code, _, stderr := rift(t, "plan", "--system", name); code != 0 {
			t.Errorf("%s: exit code %d: %s", name, code, stderr)
		}
	}
}
