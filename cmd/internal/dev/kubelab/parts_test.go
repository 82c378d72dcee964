package kubelab

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/cmd/internal/e2e"
	"rift/harness/built"
	"rift/harness/need"
	"rift/internal/history/faultclass"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/guarantee"
)

var partsExample = filepath.Join(e2e.Repository, "docs/examples/parts")

// TestASoakInPartsSurvivesTheLossOfAPod runs the manual's Job on a store that syncs its log too
// early, so that it loses writes in a power failure and in nothing milder.
func TestASoakInPartsSurvivesTheLossOfAPod(t *testing.T) {
	const runs = 60
	l := newLab(t)
	l.importStore("sync-first")
	job := strings.NewReplacer("--time, 8h", fmt.Sprintf("--runs, '%d'", runs), "{cpu: 1, memory: 2Gi}", "{}").Replace(e2e.Read(t, filepath.Join(partsExample, "job.yaml")))
	l.kubectl("apply", "--filename", l.file("job.yaml", job))
	l.kubectl("wait", "--timeout=5m", "--for=jsonpath={.status.phase}=Bound", "pvc/rift-store")
	store := filepath.Join(l.volume("rift-store"), "store")

	second := filepath.Join(store, "part-2-of-3", "soak-7")
	l.until("the second part has found the bug", func() bool {
		part, err := ledger.Read(second)
		return err == nil && part.Counts.Invalid > 0
	})
	l.kubectl("delete", "pod", "--selector", "batch.kubernetes.io/job-completion-index=2", "--grace-period=1")
	if part, err := ledger.Read(second); err != nil || part.State == ledger.Done {
		t.Fatalf("the part had ended before its pod was deleted: %v", err)
	}
	l.kubectl("wait", "--timeout=40m", "--for=condition=Failed", "job/rift-soak")
	l.kubectl("apply", "--filename", filepath.Join(partsExample, "merge.yaml"))
	l.kubectl("wait", "--timeout=5m", "--for=condition=Failed", "job/rift-merge")
	t.Log(l.kubectl("logs", "job/rift-merge"))

	merged, err := ledger.Read(filepath.Join(store, "soak-7"))
	if err != nil || !merged.Merged.Complete() || merged.Counts.Ended() < runs {
		t.Fatalf("the merge is incomplete: %v", err)
	}
	for i, run := range merged.Runs[:runs] {
		if run.Number != i+1 || ledger.Unfinished(run) {
			t.Errorf("in place of run %d, run %d is %s", i+1, run.Number, run.Outcome)
		}
	}
	checkDivided(t, store, merged)
	if c := guarantee.Find(merged.Guarantees, guarantee.Durability, faultclass.Power); c.Result != guarantee.Violated {
		t.Errorf("with power failures, the cell for writes is %s: %s", c.Result, c.Reason)
	}
	for _, g := range merged.Failures {
		if g.Faults == faultclass.None || g.Faults == faultclass.Crashes || g.Faults == faultclass.Clocks {
			t.Errorf("%s is blamed on %s", g.Name(), g.Faults.Noun())
		}
	}
	e2e.Expect(t, e2e.ExitInvalid, "byte-identical", "replay", filepath.Join(store, "soak-7", merged.Failures[0].Dir), "--store", t.TempDir())
}

// checkDivided checks that no two parts have enumerated the same crash states, and that the merge
// has the findings and the evidence of each part once.
func checkDivided(t *testing.T, store string, merged *ledger.Soak) {
	dirs, _ := filepath.Glob(filepath.Join(store, "part-*", merged.Name)) // the pattern is valid
	var setups []string
	operations := 0
	withCrashes := func(s *ledger.Soak) int {
		return guarantee.Find(s.Guarantees, guarantee.NoCrashes, faultclass.Crashes).Operations
	}
	for _, dir := range dirs {
		part, err := ledger.Read(dir)
		if err != nil {
			t.Fatal(err)
		}
		operations += withCrashes(part)
		for _, s := range part.Enumeration.Setups {
			if slices.Contains(setups, s.Name) {
				t.Errorf("two parts have the crash states of %s", s.Name)
			}
			setups = append(setups, s.Name)
		}
		for _, g := range part.Failures {
			others := slices.DeleteFunc(slices.Clone(merged.Failures), func(m ledger.Group) bool { return m.ID != g.ID })
			if g.ID != "" && len(others) != 1 {
				t.Errorf("the merge lists %s %d times", g.Name(), len(others))
			}
		}
	}
	if got := withCrashes(merged); got != operations || got == 0 {
		t.Errorf("the merge has %d operations with crashes, and the parts have %d", got, operations)
	}
	if len(dirs) != 3 || len(setups) != len(merged.Enumeration.Setups) {
		t.Errorf("%d parts have %d setups, and the merge has %d", len(dirs), len(setups), len(merged.Enumeration.Setups))
	}
}

// importStore gives the cluster the image of the manual's Job, for a store with a mistake.
func (l lab) importStore(mistake string) {
	need.Program(l, "docker")
	dir := filepath.Dir(e2e.CrashStore(l, "log", mistake))
	script := `cc -static -O1 -o kv "$SOURCE" && cp "$RIFT" rift
		trap 'docker rmi rift-soak:dev' EXIT
		docker build --build-arg BASE=scratch --tag rift-soak:dev --file "$DOCKERFILE" . && docker save --output image.tar rift-soak:dev`
	cmd := exec.CommandContext(l.Context(), "sh", "-ec", script)
	cmd.Dir, cmd.Env = dir, append(os.Environ(),
		"SOURCE="+e2e.Testdata("crashes/store.c"), "RIFT="+built.Program(l, "rift"), "DOCKERFILE="+filepath.Join(partsExample, "Dockerfile"))
	if out, err := cmd.CombinedOutput(); err != nil {
		l.Fatalf("%v\n%s", err, out)
	}
	l.cluster("import", filepath.Join(dir, "image.tar"))
}

// volume returns the directory of a claim's volume, and lets pods write to it. The cluster's
// volumes ignore fsGroup.
func (l lab) volume(claim string) string {
	name := l.kubectl("get", "pvc", claim, "--output", "jsonpath={.spec.volumeName}")
	dir := filepath.Join(os.Getenv("RIFT_KUBE_DIR"), l.kubectl("get", "pv", name, "--output", "jsonpath={.spec.hostPath.path}"))
	if err := os.Chmod(dir, 0o777); err != nil {
		l.Fatal(err)
	}
	return dir
}

// until waits for an event.
func (l lab) until(event string, happened func() bool) {
	l.Helper()
	for began := time.Now(); !happened(); time.Sleep(time.Second) {
		if time.Since(began) > 10*time.Minute {
			l.Fatalf("timed out waiting until %s:\n%s", event, l.kubectl("logs", "--selector", "job-name", "--prefix", "--ignore-errors"))
		}
	}
}
