package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/harness/need"
	"rift/harness/sim/native"
)

// CrashStore builds testdata/crashes/store.c, and returns a system file for it.
func CrashStore(t testing.TB, engine, mistake string) string {
	t.Helper()
	need.Machine(t, native.Able(t.Context()))
	dir := Shared(t, "crash store", func(dir string) { Rebuild(t, filepath.Join(dir, "kv"), "", "") })
	file := filepath.Join(dir, "kv.yaml")
	text := fmt.Sprintf("program: ./kv\nrun: [$DATA, %s, %s]\nport: 8080\nnodes: 1\nmax-nodes: 1\n"+
		"http: {read: GET /$KEY, write: {put: /$KEY, body: $VALUE}, delete: DELETE /$KEY}\n", engine, mistake)
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return file
}

// TutorialStore copies the store of docs/start/your-store.md with some replacements, and returns
// its system file.
func TutorialStore(t *testing.T, replace ...string) (file string) {
	t.Helper()
	need.Program(t, "/usr/bin/python3")
	need.Machine(t, native.Able(t.Context()))
	dir := t.TempDir()
	for _, name := range []string{"kv.py", "kv.yaml"} {
		file = filepath.Join(dir, name)
		text := strings.NewReplacer(replace...).Replace(Read(t, filepath.Join(Repository, "docs/examples/store", name)))
		if err := os.WriteFile(file, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return file
}

// SimulatePlan simulates a plan, checks the exit code, and returns the run's directory.
func SimulatePlan(t *testing.T, want int, plan string, args ...string) (dir string) {
	t.Helper()
	store := t.TempDir()
	path := filepath.Join(store, "plan")
	if err := os.WriteFile(path, []byte(plan), 0o600); err != nil {
		t.Fatal(err)
	}
	Expect(t, want, "", slices.Concat([]string{"sim", "--seed", "1", "--plan", path, "--store", store}, args)...)
	dir, err := filepath.EvalSymlinks(filepath.Join(store, "latest"))
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// PowerCut is a plan in which a node loses all that it has not synced.
const PowerCut = "at 1s power one loss=all for 200ms\n"

// Briefly returns the arguments of a short test that notices every lost write.
func Briefly(file string) []string { return []string{file, "--workload", "durability", "--time", "2s"} }

// Rebuild builds the store of [CrashStore] with a replacement in its source.
func Rebuild(t testing.TB, program, old, new string) {
	t.Helper()
	source := Read(t, Testdata("crashes/store.c"))
	cc := exec.CommandContext(t.Context(), need.Program(t, "cc"), "-O1", "-o", program, "-x", "c", "-")
	cc.Stdin = strings.NewReader(strings.Replace(source, old, new, 1))
	if out, err := cc.CombinedOutput(); err != nil || !strings.Contains(source, old) {
		t.Fatalf("replace %q: %v\n%s", old, err, out)
	}
}

// KVFile builds the store in harness/custom/testdata, and returns the path of its system file. The
// nodes get the given extra arguments.
func KVFile(t *testing.T, args string) string {
	t.Helper()
	dir := Shared(t, "kv", func(dir string) {
		build := exec.Command("go", "build", "-trimpath", "-buildvcs=false", "-ldflags=-s", "-o", filepath.Join(dir, "kv"), "rift/harness/custom/testdata/kv")
		build.Env = append(os.Environ(), "CGO_ENABLED=0") // shares the cache of `make build`
		if out, err := build.CombinedOutput(); err != nil {
			t.Fatalf("build the store: %v\n%s", err, out)
		}
	})
	path := filepath.Join(dir, "kv.yaml")
	text := "program: ./kv\nnodes: 1\nrun: [-http, '$IP:8080', -data, $DATA" + args + "]\nport: 8080\n" +
		"http: {read: GET /key/$KEY, write: {put: /key/$KEY, body: $VALUE}}\n"
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}
