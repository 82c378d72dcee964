package runs

import (
	"strings"
	"testing"
	"time"

	"rift/checker/verdict"
	"rift/harness/history"
)

// TestTheStatedRecoveryTimeHolds has a system that states 5 s, a fault from 1 s to 2 s, and a main
// phase of 20 s.
func TestTheStatedRecoveryTimeHolds(t *testing.T) {
	const s = time.Second
	for _, c := range []struct {
		name         string
		kind         string
		healed, back time.Duration // when clients were served again
		took         time.Duration // after the main phase
		busy         bool
		nodes        int
		want         verdict.Verdict
	}{
		{"in time", "kill", 2, 6 * s, 0, false, 1, verdict.Valid},
		{"late in the main phase", "kill", 2, 10 * s, 0, false, 1, verdict.Invalid},
		{"late at the end", "kill", 20, 20 * s, 8 * s, false, 1, verdict.Invalid},
		{"late over both", "kill", 16, 21 * s, 4 * s, false, 1, verdict.Invalid},
		{"on a busy machine", "kill", 2, 10 * s, 0, true, 1, verdict.Unknown},
		{"after a fault without a promise", "disk-full", 2, 10 * s, 0, false, 1, verdict.Valid},
		{"with no client at the leader", "kill", 2, 10 * s, 0, false, 2, verdict.Valid},
	} {
		var h timed
		back := &history.Recovery{Served: true, Took: c.took, Able: c.took}
		for at := time.Duration(0); at < 20*s; at += history.SpareInterval {
			if at < s || at >= c.back {
				h.add(at, "read", "", "n1", history.OK)
				continue
			}
			if h.add(at, "read", "", "n1", history.Fail); !c.busy {
				back.Spare = append(back.Spare, at)
			}
		}
		r := Recovery{
			Phases:   []history.Phase{{Name: history.MainPhase, End: 20 * s}, {Name: history.QuiescePhase, Start: 20 * s, Recovery: back}},
			Evidence: faultOn(1, c.kind, "n1", 1, c.healed), Within: 5 * s, Survives: []string{"kill"}, Nodes: c.nodes,
		}.Check(t.Context(), h.History)
		if r.Verdict != c.want {
			t.Errorf("%s: %s, want %s: %s", c.name, r.Verdict, c.want, r.Summary)
		}
	}
}

// TestIdleClientsShowNoOutage has clients that send nothing from a kill at 1 s until 10 s.
func TestIdleClientsShowNoOutage(t *testing.T) {
	const s = time.Second
	for served, want := range map[time.Duration]verdict.Verdict{11 * s: verdict.Valid, 18 * s: verdict.Invalid} {
		var h timed
		back := &history.Recovery{Served: true}
		for at := time.Duration(0); at < 20*s; at += history.SpareInterval {
			switch back.Spare = append(back.Spare, at); {
			case at < s || at >= served:
				h.add(at, "read", "", "n1", history.OK)
			case at >= 10*s:
				h.add(at, "read", "", "n1", history.Fail)
			}
		}
		r := Recovery{
			Phases:   []history.Phase{{Name: history.MainPhase, End: 20 * s}, {Name: history.QuiescePhase, Start: 20 * s, Recovery: back}},
			Evidence: faultOn(1, "kill", "n1", 1, 2), Within: 5 * s, Survives: []string{"kill"}, Nodes: 1,
		}.Check(t.Context(), h.History)
		if r.Verdict != want {
			t.Errorf("served from %s on: %s, want %s: %s", served, r.Verdict, want, r.Summary)
		}
	}
}

func TestCatchingUpIsNotASlowRecovery(t *testing.T) {
	const s = time.Second
	for backlog, want := range map[time.Duration]verdict.Verdict{76 * s: verdict.Unknown, 10 * s: verdict.Invalid} {
		back := &history.Recovery{Served: true, Took: 86 * s, Able: 60 * s, Backlog: backlog}
		r := Recovery{
			Phases:   []history.Phase{{Name: history.QuiescePhase, Start: 20 * s, Recovery: back}},
			Evidence: faultOn(1, "kill", "n1", 1, 2), Within: 20 * s, Survives: []string{"kill"},
		}.Check(t.Context(), nil)
		if r.Verdict != want || strings.Contains(r.Summary, "catching up") != (want == verdict.Unknown) {
			t.Errorf("with a backlog of %s: %s: %s", backlog, r.Verdict, r.Summary)
		}
	}
}

