package runs

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/checker/verdict"
	"rift/harness/history"
)

// recoveryOf has n2 killed and healed, and a system that states to come back within 10 s. The
// scenario's name says what became of it.
func recoveryOf(name string) verdict.Checker {
	is := func(what string) bool { return strings.Contains(name, what) }
	back := &history.Recovery{Took: 40 * time.Second, Able: 30 * time.Second, Missing: "n2 does not answer: connection refused"}
	c := Recovery{
		Within: 10 * time.Second, Survives: []string{"kill"}, Phases: []history.Phase{{Name: history.QuiescePhase, Recovery: back}},
		Evidence: []history.Evidence{
			{Fault: 1, Kind: "kill", Step: history.StepInject, Proven: true},
			{Fault: 1, Kind: "kill", Step: history.StepHeal, Proven: !is("unhealed")},
			{Fault: 2, Kind: "truncate", Step: history.StepInject, Skipped: true, Summary: "it hit nobody"},
		},
	}
	switch {
	case is("down"):
		back.Down = []string{"n2"}
	case is("back"):
		*back = history.Recovery{Served: true, Took: time.Second}
	case is("bit-flip"):
		c.Evidence = append(c.Evidence, history.Evidence{Fault: 3, Kind: "bit-flip", Step: history.StepInject, Proven: true})
	case is("busy"):
		back.Able = 29 * time.Second
	case is("memory"):
		back.Short = "memory: the kernel killed a process for want of it"
	case is("nothing-stated"):
		c.Within = 0
	case is("no-phase"):
		c.Phases = nil
	}
	return c
}

// TestRecoveryQuotesTheLogsOfThoseThatAreDown: what a node says at each start is told once, and so
// is what several say.
func TestRecoveryQuotesTheLogsOfThoseThatAreDown(t *testing.T) {
	dir := t.TempDir()
	var logs []string
	for _, node := range []string{"n1", "n2", "n3", "n4"} {
		var log strings.Builder
		for second := range 50 {
			fmt.Fprintf(&log, "12:00:%02d %s starts\n12:00:%02d no term\n", second, node, second)
		}
		if node == "n4" {
			log.WriteString("no disk\n")
		}
		logs = append(logs, filepath.Join(dir, node+".log"))
		if err := os.WriteFile(logs[len(logs)-1], []byte(log.String()), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	c := recoveryOf("down").(Recovery)
	c.Logs = logs
	c.Phases[0].Recovery.Down = []string{"n2", "n3", "n4"}
	got := c.Check(context.Background(), nil).Anomalies[0].Steps
	want := []string{"n2: 12:00:44 n2 starts", "n2: 12:00:44 no term", "n3 logged the same.", "n4: no disk"}
	if !slices.Equal(got, want) {
		t.Errorf("it quotes %q, want %q", got, want)
	}
}

// TestAFaultExcusesOnlyUntilTheNodeRestarts has one fault a second on a node that never starts
// after the last. The system claims to survive kills and power failures.
func TestAFaultExcusesOnlyUntilTheNodeRestarts(t *testing.T) {
	effects := map[string][]history.Effect{
		"kill":       {history.EffectExit, history.EffectKill, history.EffectDown},
		"power":      {history.EffectExit, history.EffectKill, history.EffectDown},
		"disk-error": {history.EffectDiskError},
		"bit-flip":   {history.EffectDamage},
	}
	for steps, want := range map[string]verdict.Verdict{
		"disk-error serves power":              verdict.Unknown,
		"disk-error power power":               verdict.Unknown,
		"disk-error power serves power":        verdict.Invalid,
		"disk-error kill serves kill":          verdict.Invalid,
		"disk-error kill serves power":         verdict.Unknown,
		"power serves disk-error serves power": verdict.Unknown,
		"bit-flip power serves power":          verdict.Unknown,
	} {
		back := &history.Recovery{Down: []string{"n1"}, Exits: []history.Exit{{Node: "n1", Count: 4, Line: "corrupted"}}}
		c := Recovery{Restarts: []string{"kill", "power"}, Phases: []history.Phase{{Recovery: back}}}
		var h history.History
		for i, step := range strings.Fields(steps) {
			at := time.Duration(i) * time.Second
			if step == "serves" {
				h = append(h, history.Op{Type: history.Invoke, Node: "n1", Time: at}, history.Op{Type: history.OK, Node: "n1", Time: at + 1})
				continue
			}
			e := history.Evidence{Fault: i + 1, Kind: step, Effects: effects[step], Step: history.StepInject, Time: at, Nodes: []string{"n1"}, Proven: true}
			c.Evidence = append(c.Evidence, e)
			e.Step, e.Time = history.StepHeal, at+time.Second/2
			c.Evidence = append(c.Evidence, e)
		}
		if r := c.Check(t.Context(), h); r.Verdict != want {
			t.Errorf("%s: got %v, want %v: %s", steps, r.Verdict, want, r.Summary)
		}
	}
}
