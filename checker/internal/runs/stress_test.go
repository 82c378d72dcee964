package runs

import (
	"strings"
	"testing"
	"time"

	"rift/checker/internal/checkertest"
	"rift/checker/verdict"
	"rift/harness/history"
)

// faultOn returns the evidence of a fault on a node between two times, in seconds.
func faultOn(id int, kind, node string, from, to time.Duration) []history.Evidence {
	e := history.Evidence{Fault: id, Kind: kind, Step: history.StepInject, Time: from * time.Second, Nodes: []string{node}, Proven: true}
	healed := e
	healed.Step, healed.Time = history.StepHeal, to*time.Second
	return []history.Evidence{e, healed}
}

// TestANodeMayStopItselfUnderAFault has n1 write a line at 30 s.
func TestANodeMayStopItselfUnderAFault(t *testing.T) {
	const (
		before     = "starting\n"
		fatal      = `{"level":"fatal","msg":"cannot sync"}`
		deliberate = "panic: sync wal: input/output error"
		defect     = "panic: runtime error: index out of range"
	)
	during := func(kind string) []history.Evidence { return faultOn(1, kind, "n1", 25, 35) }
	unmet := during("disk-error")
	unmet[1].Unmet = true
	for _, c := range []struct {
		name, line   string
		evidence     []history.Evidence
		fatal, stops []string
		want         verdict.Verdict
	}{
		{name: "under a disk error", line: fatal, evidence: during("disk-error"), want: verdict.Valid},
		{name: "without files", line: fatal, evidence: during("files"), want: verdict.Valid},
		{name: "just after the heal", line: fatal, evidence: faultOn(1, "disk-full", "n1", 20, 27), want: verdict.Valid},
		{name: "long after a flipped bit", line: fatal, evidence: faultOn(1, "bit-flip", "n1", 1, 2), want: verdict.Valid},
		{name: "at the next start", line: fatal, evidence: append(faultOn(1, "disk-error", "n1", 1, 2), faultOn(2, "power", "n1", 28, 29)...), want: verdict.Valid},
		{name: "long after the heal", line: fatal, evidence: faultOn(1, "disk-error", "n1", 1, 2), want: verdict.Unknown},
		{name: "before the fault", line: fatal, evidence: faultOn(1, "disk-error", "n1", 40, 45), want: verdict.Unknown},
		{name: "under a fault on another node", line: fatal, evidence: faultOn(1, "disk-error", "n2", 25, 35), want: verdict.Unknown},
		{name: "under a fault that no call met", line: fatal, evidence: unmet, want: verdict.Unknown},
		{name: "under a partition", line: fatal, evidence: during("partition"), want: verdict.Unknown},
		{name: "the file's line under a disk error", line: "PANIC: no space", fatal: []string{"PANIC:"}, evidence: during("disk-full"), want: verdict.Valid},
		{name: "the file's line on a slow node", line: "PANIC: bad page", fatal: []string{"PANIC:"}, evidence: during("cpu"), want: verdict.Invalid},
		{name: "a mapped file that cannot be read", line: "fatal error: fault", evidence: during("disk-error"), want: verdict.Valid},
		{name: "the same among other output", line: "unexpected fault address 0x7f00\nfatal error: {\"level\":\"info\"}\nfault", evidence: during("disk-error"), want: verdict.Valid},
		{name: "a panic with the disk's error", line: deliberate, evidence: during("disk-error"), want: verdict.Unknown},
		{name: "a panic that the file expects", line: deliberate, stops: []string{"input/output"}, evidence: during("disk-error"), want: verdict.Valid},
		{name: "the same without a fault", line: deliberate, stops: []string{"input/output"}, want: verdict.Invalid},
		{name: "a defect on an error path", line: defect, evidence: during("disk-error"), want: verdict.Invalid},
		{name: "a defect on damaged data", line: defect, evidence: during("bit-flip"), want: verdict.Unknown},
	} {
		path := checkertest.Log(t, before+c.line+"\n")
		var views []history.View
		for at := time.Duration(0); at < time.Minute; at += time.Second {
			v := history.View{Time: at, Node: "n1", Logged: int64(len(before))}
			if at > 30*time.Second {
				v.Logged += int64(len(c.line) + 1)
			}
			views = append(views, v)
		}
		r := NodeLogs{Files: []string{path}, Patterns: FatalLogPatterns(c.fatal), Evidence: c.evidence, Views: views, Stops: c.stops}.Check(t.Context(), nil)
		if r.Verdict != c.want || (r.Advice != "") != (c.want == verdict.Unknown) {
			t.Errorf("%s: %s, want %s: %s %s", c.name, r.Verdict, c.want, r.Summary, r.Advice)
		}
	}
}

