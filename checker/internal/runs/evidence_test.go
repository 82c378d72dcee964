package runs

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/checker/verdict"
	"rift/harness/history"
)

// steady is n writes that succeed, one a millisecond.
func steady(n int) history.History {
	var h history.History
	for i := range n {
		at := time.Duration(i) * time.Millisecond
		h = append(h, history.Op{Time: at, Type: history.Invoke, F: "write"}, history.Op{Time: at, Type: history.OK, F: "write"})
	}
	return h
}

func TestEvidence(t *testing.T) {
	kill := history.PlannedFault{ID: 1, Kind: "kill"}
	pause := history.PlannedFault{ID: 2, Kind: "pause"}
	ms := time.Millisecond
	bit := history.Evidence{Fault: 1, Kind: "kill", Step: history.StepInject, Time: 100 * ms, Took: 10 * ms, Proven: true}
	healed := history.Evidence{Fault: 1, Kind: "kill", Step: history.StepHeal, Time: 200 * ms, Proven: true}
	early, soon := bit, healed
	early.Time, soon.Time = 0, 115*ms
	missed := history.Evidence{Fault: 2, Kind: "pause", Step: history.StepInject, Time: 100 * ms, Skipped: true, Summary: "no node was up."}
	for _, c := range []struct {
		name       string
		faults     []history.PlannedFault
		evidence   []history.Evidence
		operations int
		verdict    verdict.Verdict
		summary    string
	}{
		{"no faults", nil, nil, 500, verdict.Valid, "no faults were planned"},
		{"too few", nil, nil, 99, verdict.Unknown, "only 99 operations succeeded (at least 100 required)"},
		{"enough", nil, nil, 100, verdict.Valid, "100 operations"},
		{"it bit", []history.PlannedFault{kill}, []history.Evidence{bit, healed}, 500, verdict.Valid, "91 operations succeeded while faults were active"},
		{"a power failure that took nothing", []history.PlannedFault{{ID: 1, Kind: "power"}}, []history.Evidence{
			{Fault: 1, Kind: "power", Step: history.StepInject, Time: 100 * ms, Proven: true, Measures: map[string]float64{"lost_names": 0}}, healed,
		}, 500, verdict.Valid, "No power failure happened to lose any data."},
		{"nothing after it", []history.PlannedFault{kill}, []history.Evidence{bit, healed}, 120, verdict.Unknown, "no operation succeeded after any kill fault"},
		{"nothing to be lost", []history.PlannedFault{kill}, []history.Evidence{early, healed}, 500, verdict.Unknown, "only 11 operations succeeded before the last kill"},
		{"little meanwhile, and enough around it", []history.PlannedFault{kill}, []history.Evidence{bit, soon}, 500, verdict.Valid, "500 operations succeeded in the whole run"},
		{"a change disturbs while it is made", []history.PlannedFault{{ID: 1, Kind: "membership"}}, []history.Evidence{
			{Fault: 1, Kind: "membership", Step: history.StepInject, Time: 100 * ms, Took: 100 * ms, Proven: true}, healed,
		}, 500, verdict.Valid, "101 operations succeeded while faults were active"},
		{"never injected", []history.PlannedFault{kill, pause}, []history.Evidence{bit, healed}, 500, verdict.Unknown, "no pause fault was injected (1 planned)"},
		{"skipped", []history.PlannedFault{kill, pause}, []history.Evidence{bit, healed, missed}, 500, verdict.Unknown, "no pause fault took effect (1 planned; no node was up)"},
		{"not proven", []history.PlannedFault{kill}, []history.Evidence{{Fault: 1, Step: history.StepInject, Error: "no such process"}}, 500, verdict.Unknown, "(1 planned; no such process)"},
		{"put in again after a restart", []history.PlannedFault{kill}, []history.Evidence{
			{Fault: 1, Step: history.StepInject, Summary: "its process ended"}, {Fault: 1, Step: history.StepReapply, Time: 150 * ms, Proven: true}, healed,
		}, 500, verdict.Valid, "(1 of 1 fault), and 51 operations succeeded while faults were active"},
		{"put in again in vain", []history.PlannedFault{kill}, []history.Evidence{
			{Fault: 1, Step: history.StepInject, Summary: "its process ended"}, {Fault: 1, Step: history.StepReapply, Time: 150 * ms}, healed,
		}, 500, verdict.Unknown, "(1 planned; its process ended)"},
		{"not healed", []history.PlannedFault{kill}, []history.Evidence{bit}, 500, verdict.Unknown, "fault 1 (kill) was still active at the end"},
		{"heal failed", []history.PlannedFault{kill}, []history.Evidence{bit, {Fault: 1, Step: history.StepHeal, Error: "it does not start"}}, 500, verdict.Unknown, "it does not start"},
		{"one of two is enough", []history.PlannedFault{kill, {ID: 3, Kind: "kill"}}, []history.Evidence{bit, healed}, 500, verdict.Valid, "1 of 2 faults"},
	} {
		e := Evidence{Plan: history.Plan{Faults: c.faults}, Evidence: c.evidence, Phases: []history.Phase{{Name: "main", End: 500 * ms}, {Name: history.FinalPhase, End: 500 * ms}}}
		r := e.Check(context.Background(), steady(c.operations))
		if r.Verdict != c.verdict || !strings.Contains(r.Summary, c.summary) {
			t.Errorf("%s: %s: %s", c.name, r.Verdict, r.Summary)
		}
	}
}

