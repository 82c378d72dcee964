package finding

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/cli/plural"
	"rift/internal/prose"
)

// The limits of a story.
const (
	maxTold   = 4 // faults
	maxCalls  = 6
	maxFrames = 3
	maxHolds  = 2
)

// leadTime is how long before a violation's first operation a fault may have caused it.
const leadTime = 2 * time.Second

// An event is a sentence of a story, with its time.
type event struct {
	at   time.Duration
	text string
}

// LeadUp says what led to an anomaly, in order: what a client was told, which faults hit where and
// what they lost, whether a node exited, and which threads were held. It states only what the run
// has recorded.
func LeadUp(run *history.Run, a checker.Anomaly) (sentences []string) {
	if run.Test.Exec != nil {
		return execLeadUp(run)
	}
	var events, acks []event
	from, to := time.Duration(0), time.Duration(history.Never)
	if ops := operations(run.History, a.Ops); len(ops) > 0 {
		last := slices.MaxFunc(ops, func(a, b history.Operation) int { return cmp.Compare(a.Invoked, b.Invoked) })
		from, to = ops[0].Invoked-leadTime, last.Completed
		if ack, ok := acknowledged(run.Test, ops, last); ok {
			from, acks = ack.Invoked, []event{{ack.Completed, acknowledgement(ack)}}
			events = firstExit(run, ack.Completed, last.Invoked)
			if len(faultEvents(run, from, to, nil)) == 0 { // a fault may have hit an earlier operation
				from = ops[0].Invoked
			}
		}
	} else if a.Observed > 0 {
		to = a.Observed
	} else if a.Node != "" {
		from, to = downfall(run, a.Node)
	}
	events = append(faultEvents(run, from, to, run.RequestFaults(a.Ops)), events...)
	for _, h := range Holds(run, to, maxHolds) {
		events = append(events, event{h.Time, h.String()})
	}
	if len(events) > 0 { // or the violation says it all
		events = append(acks, events...)
	}
	slices.SortStableFunc(events, func(a, b event) int { return cmp.Compare(a.at, b.at) })
	for _, e := range events {
		sentences = append(sentences, e.text)
	}
	if stack := frames(a.Steps); len(stack) > 0 {
		var calls []string
		for _, f := range stack[:min(len(stack), maxFrames)] {
			calls = append(calls, f.String())
		}
		sentences = append(sentences, fmt.Sprintf("%s failed in %s.", cmp.Or(a.Node, "A node"), strings.Join(calls, ", called from ")))
	} else if crash := crashSentence(run, a); crash != "" {
		sentences = append(sentences, crash)
	}
	return sentences
}

// operations returns the operations that were invoked at some indexes of a history, in order.
func operations(h history.History, indexes []int) (ops []history.Operation) {
	for _, i := range slices.Sorted(slices.Values(indexes)) {
		if i < 0 || i >= len(h) {
			continue
		}
		in := h[i]
		o := history.Operation{F: in.F, Key: in.Key, Node: in.Node, Input: in.Value, Invoked: in.Time, Completed: history.Never}
		if at := slices.IndexFunc(h[i+1:], func(e history.Op) bool { return e.Process == in.Process }); at >= 0 {
			out := h[i+1+at]
			o.Type, o.Output, o.Completed = out.Type, out.Value, out.Time
		}
		ops = append(ops, o)
	}
	return ops
}

// acknowledged returns the last change among some operations that had succeeded before another
// began.
func acknowledged(t history.Test, ops []history.Operation, before history.Operation) (history.Operation, bool) {
	for _, o := range slices.Backward(ops) {
		if o.Type == history.OK && o.Completed <= before.Invoked && !t.IsRead(o.F) {
			return o, true
		}
	}
	return history.Operation{}, false
}

func acknowledgement(o history.Operation) string {
	text := fmt.Sprintf("At %s, %s acknowledged %s", prose.Moment(o.Completed), cmp.Or(o.Node, "the store"), prose.Label(&o))
	if o.Key != "" {
		text += " on key " + o.Key
	}
	return text + "."
}

