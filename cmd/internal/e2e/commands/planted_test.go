package commands

import (
	"compress/gzip"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/history"
	"rift/harness/need"
	"rift/internal/base/secret/secrettest"
	"rift/reports"
)

var plantings = flag.Uint64("plantings", 1, "how many stores and commands get generated secrets")

// A planting has secrets from all the sources of a run. Each is recognized in one place, and is
// repeated without a hint in others.
type planting struct {
	*secrettest.Generator
	env    []string // for rift
	script string   // commands that do nothing
	conf   string   // a file that the program reads
}

func plant(seed uint64) planting {
	p := planting{Generator: secrettest.New(rand.New(rand.NewPCG(seed, 0)))}
	for i := range 3 {
		p.env = append(p.env, fmt.Sprintf("SERVICE%d_PASSWORD=%s", i, p.Value()))
		p.conf += p.Setting() + "\n"
	}
	for range 12 {
		p.script += ": " + p.Command() + "\n"
	}
	return p
}

// all returns the values so far, as words of a script.
func (p planting) all() string { return strings.Join(p.Values, " ") }

// check requires that no secret is in a results directory, or in any report of a run.
func (p planting) check(t *testing.T, store, run string) {
	t.Helper()
	for _, format := range reports.Formats {
		// Without the environment, as on another machine.
		if code, _, errOut := e2e.Rift(t, "report", run, "--format", format.Name, "--out", filepath.Join(store, "as-"+format.Name)); code != e2e.ExitValid {
			t.Errorf("--format %s: exit code %d: %s", format.Name, code, errOut)
		}
	}
	err := filepath.WalkDir(store, func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		if found := p.In(unzipped(t, path)); found != "" {
			t.Errorf("%s has a secret: %s", strings.TrimPrefix(path, store), found)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func unzipped(t *testing.T, path string) string {
	t.Helper()
	content := e2e.Read(t, path)
	zipped, err := gzip.NewReader(strings.NewReader(content))
	if err != nil {
		return content
	}
	plain, err := io.ReadAll(zipped)
	if err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return string(plain)
}

func expectInvalid(t *testing.T, env []string, args ...string) (printed string) {
	t.Helper()
	code, out, errOut := e2e.RiftWith(t, env, args...)
	if code != e2e.ExitInvalid {
		t.Fatalf("rift %s: exit code %d:\n%s%s", args[0], code, out, errOut)
	}
	return out + errOut
}

func writeFiles(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o755); err != nil {
			t.Fatal(err)
		}
	}
}

// leakyStore is added to the tutorial's store. It logs its arguments and settings, puts them into
// its responses, and loses a write.
const leakyStore = `
import os
everything = " ".join(sys.argv[3:] + open(__file__[:-2] + "conf").read().split() + os.environ["MOTD"].split())
print("version", everything, flush=True)
def answer(self, status, body, plain=Handler.answer):
    if len(body) % 2:
        values.clear()
        status, body = 500, everything
    plain(self, status, body)
Handler.answer = answer
ThreadingHTTPServer(("`

func TestPlantedSecretsOfAStoreAreInNoResult(t *testing.T) {
	need.Full(t)
	t.Parallel()
	for seed := range *plantings {
		p, store := plant(seed), t.TempDir()
		file := e2e.TutorialStore(t, "\nThreadingHTTPServer((\"", leakyStore)
		shared := p.Values[0] + " " + p.Values[len(p.Values)-1]
		inEnv, inHeader, inOption := p.Value(), p.Value(), p.Value()
		system, err := json.Marshal(map[string]any{
			"program": "./kv.py", "port": 8080, "nodes": 1, "doc": p.all(), "version-line": "version (.*)",
			"run":     p.script + `exec "$PROGRAM" 8080 "$DATA" --listen=any ` + p.all(),
			"env":     map[string]string{"ADMIN_TOKEN": inEnv, "MOTD": p.all()},
			"files":   map[string]string{"/etc/motd": "hello\n" + p.all()},
			"options": map[string]string{"api-key": "", "greeting": ""},
			"setup":   "echo " + p.all(),
			"checks":  map[string]any{"quiet": map[string]any{"run": "echo violation: " + p.all(), "when": "end"}},
			"http": map[string]any{
				"read":  map[string]any{"get": "/$KEY", "headers": map[string]string{"X-Api-Key": inHeader, "X-Note": p.all()}},
				"write": map[string]string{"put": "/$KEY", "body": "$VALUE"},
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		writeFiles(t, filepath.Dir(file), map[string]string{"kv.yaml": string(system), "kv.conf": p.conf})
		printed := expectInvalid(t, p.env, "sim", file, "--time", "1s", "--rate", "100", "--seed", "1", "--store", store,
			"--set", "api-key="+inOption, "--set", "greeting="+shared)
		writeFiles(t, store, map[string]string{"printed": printed})
		p.check(t, store, filepath.Join(store, "latest"))
		supplied := append(p.env, "RIFT_SECRET_SET_API_KEY="+inOption, "RIFT_SECRET_SET_GREETING="+shared)
		if out := expectInvalid(t, supplied, "replay", filepath.Join(store, "latest"), "--store", t.TempDir()); !strings.Contains(out, "reproduced") {
			t.Errorf("the replay printed:\n%s", out)
		}
	}
}

func TestPlantedSecretsOfACommandAreInNoResult(t *testing.T) {
	need.Full(t)
	store := e2e.InProject(t, map[string]string{})
	for seed := range *plantings {
		p, dir, store := plant(seed), t.TempDir(), filepath.Join(store, fmt.Sprint(seed))
		writeFiles(t, dir, map[string]string{"tool.conf": p.conf, "tool.sh": p.script + "echo " + p.all()})
		script := fmt.Sprintf(": %s\ncat %s/tool.conf; sh %[2]s/tool.sh; env; echo %s; echo >f && echo done", p.Command(), dir, p.all())
		printed := expectInvalid(t, p.env, "soak", "--runs", "3", "--jobs", "1", "--seed", "1", "--store", store,
			"--check", ": "+p.Command()+"; echo "+p.all()+"; test -s f || ! grep ^done", "--", "sh", "-c", script)
		writeFiles(t, store, map[string]string{"printed": printed})
		runs, _ := filepath.Glob(filepath.Join(store, "soak-*", "*", history.ReportFile))
		if len(runs) == 0 {
			t.Fatalf("the soak has kept no run:\n%s", printed)
		}
		p.check(t, store, filepath.Dir(runs[len(runs)-1]))
	}
}