func TestAClusterThatIsStillCatchingUpHasNotFailedToRecover(t *testing.T) {
	const s = time.Second
	for backlog, want := range map[time.Duration]verdict.Verdict{350 * s: verdict.Unknown, 300 * s: verdict.Invalid} {
		back := &history.Recovery{Took: 360 * s, Able: 60 * s, Backlog: backlog, Missing: "n1 is not ready"}
		r := Recovery{
			Phases:   []history.Phase{{Name: history.QuiescePhase, Start: 20 * s, Recovery: back}},
			Evidence: faultOn(1, "kill", "n1", 1, 2), Within: 20 * s, Survives: []string{"kill"},
		}.Check(t.Context(), nil)
		if r.Verdict != want {
			t.Errorf("with a backlog of %s: %s: %s", backlog, r.Verdict, r.Summary)
		}
	}
}

func TestViewsShowABacklogWithoutALossyDisk(t *testing.T) {
	const s = time.Second
	for name, tt := range map[string]struct {
		behind, step uint64 // entries at first, and applied in each second
		want         verdict.Verdict
	}{
		"it applies what it lacks": {3000, 100, verdict.Unknown},
		"it is stuck":              {3000, 0, verdict.Invalid},
		"it has caught up early":   {300, 100, verdict.Invalid},
	} {
		c := Recovery{
			Phases:   []history.Phase{{Name: history.QuiescePhase, Start: 20 * s, Recovery: &history.Recovery{Served: true, Took: 30 * s, Able: 30 * s}}},
			Evidence: faultOn(1, "kill", "n1", 1, 2), Within: 20 * s, Survives: []string{"kill"},
		}
		for i := range uint64(30) {
			const commit = 5000
			c.Views = append(c.Views, history.View{Time: 20*s + time.Duration(i)*s, Node: "n1", Commit: commit, Applied: min(commit, commit-tt.behind+i*tt.step)})
		}
		if r := c.Check(t.Context(), nil); r.Verdict != tt.want {
			t.Errorf("%s: %s: %s", name, r.Verdict, r.Summary)
		}
	}
}

// TestANodeThatAlwaysExitsIsAFinding needs no stated time, and no time to spare.
func TestANodeThatAlwaysExitsIsAFinding(t *testing.T) {
	back := &history.Recovery{Took: 5 * time.Second, Down: []string{"n1"}, Exits: []history.Exit{{Node: "n1", Count: 9, Line: "ValueError: bad record"}}}
	for restarts, want := range map[string]verdict.Verdict{"kill power": verdict.Invalid, "kill": verdict.Unknown} {
		r := Recovery{
			Phases: []history.Phase{{Recovery: back}}, Evidence: faultOn(1, "power", "n1", 1, 2), Restarts: strings.Fields(restarts),
		}.Check(t.Context(), nil)
		if r.Verdict != want || !strings.Contains(r.Summary, "ValueError: bad record") || strings.Contains(r.Advice, "durable: true") != (want == verdict.Unknown) {
			t.Errorf("with %s: %s, want %s: %s %s", restarts, r.Verdict, want, r.Summary, r.Advice)
		}
	}
}

// A demoted member keeps the cluster from serving, so that the heal gives up after 25 s.
func TestAnOutageThatAHealWaitsForCountsAgainstRecovery(t *testing.T) {
	const s = time.Second
	for outage, want := range map[float64]verdict.Verdict{0: verdict.Valid, 25_000: verdict.Invalid} {
		evidence := faultOn(1, "membership", "n1", 1, 5)
		evidence[1].Took, evidence[1].Measures = 25*s, map[string]float64{history.MeasureOutage: outage}
		back := &history.Recovery{Served: true, Took: 2 * s, Able: 2 * s}
		r := Recovery{
			Phases:   []history.Phase{{Name: history.MainPhase, End: 5 * s}, {Name: history.QuiescePhase, Start: 30 * s, Recovery: back}},
			Evidence: evidence, Within: 10 * s, Survives: []string{"partition"},
		}.Check(t.Context(), nil)
		if r.Verdict != want {
			t.Errorf("after an outage of %g ms: %s, want %s: %s", outage, r.Verdict, want, r.Summary)
		}
	}
}

func TestTheSimulationsOwnDelaysAreNotASlowRecovery(t *testing.T) {
	const s = time.Second
	// A second hold adds nothing if it overlaps the first, or comes before the outage.
	for second, want := range map[time.Duration]verdict.Verdict{23 * s: verdict.Unknown, 20 * s: verdict.Invalid, 10 * s: verdict.Invalid} {
		r := Recovery{
			Phases:   []history.Phase{{Name: history.QuiescePhase, Start: 20 * s, Recovery: &history.Recovery{Served: true, Took: 8 * s, Able: 8 * s}}},
			Evidence: faultOn(1, "kill", "n1", 1, 2), Within: 5 * s, Survives: []string{"kill"},
			Holds: []history.Hold{{Node: "n1", Time: 20 * s, For: 2 * s}, {Node: "n1", Time: second, For: 2 * s}},
		}.Check(t.Context(), nil)
		if r.Verdict != want {
			t.Errorf("with a hold at %s: %s: %s", second, r.Verdict, r.Summary)
		}
	}
}