// TestASwarmMayMissAKind: nobody asked for a certain one.
func TestASwarmMayMissAKind(t *testing.T) {
	ms := time.Millisecond
	var faults []history.PlannedFault
	var evidence []history.Evidence
	for id, kind := range []string{"pause", "kill", "clock"} {
		faults = append(faults, history.PlannedFault{ID: id, Kind: kind})
		evidence = append(evidence,
			history.Evidence{Fault: id, Step: history.StepInject, Time: 100 * ms, Proven: id > 0, Skipped: id == 0, Summary: "no node was up"},
			history.Evidence{Fault: id, Step: history.StepHeal, Time: 300 * ms, Proven: true})
	}
	failed := slices.Clone(evidence)
	failed[0].Skipped = false
	unused := slices.Clone(failed)
	unused[0].Measures = map[string]float64{"data_writes": 0}
	unmet := slices.Clone(failed)
	unmet[0].Unmet, unmet[1].Unmet = true, true
	met := slices.Clone(unmet)
	met[1].Unmet = false
	for name, c := range map[string]struct {
		swarm    bool
		kinds    int
		evidence []history.Evidence
		verdict  verdict.Verdict
		summary  string
	}{
		"most bit":              {true, 3, evidence, verdict.Valid, "2 of 3 fault kinds took effect"},
		"half took effect":      {true, 2, evidence, verdict.Valid, "1 of 2 fault kinds took effect"},
		"none took effect":      {true, 1, evidence, verdict.Unknown, "no pause fault took effect"},
		"the disk is not used":  {true, 3, unused, verdict.Unknown, "no pause fault took effect"},
		"one's turn never came": {true, 3, evidence[2:], verdict.Valid, "2 of 3 fault kinds took effect"},
		"nothing met one":       {true, 3, unmet, verdict.Valid, "2 of 3 fault kinds took effect"},
		"one was met later":     {true, 3, met, verdict.Valid, "Every fault kind took effect"},
		"asked for, and unmet":  {false, 3, unmet, verdict.Unknown, "no pause fault took effect"},
		"one had no effect":     {true, 3, failed, verdict.Valid, "2 of 3 fault kinds took effect"},
		"kinds were asked for":  {false, 3, evidence, verdict.Unknown, "no pause fault took effect"},
	} {
		e := Evidence{
			Plan: history.Plan{Faults: faults[:c.kinds]}, Evidence: c.evidence, Swarm: c.swarm,
			Phases: []history.Phase{{Name: "main", End: 500 * ms}, {Name: history.FinalPhase, End: 500 * ms}},
		}
		if r := e.Check(context.Background(), steady(500)); r.Verdict != c.verdict || !strings.Contains(r.Summary, c.summary) {
			t.Errorf("%s: %s: %s", name, r.Verdict, r.Summary)
		}
	}
}

// TestWhatFollowsAShortFaultCounts: little can succeed while it is on.
func TestWhatFollowsAShortFaultCounts(t *testing.T) {
	ms := time.Millisecond
	for _, c := range []struct {
		name    string
		healed  time.Duration
		n       int
		verdict verdict.Verdict
		summary string
	}{
		{"short", 511 * ms, 540, verdict.Valid, "30 operations succeeded after the first fault"},
		{"short, and too little after it", 511 * ms, 515, verdict.Unknown, "only 5 operations succeeded after the first fault"},
		{"long", 6000 * ms, 515, verdict.Unknown, "only 5 operations succeeded while faults were active"},
	} {
		e := Evidence{
			Nodes: 3, Plan: history.Plan{Faults: []history.PlannedFault{{ID: 1, Kind: "pause"}}},
			Evidence: []history.Evidence{
				{Fault: 1, Kind: "pause", Step: history.StepInject, Time: 500 * ms, Took: 10 * ms, Proven: true, Nodes: []string{"n1"}},
				{Fault: 1, Kind: "pause", Step: history.StepHeal, Time: c.healed, Proven: true},
			},
		}
		if r := e.Check(context.Background(), steady(c.n)); r.Verdict != c.verdict || !strings.Contains(r.Summary, c.summary) {
			t.Errorf("%s: %s: %s", c.name, r.Verdict, r.Summary)
		}
	}
}

