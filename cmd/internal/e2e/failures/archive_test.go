package failures

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/need"
)

// These tests use a failed run after everything else has gone, as when it comes from CI.

func shellIn(t *testing.T, dir, script string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
	cmd.Dir = dir
	if printed, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", script, err, printed)
	}
}

// downloaded returns a copy of a run directory without permissions and times, as in a zip file.
func downloaded(t *testing.T, run string) (dir string) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), "run")
	err := os.CopyFS(dir, os.DirFS(run))
	if err == nil {
		err = filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
			if err != nil || e.IsDir() {
				return err
			}
			return os.Chmod(path, 0o644)
		})
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// pythonFailure returns a failed run of the tutorial's store, and the store's source. The store had
// an interpreter and a file of settings, which no longer exist.
func pythonFailure(t *testing.T) (run, source string) {
	t.Helper()
	// The store spells the name of its settings backwards, so that only running it shows the file.
	file := e2e.TutorialStore(t, "/usr/bin/python3", "/rift/system/tools/python", "import sys\n",
		"import sys, time\ntime.sleep(float(open(__file__[:-5] + 'sgnittes'[::-1]).read()))\n")
	home := filepath.Dir(file)
	shellIn(t, home, "mkdir tools; cp -L /usr/bin/python3 tools/python; echo 0.01 >settings")
	source = e2e.Read(t, filepath.Join(home, "kv.py"))
	run = downloaded(t, e2e.SimulatePlan(t, e2e.ExitInvalid, "at 300ms power one loss=all for 50ms\n", file, "-w", "durability", "--time", "500ms", "--rate", "20", "-c", "1"))
	if err := os.RemoveAll(home); err != nil {
		t.Fatal(err)
	}
	return run, source
}

func TestAFailureIsShrunkAndAdoptedFromItsDirectoryAlone(t *testing.T) {
	need.Full(t)
	t.Parallel()
	run, source := pythonFailure(t)
	store, cases := t.TempDir(), t.TempDir()
	e2e.Expect(t, e2e.ExitInvalid, "", "shrink", run, "--seeds", "1", "--store", store)
	shrunk := downloaded(t, filepath.Join(store, "latest"))
	if err := os.RemoveAll(run); err != nil {
		t.Fatal(err)
	}
	e2e.Expect(t, e2e.ExitInvalid, "1 of 1: byte-identical", "replay", shrunk, "--store", t.TempDir())

	changed := filepath.Join(t.TempDir(), "kv.py")
	if err := os.WriteFile(changed, []byte(source+"# changed\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	e2e.Expect(t, e2e.ExitInvalid, "NOT FIXED", "replay", shrunk, "--bin", changed, "--store", t.TempDir())

	e2e.Expect(t, e2e.ExitValid, "the case tests the saved build", "adopt", shrunk, "--into", cases)
	if err := os.RemoveAll(shrunk); err != nil {
		t.Fatal(err)
	}
	e2e.Expect(t, e2e.ExitValid, "✓", "regress", cases)
}

func TestAClientsInterpreterIsSavedToo(t *testing.T) {
	need.Full(t)
	file := e2e.TutorialStore(t, `self.answer(200, "")`, `self.answer(204, "")`)
	client, err := filepath.Abs(filepath.Join(e2e.Repository, "docs/examples/clients/client.py"))
	if err != nil {
		t.Fatal(err)
	}
	home := filepath.Dir(file)
	shellIn(t, home, "cp "+client+" .; mkdir tools; cp -L /usr/bin/python3 tools/snake; "+
		"sed -i '/^http:/,$d' kv.yaml; echo 'client: snake client.py' >>kv.yaml")
	t.Setenv("PATH", filepath.Join(home, "tools")+":"+os.Getenv("PATH"))
	run := downloaded(t, e2e.SimulatePlan(t, e2e.ExitInvalid, e2e.PowerCut, append(e2e.Briefly(file), "--rate", "20", "-c", "1")...))
	if err := os.RemoveAll(home); err != nil {
		t.Fatal(err)
	}
	e2e.Expect(t, e2e.ExitInvalid, "1 of 1: byte-identical", "replay", run, "--store", t.TempDir())
}

// The store loses every write when it is killed. Its library is found beside the program.
func TestACompiledStoreReplaysWithoutItsDirectory(t *testing.T) {
	need.Full(t)
	need.Program(t, "cc")
	t.Parallel()
	home := filepath.Dir(e2e.TutorialStore(t))
	source, err := filepath.Abs("testdata/forgetful.c")
	if err != nil {
		t.Fatal(err)
	}
	shellIn(t, home, `cc -shared -fPIC -Dmain=serve -o libserve.so `+source+`
echo 'char large[1 << 20] = {1}; int serve(void); int main(void) { return serve(); }' | cc -xc - -o kv -L. -lserve -Wl,-rpath,'$ORIGIN'
sed -i 's/kv.py/kv/; s/^run:.*/run: []/' kv.yaml`)
	run := downloaded(t, e2e.SimulatePlan(t, e2e.ExitInvalid, "at 1s kill one for 100ms\n", append(e2e.Briefly(filepath.Join(home, "kv.yaml")), "--rate", "30")...))
	if err := os.RemoveAll(home); err != nil {
		t.Fatal(err)
	}
	e2e.Expect(t, e2e.ExitInvalid, "1 of 1: byte-identical", "replay", run, "--store", t.TempDir())
}

func TestAnIssueReplaysFromItsArchiveAlone(t *testing.T) {
	need.Full(t)
	t.Parallel()
	store, here := staleReadUnderFaults(t), t.TempDir()
	run, issue := filepath.Join(store, "latest"), filepath.Join(here, "issue.md")
	if err := errors.Join(os.Mkdir(filepath.Join(run, "stopped-1s"), 0o755), os.WriteFile(filepath.Join(run, "stopped-1s", "core"), nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	if code, _, errOut := e2e.Rift(t, "report", run, "--format", "issue", "--out", issue); code != e2e.ExitValid || !strings.Contains(errOut, "rift-2.tar.gz") {
		t.Fatalf("exit %d, %s", code, errOut)
	}
	text, err := os.ReadFile(issue)
	for _, want := range []string{"> GET /v1/kv/", "< 200 OK", "-raddr", "tar xzf rift-2.tar.gz\nrift replay rift-2 "} {
		if err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%v: the issue lacks %q:\n%s", err, want, text)
		}
	}
	unpacked, err := exec.Command("tar", "-C", here, "-xvzf", filepath.Join(here, "rift-2.tar.gz")).CombinedOutput()
	if err = errors.Join(err, os.RemoveAll(store)); err != nil || strings.Contains(string(unpacked), "core") {
		t.Fatalf("%v\n%s", err, unpacked)
	}
	if code, out, errOut := e2e.Rift(t, "replay", filepath.Join(here, "rift-2"), "--store", store); code != e2e.ExitInvalid || !strings.Contains(out, "byte-identical") {
		t.Errorf("exit %d\n%s\n%s", code, out, errOut)
	}
}
