package main

import (
	"testing"

	"rift/harness/history"
)

func TestOnlyDifferentFaultsThatTookEffectCount(t *testing.T) {
	run := new(history.Run)
	add := func(loss string, proven bool, event *history.Event) {
		id := len(run.Evidence) + 1
		run.Plan.Faults = append(run.Plan.Faults, history.PlannedFault{ID: id, Kind: "power", At: history.Duration(id), Args: map[string]string{"loss": loss}})
		run.Evidence = append(run.Evidence, history.Evidence{Fault: id, Step: history.StepInject, Proven: proven, Event: event})
	}
	atSync := history.CrashPoint{Call: "sync"}
	add("all", true, nil)
	add("all", true, &history.Event{Point: atSync, Nearest: true}) // it has not waited for the point
	add("all", true, &history.Event{Point: atSync})
	add("data", true, &history.Event{Point: atSync})
	add("names", false, nil)
	if got := distinctFaults([]*history.Run{run, run}); got != 3 {
		t.Errorf("got %d faults, want 3", got)
	}
}
