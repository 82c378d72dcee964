package riftcmd

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness"
	"rift/harness/history"
)

func TestMain(m *testing.M) {
	// A command in a test's process may start this program with any subcommand. Go test passes only
	// flags.
	if len(os.Args) > 1 && !strings.HasPrefix(os.Args[1], "-") {
		Main()
	}
	os.Exit(e2e.Main(m))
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