func TestEvidenceWantsARunThatWentAsPlanned(t *testing.T) {
	final := history.Phase{Name: history.FinalPhase}
	for _, c := range []struct {
		name     string
		phases   []history.Phase
		problems []string
		verdict  verdict.Verdict
		summary  string
	}{
		{"as planned", []history.Phase{{Name: "main"}, final}, nil, verdict.Valid, "succeeded"},
		{"another program's history", nil, nil, verdict.Valid, "succeeded"},
		{"cut short", []history.Phase{{Name: "main"}}, nil, verdict.Unknown, "ended before its final phase"},
		{"did not recover", []history.Phase{{Name: "main"}, {Name: "quiesce", Note: "n2 stays down"}, final}, nil, verdict.Unknown, "the quiesce phase did not finish as planned (n2 stays down)"},
		{"half a history", []history.Phase{final}, []string{"history.jsonl: dropped 7 lines"}, verdict.Unknown, "dropped 7 lines"},
	} {
		r := Evidence{Phases: c.phases, Problems: c.problems}.Check(context.Background(), steady(200))
		if r.Verdict != c.verdict || !strings.Contains(r.Summary, c.summary) {
			t.Errorf("%s: %s: %s", c.name, r.Verdict, r.Summary)
		}
	}
}

func TestEvidenceTable(t *testing.T) {
	ms := time.Millisecond
	e := Evidence{
		Plan: history.Plan{Faults: []history.PlannedFault{{ID: 1, Kind: "kill"}, {ID: 2, Kind: "kill"}}},
		Evidence: []history.Evidence{ // two that overlap: their time on counts once
			{Fault: 1, Step: history.StepInject, Time: 100 * ms, Proven: true},
			{Fault: 2, Step: history.StepInject, Time: 150 * ms, Proven: true},
			{Fault: 1, Step: history.StepHeal, Time: 200 * ms},
			{Fault: 2, Step: history.StepHeal, Time: 300 * ms},
		},
	}
	r := e.Check(context.Background(), steady(500))
	if got := strings.Join(r.Table.Rows[0], " "); got != "kill 2 2 0 0 200 ms 201 201 " {
		t.Error(got)
	}
}

// quiet is n writes that are tried, one a millisecond, of which those in a stretch fail.
func quiet(n, from, to int) history.History {
	h := steady(n)
	for i := range h {
		if h[i].Type == history.OK && i/2 >= from && i/2 < to {
			h[i].Type = history.Fail
		}
	}
	return h
}

func TestAKindUnderWhichNothingSucceededIsSaid(t *testing.T) {
	ms := time.Millisecond
	h := quiet(9000, 1000, 7500) // others succeed before and after
	for _, c := range []struct {
		name    string
		hit     []string
		phase   string
		to      time.Duration
		verdict verdict.Verdict
		note    string
		summary string
		other   []string // nodes that another fault hits meanwhile
	}{
		{"a minority for long", []string{"n1"}, "", 7000 * ms, verdict.Unknown, "no operation succeeded", "no operation succeeded while pause was active, not even during the 6 s", nil},
		{"a minority, and another fault as many again", []string{"n1", "n4"}, "", 7000 * ms, verdict.Valid, "no operation succeeded", "", []string{"n2"}},
		{"a minority, and another fault the same", []string{"n1"}, "", 7000 * ms, verdict.Unknown, "no operation succeeded", "not even during the 6 s", []string{"n1"}},
		{"a minority for a short time", []string{"n1"}, "", 3000 * ms, verdict.Valid, "no operation succeeded", "", nil},
		{"a majority", []string{"n1", "n2", "n3"}, "", 7000 * ms, verdict.Valid, "no operation succeeded", "", nil},
		{"links of nobody in particular", nil, "", 7000 * ms, verdict.Valid, "no operation succeeded", "", nil},
		{"something succeeded in the end", []string{"n1"}, "", 7600 * ms, verdict.Valid, "", "", nil},
		{"in the liveness phase", []string{"n1"}, history.LivenessPhase, 7000 * ms, verdict.Valid, "", "", nil},
	} {
		e := Evidence{
			Nodes: 5,
			Plan:  history.Plan{Faults: []history.PlannedFault{{ID: 1, Kind: "clock"}, {ID: 2, Kind: "pause", Phase: c.phase}}},
			Evidence: []history.Evidence{
				{Fault: 1, Step: history.StepInject, Time: 0, Proven: true, Nodes: []string{"n1"}},
				{Fault: 1, Step: history.StepHeal, Time: 500 * ms, Proven: true},
				{Fault: 2, Step: history.StepInject, Time: 1000 * ms, Proven: true, Nodes: c.hit},
				{Fault: 2, Step: history.StepHeal, Time: c.to, Proven: true},
				{Fault: 3, Step: history.StepInject, Time: 900 * ms, Skipped: c.other == nil, Nodes: c.other},
				{Fault: 3, Step: history.StepHeal, Time: 8000 * ms},
			},
		}
		r := e.Check(context.Background(), h)
		note := r.Table.Rows[1][8]
		if r.Verdict != c.verdict || !strings.Contains(r.Summary, c.summary) || !strings.HasPrefix(note, c.note) || c.note == "" && note != "" {
			t.Errorf("%s: %s: %s; row %q", c.name, r.Verdict, r.Summary, r.Table.Rows[1])
		}
	}
}

