package failures

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/need"
	"rift/reports/store"
)

// A summary that is older than its run's results is rebuilt without the history.
func TestAListedFailureHasTheStoryOfItsRun(t *testing.T) {
	need.Full(t)
	t.Parallel()
	// A story needs a fault at the time of the violation, so this one lasts for the whole run.
	dir, plan := t.TempDir(), filepath.Join(t.TempDir(), "delay.plan")
	if err := os.WriteFile(plan, []byte("at 0s delay all delay=20ms for 4s\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	e2e.Expect(t, e2e.ExitInvalid, "acknowledged", "sim", "--bug", "stale-read", "--seed", "2", "--time", "4s", "--plan", plan, "--store", dir)
	runs, err := store.Open(dir).Runs()
	if err != nil {
		t.Fatal(err)
	}
	if story := runs[0].Failures[0].Story; !strings.Contains(strings.Join(story[:len(story)-1], " "), "acknowledged") {
		t.Errorf("the story lacks the acknowledged write: %q", story)
	}
}
