package runs

import (
	"strings"
	"testing"
	"time"

	"rift/checker/verdict"
	"rift/harness/history"
)

func TestEvidenceOfTriggers(t *testing.T) {
	const ms = time.Millisecond
	rename := &history.Trigger{On: history.OnAfter, Call: "rename"}
	sync := &history.Trigger{On: history.OnBefore, Call: "sync"}
	start := &history.Trigger{On: history.OnBefore, Call: "sync", Stage: history.StageStart}
	point := &history.Trigger{On: history.OnPoint}
	type fault struct {
		kind    string
		trigger *history.Trigger
		fired   bool
	}
	for _, c := range []struct {
		name   string
		swarm  bool
		faults []fault
		want   verdict.Verdict
		says   string
	}{
		{"fired", false, []fault{{"kill", rename, true}}, verdict.Valid, "took effect"},
		{"never fired", false, []fault{{"kill", rename, false}}, verdict.Unknown, "inconclusive: the trigger of fault 1 never fired (kill after renaming a file); only"},
		{"only another fired", false, []fault{{"kill", sync, true}, {"kill", rename, false}}, verdict.Unknown, "fault 2 never fired"},
		{"a repetition did not fire", false, []fault{{"kill", rename, true}, {"kill", rename, false}}, verdict.Valid, "1 of 2 faults"},
		{"in a swarm", true, []fault{{"kill", sync, true}, {"power", rename, false}, {"pause", rename, false}}, verdict.Valid, "1 of 3 fault kinds"},
		{"admin operations in a swarm", true, []fault{{"kill", sync, true}, {"backup", nil, false}}, verdict.Valid, "1 of 2 fault kinds"},
		{"they do not replace faults", true, []fault{{"kill", nil, false}, {"backup", nil, true}}, verdict.Unknown, "no kill fault took effect"},
		{"an admin operation in a plan", false, []fault{{"kill", sync, true}, {"backup", nil, false}}, verdict.Unknown, "no backup fault took effect"},
		{"at crash points", false, []fault{{"kill", point, true}, {"power", point, false}}, verdict.Valid, "1 of 2 fault kinds"},
		{"none at crash points", false, []fault{{"kill", point, false}, {"power", point, false}}, verdict.Unknown, "fault 1 never fired"},
		{"none in a swarm", true, []fault{{"kill", rename, false}}, verdict.Unknown, "no kill fault took effect"},
		{"no load precedes the first start", false, []fault{{"kill", start, true}}, verdict.Valid, "took effect"},
	} {
		e := Evidence{Swarm: c.swarm}
		for i, f := range c.faults {
			e.Plan.Faults = append(e.Plan.Faults, history.PlannedFault{ID: i + 1, Kind: f.kind, Trigger: f.trigger})
			in := history.Evidence{Fault: i + 1, Kind: f.kind, Step: history.StepInject, Time: 100 * ms, Proven: f.fired, Skipped: !f.fired, Unfired: !f.fired && f.trigger != nil}
			if f.kind == "backup" {
				in.Effects = []history.Effect{history.EffectAdmin}
			}
			if f.trigger.AtStart() {
				in.Time = ms
			}
			if e.Evidence = append(e.Evidence, in); f.fired {
				e.Evidence = append(e.Evidence, history.Evidence{Fault: i + 1, Kind: f.kind, Step: history.StepHeal, Time: 200 * ms, Proven: true})
			}
		}
		if r := e.Check(t.Context(), steady(500)); r.Verdict != c.want || !strings.Contains(r.Summary, c.says) {
			t.Errorf("%s: got %s, %q; want %s, %q", c.name, r.Verdict, r.Summary, c.want, c.says)
		}
	}
}

func TestACrashPointRunNeedNotReachEveryKind(t *testing.T) {
	point := &history.Trigger{On: history.OnPoint}
	e := Evidence{Swarm: true, Plan: history.Plan{Faults: []history.PlannedFault{{ID: 1, Kind: "kill", Trigger: point}, {ID: 2, Kind: "power", Trigger: point}}}}
	if r := e.Check(t.Context(), steady(500)); r.Verdict != verdict.Unknown {
		t.Errorf("without any fault: got %s: %s", r.Verdict, r.Summary)
	}
	e.Evidence = []history.Evidence{
		{Fault: 1, Kind: "kill", Step: history.StepInject, Time: 100 * time.Millisecond, Proven: true},
		{Fault: 1, Kind: "kill", Step: history.StepHeal, Time: 200 * time.Millisecond, Proven: true},
	}
	if r := e.Check(t.Context(), steady(500)); r.Verdict != verdict.Valid {
		t.Errorf("got %s: %s", r.Verdict, r.Summary)
	}
}
