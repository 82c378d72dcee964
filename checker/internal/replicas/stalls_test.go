package replicas

import (
	"testing"
	"time"

	"rift/checker/verdict"
	"rift/harness/history"
)

func TestAStallCountsAlthoughLaterRequestsEndIt(t *testing.T) {
	for name, c := range map[string]struct {
		behind history.View
		want   verdict.Verdict
	}{
		"it stalled":                {history.View{Revision: 7, Stalled: history.CatchUpTime}, verdict.Invalid},
		"it only lagged under load": {history.View{Revision: 7}, verdict.Valid},
		"it was not behind":         {history.View{Revision: 9, Stalled: history.CatchUpTime}, verdict.Valid},
		"clients do not use it":     {history.View{Revision: 7, Stalled: history.CatchUpTime, Internal: true}, verdict.Valid},
		"it reported no revision":   {history.View{Stalled: history.CatchUpTime}, verdict.Valid},
	} {
		c.behind.Node, c.behind.State, c.behind.Time = "n2", "follower", time.Minute
		r := Convergence{Phases: []history.Phase{{Name: history.FinalPhase, Start: time.Hour, End: time.Hour}}, Views: []history.View{
			{Node: "n1", State: "leader", Time: time.Minute, Revision: 9, Stalled: c.behind.Stalled},
			c.behind,
			{Node: "n1", State: "leader", Time: time.Hour, Revision: 20},
			{Node: "n2", State: "follower", Time: time.Hour, Revision: 20},
		}}.Check(t.Context(), nil)
		if r.Verdict != c.want || c.want == verdict.Invalid && (r.Anomalies[0].Kind != leftBehind || r.Anomalies[0].Node != "n2") {
			t.Errorf("%s: %+v", name, r)
		}
	}
}
