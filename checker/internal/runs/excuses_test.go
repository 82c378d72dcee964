package runs

import (
	"slices"
	"strings"
	"testing"
	"time"

	"rift/checker/internal/checkertest"
	"rift/checker/verdict"
	"rift/harness/history"
)

// withOutage returns a run of a minute with a recovery time of 5 s, in which all requests of a
// function fail between two seconds.
func withOutage(f string, from, to time.Duration, faults ...[]history.Evidence) (Recovery, history.History) {
	var h timed
	back := &history.Recovery{Served: true}
	for at := time.Duration(0); at < time.Minute; at += history.SpareInterval {
		outcome := history.OK
		if from*time.Second <= at && at < to*time.Second {
			outcome, back.Spare = history.Fail, append(back.Spare, at)
		}
		h.add(at, f, "", "n1", outcome)
	}
	return Recovery{
		Phases:   []history.Phase{{Name: history.MainPhase, End: time.Minute}, {Name: history.QuiescePhase, Start: time.Minute, Recovery: back}},
		Evidence: slices.Concat(faults...), Within: 5 * time.Second, Survives: []string{"kill"}, Restarts: []string{"clock", "cpu", "memory"}, Nodes: 1,
	}, h.History
}

func TestTheRecoveryTimeHoldsWheneverNoFaultIsActive(t *testing.T) {
	early := func(kind string) []history.Evidence { return faultOn(1, kind, "n1", 1, 2) }
	jump := early("clock")
	jump[0].Measures = map[string]float64{"n1_wall_ms": -3_600_000}
	unmet := early("disk-full")
	unmet[1].Unmet = true
	for _, c := range []struct {
		name, f  string
		from, to time.Duration
		faults   []history.Evidence
		want     verdict.Verdict
	}{
		{"without any fault", "read", 20, 30, nil, verdict.Invalid},
		{"a short one", "read", 20, 24, nil, verdict.Valid},
		{"until the end", "read", 50, 60, nil, verdict.Invalid},
		{"long after a kill", "read", 20, 30, early("kill"), verdict.Invalid},
		{"before a disk error", "read", 20, 30, faultOn(1, "disk-error", "n1", 40, 41), verdict.Invalid},
		{"mostly under a fault", "read", 20, 30, faultOn(1, "kill", "n1", 22, 28), verdict.Valid},
		{"refusals by design", "acquire", 20, 30, nil, verdict.Valid},
		{"long after a small clock fault", "read", 20, 30, early("clock"), verdict.Invalid},
		{"within a clock's offset", "read", 20, 30, jump, verdict.Valid},
		{"just after a throttle", "read", 1, 10, early("cpu"), verdict.Valid},
		{"ever since a throttle", "read", 1, 30, early("cpu"), verdict.Invalid},
		{"ever since a lack of memory", "read", 1, 30, early("memory"), verdict.Valid},
		{"long after a lack of memory", "read", 20, 30, early("memory"), verdict.Invalid},
		{"after a disk error", "read", 20, 30, early("disk-error"), verdict.Valid},
		{"after a disk error and a restart", "read", 20, 30, append(early("disk-error"), faultOn(2, "kill", "n1", 5, 6)...), verdict.Invalid},
		{"after a full disk that no call met", "read", 20, 30, unmet, verdict.Invalid},
		{"after damage", "read", 20, 30, early("bit-flip"), verdict.Valid},
	} {
		checker, h := withOutage(c.f, c.from, c.to, c.faults)
		if r := checker.Check(t.Context(), h); r.Verdict != c.want {
			t.Errorf("%s: %s, want %s: %s", c.name, r.Verdict, c.want, r.Summary)
		}
	}
}

func TestAnExitIsNoOutage(t *testing.T) {
	c, h := withOutage("read", 20, 60)
	c.Exits = []history.NodeExit{{Time: 20 * time.Second, Node: "n1", Code: 1}}
	if r := c.Check(t.Context(), h); r.Verdict != verdict.Valid {
		t.Errorf("%s: %s", r.Verdict, r.Summary)
	}
}

// TestAFaultExcusesOnlyTheRestartsThatItCanPrevent has a node that never starts after a kill at
// 20 s.
func TestAFaultExcusesOnlyTheRestartsThatItCanPrevent(t *testing.T) {
	const line = "the lock is taken\n"
	log := checkertest.Log(t, line+line)
	for _, c := range []struct {
		kind string
		at   time.Duration
		want verdict.Verdict
	}{
		{"clock", 1, verdict.Invalid},
		{"pause", 1, verdict.Invalid},
		{"disk-error", 1, verdict.Unknown},
		{"truncate", 1, verdict.Unknown},
		{"truncate", 30, verdict.Invalid},
	} {
		checker, h := withOutage("read", 20, 60, faultOn(1, c.kind, "n1", c.at, c.at+1), faultOn(2, "kill", "n1", 20, 21))
		checker.Restarts, checker.Logs = nil, []string{log}
		checker.Exits = []history.NodeExit{
			{Time: 22 * time.Second, Node: "n1", Code: 1, Logged: int64(len(line))},
			{Time: 61 * time.Second, Node: "n1", Code: 1, Logged: 2 * int64(len(line))},
		}
		checker.Phases[1].Recovery = &history.Recovery{Down: []string{"n1"}, Exits: []history.Exit{{Node: "n1", Count: 4, Line: line}}}
		r := checker.Check(t.Context(), h)
		if r.Verdict != c.want || strings.Contains(r.Advice, "set `recovery:`") || !strings.Contains(r.Summary, "4 times in a row after logging: the lock is taken") {
			t.Errorf("%s at %d s: %s, want %s: %s %s", c.kind, c.at, r.Verdict, c.want, r.Summary, r.Advice)
		}
	}
}

func TestAHungNodeNeedsNoRecoveryTime(t *testing.T) {
	back := &history.Recovery{Took: 45 * time.Second, Hung: []history.Hang{{Node: "n1", How: "kv is deadlocked"}}}
	for kind, want := range map[string]verdict.Verdict{"kill": verdict.Invalid, "bit-flip": verdict.Unknown} {
		r := Recovery{Phases: []history.Phase{{Recovery: back}}, Evidence: faultOn(1, kind, "n1", 1, 2), Restarts: []string{"kill"}}.Check(t.Context(), nil)
		if r.Verdict != want || r.Anomalies[0].Node != "n1" {
			t.Errorf("after %s: %s, want %s: %s", kind, r.Verdict, want, r.Summary)
		}
	}
}