// failed reports whether a node exited by itself with an error.
func failed(e history.NodeExit) bool {
	return e.Code != 0 && e.Signal() != "SIGKILL" && e.Signal() != "SIGTERM"
}

// firstExit describes the first time in a period that a node exited by itself, if there is one.
func firstExit(run *history.Run, from, to time.Duration) []event {
	const limit = 200
	at := slices.IndexFunc(run.Exits, func(e history.NodeExit) bool { return failed(e) && from <= e.Time && e.Time <= to })
	if at < 0 {
		return nil
	}
	e := run.Exits[at]
	text := fmt.Sprintf("At %s, %s exited by itself with %s.", prose.Moment(e.Time), e.Node, e.Status())
	if line := e.LastLine(run.Logs); line != "" {
		text += " Its last log line: " + prose.Clip(line, limit)
	}
	return []event{{e.Time, text}}
}

// downfall returns the period in which a node that crashed or did not restart went wrong: from
// shortly before its last success until it next exited by itself.
func downfall(run *history.Run, node string) (from, to time.Duration) {
	own := slices.DeleteFunc(slices.Clone(run.Exits), func(e history.NodeExit) bool { return e.Node != node || !failed(e) })
	if len(own) == 0 {
		return 0, history.Never
	}
	for _, op := range run.History {
		if op.Type == history.OK && op.Node == node && op.Time < own[len(own)-1].Time {
			from = op.Time
		}
	}
	at := slices.IndexFunc(own, func(e history.NodeExit) bool { return e.Time > from })
	return from - leadTime, own[max(0, at)].Time
}

// faultEvents describes the faults that were active between two times, and the earlier ones too if
// a short plan has named them. Of many, it describes only the hits, which fell on the anomaly's own
// operations, or else the first and the last.
func faultEvents(run *history.Run, from, to time.Duration, hits []history.RequestFault) (events []event) {
	hits = hits[:min(len(hits), maxTold)]
	for _, hit := range hits {
		events = append(events, event{hit.Time, hit.Text})
	}
	all := slices.DeleteFunc(injected(run), func(e history.Evidence) bool {
		return e.Time > to || slices.ContainsFunc(hits, func(hit history.RequestFault) bool { return hit.Fault == e.Fault })
	})
	told := all
	if len(all) > maxTold || run.Test.Plan == "" {
		told = slices.DeleteFunc(slices.Clone(all), func(e history.Evidence) bool { return healed(run, e) < from })
	}
	if len(hits) > 0 && len(told) > 1 && len(hits)+len(told) > maxTold {
		return append(events, event{to, fmt.Sprintf("Around that time, there were %s.", count(told))})
	}
	var between []history.Evidence
	if n := len(told); n > maxTold {
		told, between = []history.Evidence{told[0], told[n-1]}, told[1:n-1]
	}
	said := make(map[string]bool)
	for i, e := range told {
		if i == 1 && len(between) > 0 {
			events = append(events, event{between[0].Time, fmt.Sprintf("From %s on, there were %s.", prose.Moment(between[0].Time), count(between))})
		}
		sentences := FaultStory(run, e)
		text := sentences[0]
		for _, detail := range sentences[1:] {
			if len(between) == 0 && !said[detail] { // among many, the details of one would mislead
				text, said[detail] = text+" "+detail, true
			}
		}
		events = append(events, event{e.Time, text})
	}
	return events
}

// healed returns when an injected fault ended.
func healed(run *history.Run, inject history.Evidence) time.Duration {
	at := slices.IndexFunc(run.Evidence, func(e history.Evidence) bool { return e.Fault == inject.Fault && e.Step == history.StepHeal })
	if at < 0 {
		return history.Never
	}
	return run.Evidence[at].Time + run.Evidence[at].Took
}

// count sums up some faults: "31 more faults (power and kill)".
func count(faults []history.Evidence) string {
	var kinds []string
	for _, e := range faults {
		if !slices.Contains(kinds, e.Kind) {
			kinds = append(kinds, e.Kind)
		}
	}
	return fmt.Sprintf("%s (%s)", plural.Count(len(faults), "more fault"), prose.List(kinds))
}

