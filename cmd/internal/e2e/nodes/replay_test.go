package nodes

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/history"
	"rift/harness/need"
)

const memoryDisk = 1 << 30

// inMemory runs rift with the nodes' data in memory. The runs here last a second, and a busy disk
// may complete no write in that time.
func inMemory(t *testing.T, args ...string) (code int, out, errOut string) {
	t.Helper()
	return e2e.RiftWith(t, []string{"RIFT_DATA=" + need.Disk(t, memoryDisk)}, args...)
}

// realRun runs a short test on real nodes. Its bug appears whenever a write falls between two
// watches of a client, and its fault affects nothing else.
func realRun(t *testing.T) (dir string) {
	t.Helper()
	plan, store := filepath.Join(t.TempDir(), "pause.plan"), need.Disk(t, memoryDisk)
	if err := os.WriteFile(plan, []byte("at 100ms pause one for 200ms\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	code, out, errOut := inMemory(t, "run", "--cluster", "local", "--bug", "watch-gap", "--plan", plan, "--time", "1s", "--nodes", "3", "--concurrency", "2", "--rate", "200",
		// even one client writes, watches and writes under this seed
		"--seed", "23", "--store", store)
	if code != e2e.ExitInvalid {
		t.Fatalf("exit %d, %s\n%s", code, errOut, out)
	}
	return filepath.Join(store, "latest")
}

// TestARealRunIsMadeAgain takes one run on real nodes, replays it with its recorded faults, repeats
// it in the simulation, and shrinks it on real nodes.
func TestARealRunIsMadeAgain(t *testing.T) {
	need.Full(t)
	e2e.NeedCluster(t)
	dir := realRun(t)
	for name, try := range map[string]func(t *testing.T, dir, store string){"as it ran": replayAsRan, "in the simulation": simFrom, "smaller": shrinkReal} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			own := t.TempDir() // a replay is recorded in the run directory
			if err := os.CopyFS(own, os.DirFS(dir)); err != nil {
				t.Fatal(err)
			}
			try(t, own, need.Disk(t, memoryDisk))
		})
	}
}

func replayAsRan(t *testing.T, dir, store string) {
	code, out, errOut := inMemory(t, "replay", "--as", "ran", "--store", store, dir)
	if code != e2e.ExitInvalid || !strings.Contains(out, "1 of 1 replays (local, as ran) reproduced the violation") {
		t.Errorf("exit %d, %s\n%s", code, errOut, out)
	}
	hit := regexp.MustCompile(`pause n[123] for`).FindString(e2e.Read(t, filepath.Join(dir, history.RanFile)))
	made, _ := filepath.Glob(filepath.Join(store, "replay", "*", history.PlanTextFile))
	if _, err := os.Lstat(filepath.Join(store, "latest")); len(made) != 1 || err == nil {
		t.Fatalf("want one replay and no link to it, but found %q", made)
	}
	if plan := e2e.Read(t, made[0]); hit == "" || !strings.Contains(plan, hit) {
		t.Errorf("%q had run, and was planned for the replay as\n%s", hit, plan)
	}
}

func simFrom(t *testing.T, dir, store string) {
	code, out, errOut := e2e.Rift(t, "sim", "--from", dir, "--store", store)
	if code != e2e.ExitInvalid || !strings.Contains(out, "the simulation reproduced the violation in "+dir) {
		t.Fatalf("exit %d, %s\n%s", code, errOut, out)
	}
	made, err := history.Load(filepath.Join(store, "latest"))
	if err != nil || made.Test.Cluster != history.Simulated || len(made.Evidence) == 0 || !made.Evidence[0].Proven {
		t.Errorf("%v: made on %s, with the evidence %+v", err, made.Test.Cluster, made.Evidence)
	}
}

func shrinkReal(t *testing.T, dir, store string) {
	// it ends by itself
	code, out, errOut := inMemory(t, "shrink", "--trials", "1", "--budget", "1h", "--store", store, dir)
	small, _ := filepath.Glob(filepath.Join(store, "shrunk", "*"))
	if code != e2e.ExitInvalid || len(small) != 1 || !strings.Contains(out, "1 of 1 replays (local, as plan) reproduced the violation") {
		t.Fatalf("exit %d, folders %q, %s\n%s", code, small, errOut, out)
	}
	made, err := history.Load(small[0])
	if err != nil || made.Test.Cluster != "local" || len(made.Plan.Faults) != 0 || made.Test.Nodes != 1 || made.Test.Concurrency != 1 {
		t.Errorf("%v: the smallest run is %+v, with the faults %+v; want one node, one client and no fault", err, made.Test, made.Plan.Faults)
	}
}
