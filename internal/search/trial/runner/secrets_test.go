package runner

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rift/harness/history"
	"rift/internal/search/trial/runspec"
)

func TestNoSecretStaysInARunsDirectory(t *testing.T) {
	store := t.TempDir()
	from, dir, path := t.TempDir(), filepath.Join(store, "run"), filepath.Join(t.TempDir(), "kv.yaml")
	files := map[string]string{
		path: "image: kv\nredis: {password: hush-1}\noptions: {token: '', mode: a, extra: ''}\n",
		filepath.Join(filepath.Dir(path), "db.conf"): "password hush-4x7Q\n",
		filepath.Join(from, "nodes", "n1.log"):       "started with hush-1 and hush-2",
		filepath.Join(from, "clients", "n1.log"):     "hush-3\n",
		filepath.Join(from, history.HistoryFile):     `{"error":"wrong password hush-1"}` + "\n",
	}
	for name, text := range files {
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("CLIENT_TOKEN", "hush-3")
	s, err := runspec.New(runspec.Options{
		System: path, Workload: "register", Nodes: 1, Concurrency: "1", Time: 1e9, OpTimeout: 1e9, Set: map[string]string{"token": "hush-2", "mode": "b", "extra": "hush-4x7Q"},
	})
	if err != nil {
		t.Fatal(err)
	}
	shown, err := takeSecrets(&s)
	if err != nil {
		t.Fatal(err)
	}
	run := prepared{Spec: s, options: shown}
	if err := keepMasked(s, nil, from, dir); err != nil {
		t.Fatal(err)
	}
	if err := (Runner{Store: store}).writeDir(dir, &run, s.Plan()); err != nil {
		t.Fatal(err)
	}
	if want := "--set mode=b --set 'token={secret:SET_TOKEN}'"; !strings.Contains(run.Test.Command, want) {
		t.Errorf("the command is %s; want %s in it", run.Test.Command, want)
	}
	t.Setenv("RIFT_SECRET_SET_TOKEN", "hush-2")
	t.Setenv("RIFT_SECRET_SET_EXTRA", "hush-4x7Q")
	_, shrunk, err := runspec.Load(dir, "")
	if err != nil {
		t.Fatal(err)
	}
	later := prepared{Spec: shrunk, options: shrunk.Test.Options}
	if err := (Runner{}).keepInputs(t.TempDir(), &later); err != nil || later.Test.Command != run.Test.Command {
		t.Errorf("a run of the saved system has the command %s (%v); want %s", later.Test.Command, err, run.Test.Command)
	}
	for _, name := range []string{history.TestFile, history.SystemFile, history.HistoryFile, "nodes/n1.log", "clients/n1.log"} {
		if b, err := os.ReadFile(filepath.Join(dir, name)); err != nil || len(b) == 0 || strings.Contains(string(b), "hush") {
			t.Errorf("%s: %v: %s", name, err, b)
		}
	}
}
