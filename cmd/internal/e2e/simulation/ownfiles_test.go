package simulation

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"rift/cmd/internal/e2e"
	"rift/harness/need"
	"rift/harness/sim/native"
)

func TestAUsersOwnStoreIsNeitherHiddenNorWrittenInto(t *testing.T) {
	need.Machine(t, native.Able(t.Context()))
	t.Chdir(t.TempDir())
	if err := errors.Join(os.MkdirAll("store/testdata", 0o755), os.WriteFile("store/testdata/x", nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	sim := func(flags ...string) []string {
		return append(append([]string{"sim", "--seed", "1"}, flags...), "--", "cat", "store/testdata/x")
	}
	e2e.Match(t, e2e.ExitValid, sim(), `results are in rift-store/, because store/testdata`)
	e2e.Match(t, e2e.ExitValid, []string{"sim", "--", "test", "!", "-e", "rift-store"})
	e2e.Match(t, e2e.ExitUsage, []string{"report", "store/latest"}, `did you mean rift-store/latest`)
	if entries, err := os.ReadDir("store"); len(entries) != 1 {
		t.Errorf("store has %v (%v)", entries, err)
	}
	e2e.Match(t, e2e.ExitValid, sim("--store", "store"))
	e2e.Match(t, e2e.ExitValid, sim(), `results are in store/ with the earlier ones`)
}

func TestSoaksThatStartInTheSameSecondGetDifferentNames(t *testing.T) {
	need.Machine(t, native.Able(t.Context()))
	t.Chdir(t.TempDir())
	const taken = 60
	start := time.Now().UTC()
	for i := range taken {
		dir := filepath.Join("results", start.Add(time.Duration(i)*time.Second).Format("soak-20060102T150405")+"-true")
		if err := errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(filepath.Join(dir, "soak.json"), []byte("{}"), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	e2e.Match(t, e2e.ExitValid, []string{"soak", "--runs", "1", "--store", "results", "--", "true"})
	if soaks, _ := filepath.Glob("results/soak-*"); len(soaks) != taken+1 {
		t.Errorf("there are %d soaks, want %d", len(soaks), taken+1)
	}
}

func TestHardLinksStayLinks(t *testing.T) {
	need.Full(t)
	const power = "at 0s power all loss=all for 1ms\n"
	store := e2e.InProject(t, map[string]string{"a": "old", "dir/b": "old", "copy": "old", "plan": power})
	if err := errors.Join(os.Remove("dir/b"), os.Link("a", "dir/b")); err != nil {
		t.Fatal(err)
	}
	sim := func(code int, script string, flags ...string) {
		t.Helper()
		e2e.Match(t, code, append(append([]string{"sim", "--seed", "1", "--store", store}, flags...), "--", "sh", "-ec", script))
	}
	sim(e2e.ExitValid, `test $(stat -c %h a) = 2; test a -ef dir/b; test $(stat -c %h a) = 2; echo new >dir/b; grep new a; grep old copy`)
	sim(e2e.ExitValid, `echo new >a; rm a; grep new dir/b; test $(stat -c %h dir/b) = 1`)
	backup := []string{"--plan", "plan", "--check", "grep -x old dir/b"}
	sim(e2e.ExitValid, `echo new >>a`, backup...)
	sim(e2e.ExitValid, `echo new >next; mv next a; sync`, backup...)
	sim(e2e.ExitInvalid, `echo new >a; sync`, backup...)

	// A replay has the links of its run.
	if err := errors.Join(os.Remove("dir/b"), os.WriteFile("dir/b", []byte("old"), 0o600)); err != nil {
		t.Fatal(err)
	}
	e2e.Match(t, e2e.ExitInvalid, []string{"replay", filepath.Join(store, "latest"), "--store", store}, "byte-identical")
}

func TestARunThatALimitHasCutIsUnknown(t *testing.T) {
	sim := []string{"sim", "--seed", "1", "--holds", "none", "--store", e2e.InProject(t, map[string]string{"plan": "at 0s power all for 1ms\n"})}
	e2e.Match(t, e2e.ExitUnknown, append(sim, "--", "sh", "-c", need.Program(t, "fallocate")+" -l 5G f || true"), `limit of 4 GiB`)
	need.Full(t)
	e2e.Match(t, e2e.ExitUnknown, append(sim, "--plan", "plan", "--check", "true", "--", "dd", "if=/dev/zero", "bs=1M", "count=65"), `limit of 64 MiB`)
}
