package runs

import (
	"strings"
	"testing"
	"time"

	"rift/checker/internal/checkertest"
	"rift/checker/verdict"
	"rift/harness/history"
)

func TestANodeWithoutPeersMustStartAtTheFirstAttempt(t *testing.T) {
	log := checkertest.Log(t, "starting\nthe log is empty\nstarting\n")
	fault := func(id int, kind string, at time.Duration) []history.Evidence {
		return []history.Evidence{
			{Fault: id, Kind: kind, Step: history.StepInject, Time: at, Nodes: []string{"n1"}, Proven: true},
			{Fault: id, Kind: kind, Step: history.StepHeal, Time: at + time.Second/2, Nodes: []string{"n1"}, Proven: true},
		}
	}
	for name, change := range map[string]func(*Recovery){
		"invalid":          func(*Recovery) {},
		"with peers":       func(c *Recovery) { c.Alone = false },
		"without an error": func(c *Recovery) { c.Exits[0].Code = 0 },
		"killed":           func(c *Recovery) { c.Exits[0].Code = 137 },
		"before the crash": func(c *Recovery) { c.Exits[0].Time = time.Second },
		"after it responded": func(c *Recovery) {
			c.Views = []history.View{{Node: "n1", Time: 2600 * time.Millisecond, State: "leader"}}
		},
		"not durable":           func(c *Recovery) { c.Restarts = nil },
		"after a disk error":    func(c *Recovery) { c.Evidence = append(c.Evidence, fault(2, "disk-error", time.Second)...) },
		"after a lack of files": func(c *Recovery) { c.Evidence = append(c.Evidence, fault(2, "files", time.Second)...) },
	} {
		c := Recovery{
			Phases:   []history.Phase{{Name: history.QuiescePhase, Recovery: &history.Recovery{Served: true}}},
			Evidence: fault(1, "power", 2*time.Second), Restarts: []string{"power", "files"}, Logs: []string{log}, Alone: true,
			Exits: []history.NodeExit{{Node: "n1", Time: 3 * time.Second, Code: 1, Logged: 26}},
		}
		change(&c)
		r := c.Check(t.Context(), nil)
		if (r.Verdict == verdict.Invalid) != (name == "invalid") || name == "invalid" && !strings.HasSuffix(r.Summary, "n1's log: the log is empty") {
			t.Errorf("%s: %s: %s", name, r.Verdict, r.Summary)
		}
	}
}

func TestAnExitQuotesWhatTheNodeLoggedBeforeIt(t *testing.T) {
	const before = "a\nb\nc\ncannot commit\n"
	log := checkertest.Log(t, before+"starting\n")
	r := NodeLogs{
		Files: []string{log}, Exits: []history.NodeExit{{Node: "n1", Time: time.Second, Code: 1, Logged: int64(len(before))}},
		Phases: []history.Phase{
			{Name: history.MainPhase, End: 2 * time.Second},
			{Name: history.QuiescePhase, Recovery: &history.Recovery{Restarted: []history.Restart{{Node: "n1", Time: 3 * time.Second, NoOOMKill: true}}}},
		},
	}.Check(t.Context(), nil)
	if len(r.Anomalies) != 1 || strings.Join(r.Anomalies[0].Steps, "|") != "n1: b|n1: c|n1: cannot commit" {
		t.Errorf("got %+v", r.Anomalies)
	}
}

func TestOnlyAnAdminOperationThatIsStillActiveExcusesAFailedStart(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		took           time.Duration
		undone, counts bool
	}{
		"the crash interrupted it":   {took: 110 * ms, counts: true},
		"it ran during the start":    {took: 125 * ms},
		"it had not been undone yet": {took: 110 * ms, undone: true},
	} {
		admin, kill := []history.Effect{history.EffectAdmin}, []history.Effect{history.EffectKill}
		r := Recovery{
			Alone: true, Survives: []string{"kill", "compact"},
			Exits: []history.NodeExit{{Time: 130 * ms, Node: "n1", Code: 1}},
			Evidence: []history.Evidence{
				{Fault: 1, Kind: "compact", Step: history.StepInject, Effects: admin, Took: c.took, Proven: true},
				{Fault: 2, Kind: "kill", Step: history.StepInject, Effects: kill, Time: 100 * ms, Proven: true},
				{Fault: 2, Kind: "kill", Step: history.StepHeal, Effects: kill, Time: 120 * ms, Proven: true},
				{Fault: 1, Kind: "compact", Step: history.StepHeal, Effects: admin, Time: 200 * ms, Proven: c.undone, Skipped: !c.undone},
			},
		}
		if _, failed := r.failedStart(nil); failed != c.counts {
			t.Errorf("%s: the failed start counts: %v, want %v", name, failed, c.counts)
		}
	}
}
