package guarantee

import (
	"testing"
	"time"

	"rift/harness/history"
	"rift/internal/objectstore/control"
)

func TestAFailedRequestCountsOnlyIfNoKillCutsItShort(t *testing.T) {
	const heal = 10 * time.Second
	for kill, want := range map[time.Duration]int{0: 1, heal / 2: 0, heal + time.Millisecond: 2, 2 * heal: 1} {
		proven := []history.Evidence{
			{Fault: 1, Time: time.Second, Nodes: []string{"n2"}},
			{Fault: 2, Time: kill, Nodes: []string{"n2"}, Effects: []history.Effect{history.EffectKill}},
		}
		run := &history.Run{Evidence: []history.Evidence{{Fault: 1, Step: history.StepHeal, Time: heal}}}
		run.Storage.Requests = map[string]map[string][]int{
			"PUT": {control.Required[0].String(): {1}, control.Required[1].String(): nil, control.BeforeCrashes[0].String(): {1}},
		}
		var got Tally
		if got.addRequests(run, proven); len(got.Due) != 3 || len(got.Done) != want {
			t.Errorf("with a kill at %s, %v of %v are done", kill, got.Done, got.Due)
		}
	}
}