// TestAnExitNeedsAReason has n1 restarted at 30 s. Old runs do not say when it exited.
func TestAnExitNeedsAReason(t *testing.T) {
	back := &history.Recovery{Served: true, Restarted: []history.Restart{{Node: "n1", Time: 30 * time.Second}}}
	phases := []history.Phase{{Name: history.QuiescePhase, Note: "n1 exited", Recovery: back}, {Name: history.FinalPhase}}
	at := func(second time.Duration) []history.NodeExit {
		return []history.NodeExit{{Node: "n1", Time: time.Second, Code: 137}, {Node: "n1", Time: second * time.Second, Code: 1}}
	}
	for _, c := range []struct {
		evidence []history.Evidence
		exits    []history.NodeExit
		want     verdict.Verdict
	}{
		{faultOn(1, "disk-error", "n1", 20, 25), nil, verdict.Valid},
		{faultOn(1, "disk-slow", "n1", 2, 3), nil, verdict.Valid},
		{faultOn(1, "disk-slow", "n1", 2, 3), at(12), verdict.Valid},
		{faultOn(1, "disk-slow", "n1", 2, 3), at(14), verdict.Unknown},
		{faultOn(1, "disk-error", "n1", 20, 25), at(19), verdict.Unknown},
		{faultOn(1, "bit-flip", "n1", 2, 3), at(29), verdict.Valid},
		{faultOn(1, "disk-error", "n1", 40, 45), nil, verdict.Unknown},
		{faultOn(1, "disk-error", "n2", 20, 25), nil, verdict.Unknown},
		{faultOn(1, "pause", "n1", 20, 25), nil, verdict.Unknown},
	} {
		r := checkLog(t, NodeLogs{Phases: phases, Evidence: c.evidence, Exits: c.exits}, "started")
		if r.Verdict != c.want || c.want == verdict.Unknown && !strings.Contains(r.Summary, "n1 exited unexpectedly") {
			t.Errorf("%v after %+v: %s: %s", c.exits, c.evidence[0], r.Verdict, r.Summary)
		}
	}
	if problems := (Evidence{Phases: phases}).unfinished(); len(problems) > 0 {
		t.Errorf("the evidence checker reports the exit too: %v", problems)
	}
}

// withEffects returns the evidence with its effects recorded, as the fault runner writes it.
func withEffects(evidence []history.Evidence, effects ...history.Effect) []history.Evidence {
	for i := range evidence {
		evidence[i].Effects = effects
	}
	return evidence
}

// TestEffectsExcuseAFatalLine uses kinds that the checker knows only by their effects.
func TestEffectsExcuseAFatalLine(t *testing.T) {
	const before = "starting\n"
	path := checkertest.Log(t, before+"FATAL: cannot sync\n")
	views := []history.View{{Time: 27 * time.Second, Node: "n1", Logged: int64(len(before))}, {Time: 20 * time.Second, Node: "n1", Logged: 1}}
	diskError := faultOn(1, "disk-error", "n1", 1, 2)
	for name, c := range map[string]struct {
		evidence []history.Evidence
		want     verdict.Verdict
	}{
		"a custom disk fault":               {withEffects(faultOn(1, "unplug-disk", "n1", 28, 35), history.EffectDiskError), verdict.Valid},
		"a custom fault without effects":    {faultOn(1, "unplug-disk", "n1", 28, 35), verdict.Unknown},
		"an eviction after a disk error":    {append(withEffects(faultOn(2, "evict", "n1", 28, 29), history.EffectExit), diskError...), verdict.Valid},
		"the same in a run without effects": {append(faultOn(2, "evict", "n1", 28, 29), diskError...), verdict.Unknown},
	} {
		if r := (NodeLogs{Files: []string{path}, Evidence: c.evidence, Views: views}).Check(t.Context(), nil); r.Verdict != c.want {
			t.Errorf("%s: %s, want %s: %s", name, r.Verdict, c.want, r.Summary)
		}
	}
	plan := history.Plan{Faults: []history.PlannedFault{{ID: 1, Kind: "scribble"}}}
	if got := DamagedNodes(plan, withEffects(faultOn(1, "scribble", "n2", 1, 2), history.EffectDamage)); len(got) != 1 || got[0] != "n2" {
		t.Errorf("damaged nodes: %v, want n2", got)
	}
}
