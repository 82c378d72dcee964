package failures

import (
	"strings"
	"testing"

	"rift/harness/need"
	"rift/reports/store"
)

// A summary that is older than its run's results is rebuilt without the history.
func TestAListedFailureHasTheStoryOfItsRun(t *testing.T) {
	need.Full(t)
	t.Parallel()
	runs, err := store.Open(staleReadUnderFaults(t)).Runs()
	if err != nil {
		t.Fatal(err)
	}
	if story := runs[0].Failures[0].Story; !strings.Contains(strings.Join(story[:len(story)-1], " "), "acknowledged") {
		t.Errorf("the story lacks the acknowledged write: %q", story)
	}
}
