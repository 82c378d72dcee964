package runs

import (
	"context"
	"strings"
	"testing"
	"time"

	"rift/checker/verdict"
	"rift/harness/history"
)

func TestAvailability(t *testing.T) {
	ms := time.Millisecond
	h := history.History{}
	// successes, with a failure after each
	for _, at := range []time.Duration{100, 200, 250, 900, 950, 1400} {
		h = append(h, history.Op{Time: (at - 10) * ms, Type: history.Invoke, F: "write"}, history.Op{Time: at * ms, Type: history.OK, F: "write"},
			history.Op{Time: at * ms, Type: history.Invoke, F: "write"}, history.Op{Time: (at + 10) * ms, Type: history.Fail, F: "write"})
	}
	for i := range h {
		h[i].Index = i
	}
	// idle has two writes that succeed a minute apart. Another client sends one beside the first.
	idle := func(responds bool) (h history.History) {
		h = history.History{{Type: history.Invoke}, {Time: 5 * ms, Process: 1, Type: history.Invoke}, {Time: 10 * ms, Type: history.OK}}
		if responds {
			h = append(h, history.Op{Time: 10 * ms, Process: 1, Type: history.OK})
		}
		h = append(h, history.Op{Time: time.Minute, Type: history.Invoke}, history.Op{Time: time.Minute + 10*ms, Type: history.OK})
		for i := range h {
			h[i].Index, h[i].F = i, "write"
		}
		return h
	}
	phases := []history.Phase{{Name: "main", Start: 50 * ms, End: 1000 * ms}}
	kill := []history.Evidence{
		{Fault: 1, Kind: "kill", Nodes: []string{"n2"}, Step: history.StepInject, Time: 300 * ms},
		{Fault: 1, Step: history.StepHeal, Time: 500 * ms, Took: 100 * ms},
		{Fault: 2, Kind: "pause", Step: history.StepInject, Time: 300 * ms, Skipped: true},
		{Fault: 3, Kind: "partition", Step: history.StepInject, Time: 960 * ms},
		{Fault: 3, Kind: "partition", Step: history.StepHeal, Time: 980 * ms},
	}
	for _, c := range []struct {
		name     string
		checker  Availability
		h        history.History
		verdict  verdict.Verdict
		summary  string
		rowCount int
	}{
		{"nothing", Availability{}, nil, verdict.Unknown, "No operation succeeded", 0},
		{"informs", Availability{Phases: phases}, h, verdict.Valid, "The longest outage lasted 650 ms, from 0.250 to 0.900 s.", 0},
		{
			"names faults",
			Availability{Phases: phases, Evidence: kill},
			h, verdict.Valid,
			"650 ms, from 0.250 to 0.900 s, during the kill fault on n2. Operations succeeded again within 420 ms of each fault's end; recovery from the partition fault was the slowest.", 2,
		},
		{"gap", Availability{Phases: phases, Evidence: kill, MostGap: 600 * ms}, h, verdict.Invalid, "No operation succeeded for 650 ms, from 0.250 to 0.900 s, during the kill fault on n2; the limit is 600 ms.", 2},
		{"near miss of a gap", Availability{Phases: phases, MostGap: 650 * ms}, h, verdict.Valid, "650 ms", 0},
		{"recovery", Availability{Phases: phases, Evidence: kill, MostRecovery: 400 * ms}, h, verdict.Invalid, "After the partition fault was healed at 0.980 s, no operation succeeded for 420 ms", 2},
		{"near miss of a recovery", Availability{Phases: phases, Evidence: kill[:2], MostRecovery: 300 * ms}, h, verdict.Valid, "within 300 ms of each fault's end; recovery from the kill fault on n2", 1},
		{"no recovery", Availability{Phases: phases, Evidence: kill, MostRecovery: 400 * ms}, h[:20], verdict.Invalid, "no operation ever succeeded again", 2},
		{"idle clients", Availability{MostGap: time.Second}, idle(true), verdict.Valid, "10 ms", 0},
		{"a request that waits", Availability{MostGap: time.Second}, idle(false), verdict.Invalid, "No operation succeeded for", 0},
		{"no phases", Availability{}, h, verdict.Valid, "650 ms", 0},
	} {
		r := c.checker.Check(context.Background(), c.h)
		rows := 0
		if r.Table != nil {
			rows = len(r.Table.Rows)
		}
		if r.Verdict != c.verdict || !strings.Contains(r.Summary, c.summary) || rows != c.rowCount {
			t.Errorf("%s: %s: %s %v", c.name, r.Verdict, r.Summary, r.Table)
		}
		if r.Verdict == verdict.Invalid && len(r.Anomalies[0].Ops) == 0 {
			t.Errorf("%s: not explained: %+v", c.name, r.Anomalies)
		}
	}
}

func TestOutageNamesOnlyTheFirstOfManyFaults(t *testing.T) {
	var faults []injectedFault
	for _, what := range []string{"kill", "pause", "power", "clock"} {
		faults = append(faults, injectedFault{what: what, healed: history.Never})
	}
	for n, want := range map[int]string{
		3: ", during kill and pause and power",
		4: ", during 4 faults, including kill and pause",
	} {
		if got := during(faults[:n], outage{interval: interval{1, 2}}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
