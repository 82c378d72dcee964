package harness

import (
	"testing"
	"time"

	"rift/harness/history"
)

func TestOnlySteadySyncsCountAsABacklog(t *testing.T) {
	var w backlogWatch
	for _, step := range []struct {
		at          time.Duration
		syncs, busy int // so far; busy is in seconds
	}{
		{10 * time.Second, 9000, 0}, // those of the main phase
		{20 * time.Second, 10_000, 10},
		{20*time.Second + time.Millisecond, 10_000, 10}, // too soon to tell
		{30 * time.Second, 11_000, 20},
		{40 * time.Second, 11_020, 20}, // elections, for example
	} {
		w.look(step.at, history.CrashPoints{
			{CrashPoint: history.CrashPoint{When: history.OnBefore, Call: "sync"}, Count: step.syncs},
			{CrashPoint: history.CrashPoint{When: history.OnBefore, Call: "write"}, Count: int(step.at)},
		})
		if w.total != time.Duration(step.busy)*time.Second {
			t.Errorf("at %s: %+v", step.at, w)
		}
	}
	if w.busy {
		t.Error("it is still busy")
	}
}
