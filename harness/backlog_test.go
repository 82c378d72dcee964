package harness

import (
	"testing"
	"time"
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
		w.look(step.at, step.syncs, 0)
		if w.total != time.Duration(step.busy)*time.Second {
			t.Errorf("at %s: %+v", step.at, w)
		}
	}
	if w.busy {
		t.Error("it is still busy")
	}
}

func TestTheWaitGrowsByTheTimeSpentApplyingABacklog(t *testing.T) {
	const s = time.Second
	var w backlogWatch
	w.look(10*s, 0, 9*s)
	w.look(20*s, 0, 19*s)
	w.look(30*s, 0, 19*s) // it has caught up
	if !w.allows(9*s) || w.allows(10*s) {
		t.Errorf("after 10 s of catching up: %+v", w)
	}
	if w.look(time.Hour, 0, time.Hour); w.allows(maxBacklogTime) {
		t.Error("the wait has no limit")
	}
}
