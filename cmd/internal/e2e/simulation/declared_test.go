package simulation

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/history"
)

func TestARestartNeedsNoPeerPortForTCP(t *testing.T) {
	t.Parallel()
	file := e2e.TutorialStore(t, "port: 8080", "ports: {client: 8080, peer: 5405}")
	dir := e2e.SimulatePlan(t, e2e.ExitValid, "at 500ms restart all for 3s\n", file, "--workload", "durability", "--time", "6s", "--rate", "50")
	if ran := e2e.Read(t, filepath.Join(dir, "ran.txt")); !strings.Contains(ran, "took effect") || strings.Contains(ran, "# failed") {
		t.Error(ran)
	}
}

func TestASystemFileLimitsTheSizeOfValues(t *testing.T) {
	t.Parallel()
	file, store := e2e.TutorialStore(t, "port: 8080", "port: 8080\noptions: {largest-value: 100B}"), t.TempDir()
	e2e.Expect(t, e2e.ExitValid, "", "sim", file, "--workload", "values", "--nemesis", "none", "--time", "2s", "--rate", "100", "--seed", "1", "--store", store)
	ops := e2e.Read(t, filepath.Join(store, "latest", history.HistoryFile))
	if large := regexp.MustCompile(`pad:\d+:\d{4,}`).FindString(ops); large != "" {
		t.Errorf("it has written %s", large)
	}
}
