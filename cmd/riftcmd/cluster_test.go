package riftcmd

import (
	"bytes"
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"rift/harness"
	"rift/harness/built"
	"rift/harness/history"
	"rift/harness/need"
	"rift/internal/search/trial/runspec"
)

// needCluster marks a test that needs real nodes. Such tests mostly wait, so they run in parallel.
func needCluster(t *testing.T) {
	t.Helper()
	need.Asked(t, !testing.Short(), "-short leaves out what needs real nodes")
	need.Root(t, "a cluster of real nodes")
	engine, err := harness.DockerEngine(t.Context())
	need.Machine(t, err)
	engine.Close()
	t.Parallel()
}

func TestMain(m *testing.M) {
	// A command in a test's process may start this program with any subcommand. Go test passes only
	// flags.
	if len(os.Args) > 1 && !strings.HasPrefix(os.Args[1], "-") {
		Main()
	}
	// Some tests compare two runs of a seed, and a new hour may begin between them.
	os.Setenv(runspec.DateVariable, cmp.Or(os.Getenv(runspec.DateVariable), "2036-06-15"))
	os.Exit(built.Main(m))
}

// checkKept requires a run without violations in which every kind of fault took effect. It
// tolerates too few successful operations, which can happen on a busy machine. The evidence checker
// reports that first only if nothing else is missing.
func checkKept(t *testing.T, code int, out, errOut string) {
	t.Helper()
	if code != exitValid && (code != exitUnknown || !strings.Contains(out, "The run is inconclusive: only ")) {
		t.Fatalf("exit %d\n%s\n%s", code, out, errOut)
	}
}

// checkRunFiles checks that a run wrote the files that every run has.
func checkRunFiles(t *testing.T, dir string) {
	t.Helper()
	for _, name := range []string{
		history.TestFile, history.PlanFile, history.PlanTextFile, history.RanFile, history.HistoryFile, history.EvidenceFile, history.ViewsFile,
		history.PhasesFile, history.ClocksFile, history.MetricsFile, history.ResultsFile, history.ReportFile, history.JUnitFile, "nodes/n1.log", "nodes/n5.log",
	} {
		if info, err := os.Stat(filepath.Join(dir, name)); err != nil || info.Size() == 0 {
			t.Errorf("%s: %v, or it is empty", name, err)
		}
	}
}

// mildPlan writes a plan that always leaves a majority and rarely pauses, so that a slow machine
// tests as much as a fast one.
func mildPlan(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "mild.plan")
	plan := "at 500ms kill one for 1800ms\nat 2500ms pause one for 1800ms\nat 4500ms partition isolate-one for 1800ms\nat 6s clock one skew=bump offset=1m for 1800ms\n"
	if err := os.WriteFile(path, []byte(plan), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// checkGone uses the operating system's tools to check that nothing with the tag is left.
func checkGone(t *testing.T, tag string) {
	t.Helper()
	for _, command := range [][]string{{"docker", "ps", "-a"}, {"docker", "network", "ls"}, {"ip", "link"}, {"ip", "netns"}, {"ls", harness.DataRoot()}} {
		out, _ := exec.Command(command[0], command[1:]...).CombinedOutput()
		if strings.Contains(string(out), tag) {
			t.Errorf("%v shows that something of %s is left:\n%s", command, tag, out)
		}
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// truncate cuts a file off in its last line.
func truncate(t *testing.T, path string) {
	t.Helper()
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(path, info.Size()-5); err != nil {
		t.Fatal(err)
	}
}

// A trigger is a buffer that calls a function when a string appears. It is safe for concurrent use.
type trigger struct {
	mu   sync.Mutex
	seen bytes.Buffer
	on   string
	then func()
}

func (w *trigger) Write(b []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.seen.Write(b)
	if w.then != nil && strings.Contains(w.seen.String(), w.on) {
		w.then()
		w.then = nil
	}
	return len(b), nil
}

func (w *trigger) String() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.seen.String()
}