func TestFaultsOfTheLivenessPhaseAloneAskForNothingMeanwhile(t *testing.T) {
	ms := time.Millisecond
	e := Evidence{
		Plan: history.Plan{Faults: []history.PlannedFault{{ID: 1, Kind: "kill", Phase: history.LivenessPhase}}},
		Evidence: []history.Evidence{
			{Fault: 1, Step: history.StepInject, Time: 600 * ms, Proven: true},
			{Fault: 1, Step: history.StepHeal, Time: 700 * ms, Proven: true},
		},
	}
	r := e.Check(context.Background(), steady(500))
	if r.Verdict != verdict.Valid || r.Table.Rows[0][0] != "kill (liveness)" {
		t.Errorf("%s: %s; rows %v", r.Verdict, r.Summary, r.Table.Rows)
	}
}

// TestFaultsThatTogetherLeaveNobodyToServe: what succeeds after them counts.
func TestFaultsThatTogetherLeaveNobodyToServe(t *testing.T) {
	second := time.Second
	for name, c := range map[string]struct {
		nodes   int
		lane    string
		verdict verdict.Verdict
	}{
		"no majority is left": {3, "", verdict.Valid},
		"a majority is left":  {5, "", verdict.Unknown},
		"a storm":             {5, history.StormLanes + "pauses", verdict.Valid},
	} {
		e := Evidence{Nodes: c.nodes, Phases: []history.Phase{{Name: history.FinalPhase, End: 20 * second}}}
		for id, node := range []string{"n1", "n2"} {
			e.Plan.Faults = append(e.Plan.Faults, history.PlannedFault{ID: id, Kind: "pause", Lane: c.lane})
			e.Evidence = append(e.Evidence,
				history.Evidence{Fault: id, Step: history.StepInject, Time: second, Proven: true, Nodes: []string{node}},
				history.Evidence{Fault: id, Step: history.StepHeal, Time: 10 * second, Proven: true, Nodes: []string{node}})
		}
		h := steady(200)
		for i := range h {
			h[i].Time += 11 * second
		}
		if r := e.Check(context.Background(), h); r.Verdict != c.verdict {
			t.Errorf("%s: %s: %s", name, r.Verdict, r.Summary)
		}
	}
}

// TestAnyKindThatExitsTestsTheRestart uses kinds that the checker knows only by their effects.
func TestAnyKindThatExitsTestsTheRestart(t *testing.T) {
	exit, kill := []history.Effect{history.EffectExit}, []history.Effect{history.EffectExit, history.EffectKill}
	outage := quiet(9000, 1000, 7500)
	for _, c := range []struct {
		kind    string
		effects []history.Effect
		h       history.History
		verdict verdict.Verdict
		summary string
	}{
		{"evict", exit, steady(2000), verdict.Unknown, "no operation succeeded after any evict fault"},
		{"oom-kill", kill, steady(2000), verdict.Unknown, "no operation succeeded after any oom-kill fault"},
		{"evict", nil, steady(2000), verdict.Valid, "while faults were active"}, // an old run
		{"oom-kill", kill, outage, verdict.Valid, "in the whole run"},
		{"upgrade", exit, outage, verdict.Unknown, "no operation succeeded while upgrade was active"},
	} {
		e := Evidence{
			Nodes: 3, Plan: history.Plan{Faults: []history.PlannedFault{{ID: 1, Kind: c.kind}}},
			Evidence: withEffects(faultOn(1, c.kind, "n1", 1, 7), c.effects...),
		}
		if r := e.Check(t.Context(), c.h); r.Verdict != c.verdict || !strings.Contains(r.Summary, c.summary) {
			t.Errorf("%s %v: %s: %s", c.kind, c.effects, r.Verdict, r.Summary)
		}
	}
}