// took matches the time that an injection took, in its summary.
var took = regexp.MustCompile(`(; exited)? within [\d.]+ ms`)

// outcome says where a fault hit, and what was measured.
func outcome(e history.Evidence) string {
	const limit = 400
	text := took.ReplaceAllString(e.Summary, "")
	switch {
	case e.Error != "" && e.Has(history.EffectAdmin): // the error names the operation and the node
		text = e.Error
	case e.Error != "" || text == "":
		text = strings.TrimPrefix(text+": "+strings.TrimSpace(e.Kind+" "+strings.Join(e.Nodes, ", ")), ": ")
	}
	return prose.Clip(strings.TrimSuffix(text, "."), limit)
}

// FaultStory returns a sentence on what an injected fault did, and then any on the file calls
// before it.
func FaultStory(run *history.Run, e history.Evidence) []string {
	sentences := []string{fmt.Sprintf("At %s, %s.", prose.Moment(e.Time), outcome(e))}
	var calls, unsynced []string
	for _, c := range e.Calls {
		if c.Node != e.Calls[0].Node {
			break
		}
		calls = append(calls, describeCall(c))
		if lostWrite(c) && neverSynced(run, c.File) && !slices.Contains(unsynced, c.File) {
			unsynced = append(unsynced, c.File)
		}
	}
	switch {
	case len(calls) > 0:
		sentences = append(sentences, "The last file calls: "+strings.Join(calls[max(0, len(calls)-maxCalls):], ", ")+".")
	case e.Event != nil && !e.Event.Nearest && e.Event.Calls != "" && (e.Has(history.EffectKill) || e.Has(history.EffectDiskError)):
		sentences = append(sentences, "The last file calls: "+e.Event.Calls+".")
	}
	if len(unsynced) > 0 {
		sentences = append(sentences, fmt.Sprintf("No node synced %s while serving, in the whole run.", prose.List(unsynced)))
	}
	if note := realStates(run.Test.Disk, argsOf(run, e)["loss"], e.Calls); note != "" {
		sentences = append(sentences, note)
	}
	return sentences
}

// describeCall describes a file call: "write log ×12 (lost)".
func describeCall(c history.FileCall) string {
	text := c.Call + " " + c.File
	if c.File == "." {
		text = c.Call + " the data directory"
	}
	if c.To != "" {
		text += " to " + c.To
	}
	if c.Count > 1 {
		text += fmt.Sprintf(" ×%d", c.Count)
	}
	if c.Fate != "" && c.Fate != "kept" {
		text += " (" + c.Fate + ")"
	}
	return text
}

// neverSynced reports whether the run's crash points show many writes to a file while serving, and
// no sync of it. A few writes may just have been waiting for theirs.
func neverSynced(run *history.Run, file string) bool {
	const many = 10
	writes := 0
	for _, p := range run.Points {
		pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(p.Path), "#", ".+") + "$"
		if matched, _ := regexp.MatchString(pattern, file); !matched || p.Stage != history.StageServing {
			continue
		}
		if p.Call == "sync" {
			return false
		}
		if p.Call == "write" && p.When == history.OnBefore {
			writes += p.Count
		}
	}
	return writes >= many && len(run.Points) < history.MaxCrashPoints
}

// Holds returns the holds that may explain a violation at some time, in a run whose held places are
// named: the last few before it during which another thread ran, or else just the last few.
// Among the many places of other runs, any choice would be a guess.
func Holds(run *history.Run, at time.Duration, most int) []history.Hold {
	if !run.Test.NamesHolds() {
		return nil
	}
	holds := slices.DeleteFunc(slices.Clone(run.Holds), func(h history.Hold) bool { return h.Time > at })
	if overtaken := slices.DeleteFunc(slices.Clone(holds), func(h history.Hold) bool { return len(h.Meanwhile) == 0 }); len(overtaken) > 0 {
		holds = overtaken
	}
	return holds[max(0, len(holds)-most):]
}
