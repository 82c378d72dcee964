package replay

import (
	"testing"
	"time"

	"rift/checker"
	"rift/harness/history"
)

func TestAReplayStopsBeforeTheFirstBrokenInvariant(t *testing.T) {
	agree := []history.Guarantee{history.ReplicasAgree}
	run := &history.Run{Phases: []history.Phase{{Name: history.FinalPhase, End: time.Minute}}}
	report := checker.Report{Results: []checker.Result{{Verdict: checker.Invalid, Anomalies: []checker.Anomaly{
		{Node: "n1", Time: 9 * time.Second, Breaks: agree},
		{Node: "n2", Time: 5 * time.Second, Breaks: agree},
	}}}}
	if stop := stopAtViolation(run, report); stop.Node != "n2" || stop.At != 4999*time.Millisecond {
		t.Errorf("it stops at %s on %s", stop.At, stop.Node)
	}
}
