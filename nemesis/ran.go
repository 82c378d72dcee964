package nemesis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/nemesis/internal/commands"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/network"
)

// Ran returns the plan as it actually ran, in the format that [Expand] reads. Each fault of the
// main phase has its real times and the nodes or links that it hit, followed by a comment on what
// was planned and observed. A fault that fell on an event waits for that very event. Faults that
// were skipped or failed are commented out. start is when the main phase began, on the clock of the
// evidence. The result depends only on the arguments.
func Ran(plan []history.PlannedFault, evidence []history.Evidence, start time.Duration) string {
	steps := make(map[int]carriedOut)
	for _, e := range evidence {
		s := steps[e.Fault]
		switch e.Step {
		case history.StepInject:
			s.inject, s.tried = e, true
		case history.StepHeal:
			s.heal, s.healed = e, true
		}
		steps[e.Fault] = s
	}
	faults, lines := make([]history.PlannedFault, len(plan)), make(map[int]string)
	ends := make(map[string]history.Duration) // by lane
	for i, p := range plan {
		f, line := steps[p.ID].describe(p, start, ends[p.Lane])
		if !strings.HasPrefix(line, "#") && !f.Trigger.AtStart() {
			ends[p.Lane] = f.At + f.For
			if f.Trigger != nil {
				ends[p.Lane] = f.At // it may fire at once, and the next waits for it anyway
			}
		}
		faults[i], lines[p.ID] = f, line
	}
	slices.SortStableFunc(faults, func(a, b history.PlannedFault) int {
		return cmp.Or(strings.Compare(a.Phase, b.Phase), cmp.Compare(a.At, b.At))
	})
	var b strings.Builder
	for _, f := range faults {
		fmt.Fprintln(&b, lines[f.ID])
	}
	return b.String()
}

// carriedOut holds the evidence of one fault.
type carriedOut struct {
	inject, heal  history.Evidence
	tried, healed bool
}

// describe returns the fault as it ran, and its line. It starts no earlier than the end of the
// previous fault in its lane.
func (s carriedOut) describe(p history.PlannedFault, start time.Duration, earliest history.Duration) (history.PlannedFault, string) {
	planned := p
	planned.Lane = ""
	what := faultLine(planned)
	if p.Phase != "" {
		what = fmt.Sprintf("in the %s phase, %s %s", p.Phase, p.Kind, strings.Join(s.inject.Nodes, ","))
	}
	saw := strings.Join(strings.Fields(s.inject.Summary), " ")
	switch {
	case !s.tried:
		return p, "# never injected: " + what
	case s.inject.Unfired:
		return p, fmt.Sprintf("# unfired: %s; %s", what, saw)
	case s.inject.Skipped:
		return p, fmt.Sprintf("# skipped: %s; %s", what, saw)
	case s.inject.Error != "":
		return p, fmt.Sprintf("# failed: %s; %s", what, strings.Join(strings.Fields(s.inject.Error), " "))
	case p.Phase != "":
		return p, fmt.Sprintf("# %s; %s", what, saw)
	}
	const exact = time.Millisecond
	if p.Kind == UpgradeKind && len(s.heal.Nodes) > 0 { // its injection has only the first node
		s.inject.Nodes = s.heal.Nodes
	}
	f := aimedAtHit(p, s.inject)
	if p.Lane == history.ChainLane || p.Lane == history.ProvokeLane || rages(p) { // its faults overlap
		f, earliest = unchained(f), 0
	}
	f.UntilFailover = false // its time includes the wait
	f.At = max(earliest, history.Duration((s.inject.Time - start).Truncate(exact)))
	if s.healed {
		f.For = max(history.Duration(exact), history.Duration((s.heal.Time - s.inject.Time).Truncate(exact)))
	}
	f = tiedToEvent(f, s.inject, start, earliest)
	word := "took effect"
	if !s.inject.Proven {
		word = "no proven effect"
	}
	return f, fmt.Sprintf("%s   # planned: %s; %s: %s", faultLine(f), what, word, saw)
}

// replayWait is how much later than in the run an event may come in a replay.
const replayWait = 3 * time.Second

// tiedToEvent makes a fault wait for the event that it fell on. Counts of calls and the numbers in
// file names differ between runs, so it waits for the crash point, from shortly before the time at
// which the node got there. A timed fault keeps its time unless it fell into rare work.
func tiedToEvent(f history.PlannedFault, e history.Evidence, start time.Duration, earliest history.Duration) history.PlannedFault {
	event := e.Event
	if event == nil || event.Nearest && !fellInto(*event, e.Time) {
		f.Trigger = nil
		return f
	}
	var t history.Trigger
	if !event.Nearest && f.Trigger != nil {
		t = *f.Trigger
	}
	planned, lead := t, time.Second
	t.Nth, t.Optional = 0, false
	if p := event.Point; p.Call != "" {
		t.On, t.Call, t.Match, t.Stage, lead = p.When, p.Call, Literal(p.Path), p.Stage, 0
		if event.Rare || p.Stage != history.StageServing {
			const short = 8 // a longer burst of calls may be shorter next time
			lead, t.Nth = event.Lead, min(event.Nth, short+(event.Nth-short)/2)
		}
		if p.Stage == history.StageRecovery && !event.Nearest { // the wait must begin before the restart
			lead, t.Nth = event.Lead+replayWait, event.Nth
		}
	}
	if event.Function != "" {
		t.On, t.Match, t.Stage, lead = history.OnFunction, event.Function, "", time.Millisecond
	}
	if t.AtRare() {
		t.Match, t.Nth = event.Code, planned.Nth
	}
	if t.AtRequest() {
		t.Match, lead = event.Request, event.Lead
	}
	if t.AtMessage() {
		t.Peer, lead = event.Peer, event.Lead
	}
	if t.AtNode() {
		t.Node, t.Others = event.Node, false
	}
	t.Within, t.Anyway = history.Duration((lead + replayWait).Truncate(time.Millisecond)), event.Nearest
	f.Trigger, f.At = &t, max(earliest, history.Duration((event.Time-lead-start).Truncate(time.Millisecond)))
	if t.Then { // its wait begins with the fault before it, and its count too
		f.At, t.Nth, t.Within, t.Anyway = earliest, planned.Nth, planned.Within, planned.Anyway
	}
	if t.AtStart() {
		f.At, t.Within = 0, 0
	}
	return f
}

// Literal returns a trigger's pattern for a path, in which only # is special.
func Literal(path string) string {
	return strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`).Replace(path)
}

// aimedAtHit retargets a fault at the links or nodes that it hit. If its kind does not accept such
// a target, it stays as planned.
func aimedAtHit(p history.PlannedFault, e history.Evidence) history.PlannedFault {
	kind, err := Find(p.Kind)
	if err != nil || p.Target == commands.Deposed { // that node need not succeed, unlike a named one
		return p
	}
	f := p
	nodes := strings.Join(e.Nodes, ",")
	switch {
	case len(e.Links) > 0 && slices.Contains(kind.Targets, network.Links):
		f = network.OnLinks(p, e.Links)
	case fault.TakesNames(kind.Targets) && fault.NamedNodes(nodes) != nil:
		f.Target = nodes
	}
	if _, err := kind.New(f); err != nil {
		return p
	}
	return f
}
