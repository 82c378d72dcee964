package finding

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/lists"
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

// A period is the part of a run in which an anomaly came about.
type period struct {
	from, to time.Duration
	// These are nil unless the anomaly's last operation contradicts an acknowledged change.
	ack, last *history.Operation
}

func periodOf(run *history.Run, a checker.Anomaly) period {
	ops := operations(run.History, a.Ops)
	switch {
	case len(ops) == 0 && a.Observed > 0:
		return period{to: a.Observed}
	case a.Disagreement() > 0:
		return period{to: a.Disagreement()}
	case len(ops) == 0 && a.Node != "":
		from, to := downfall(run, a.Node)
		return period{from: from, to: to}
	case len(ops) == 0:
		return period{to: history.Never}
	}
	last := slices.MaxFunc(ops, func(a, b history.Operation) int { return cmp.Compare(a.Invoked, b.Invoked) })
	ack, ok := acknowledged(run.Test, ops, last)
	if !ok {
		return period{from: ops[0].Invoked - leadTime, to: last.Completed}
	}
	p := period{from: ack.Invoked, to: last.Completed, ack: &ack, last: &last}
	if len(faultEvents(run, p, nil)) == 0 { // a fault may have hit an earlier operation
		p.from = ops[0].Invoked
	}
	return p
}

// LeadUp says what led to an anomaly, in order: what a client was told, which faults hit where and
// what they lost, whether a node exited or logged one of the given stack traces, and which threads
// were held. It states only what the run has recorded.
func LeadUp(run *history.Run, a checker.Anomaly, traces []Trace) (sentences []string) {
	if run.Test.Exec != nil {
		return execLeadUp(run)
	}
	p := periodOf(run, a)
	events := faultEvents(run, p, keyFaults(run, a, p))
	var acks []event
	if p.ack != nil {
		acks = []event{acknowledgement(run, *p.ack)}
		events = append(events, firstExit(run, p.ack.Completed, p.last.Invoked)...)
	}
	for _, t := range traces {
		events = append(events, t.event(run.Test))
	}
	if a.Observed > 0 {
		events = append(events, unknownOutcomes(run, p.to)...)
	}
	for _, h := range Holds(run, p.to, maxHolds) {
		events = append(events, event{h.Time, h.String()})
	}
	if len(events) > 0 { // or the violation says it all
		events = append(acks, events...)
	}
	slices.SortStableFunc(events, func(a, b event) int { return cmp.Compare(a.at, b.at) })
	for _, e := range events {
		sentences = append(sentences, e.text)
	}
	if crash := crashOf(run, a); crash != "" {
		sentences = append(sentences, crash)
	}
	return sentences
}

// crashOf says where the node of an anomaly crashed, and what it logged last unless the anomaly
// quotes that. It returns "" if neither is known.
func crashOf(run *history.Run, a checker.Anomaly) string {
	if stack := frames(a.Steps); len(stack) > 0 {
		calls := lists.Map(stack[:min(len(stack), maxFrames)], frame.String)
		return fmt.Sprintf("%s failed in %s.", cmp.Or(a.Node, "A node"), strings.Join(calls, ", called from "))
	}
	text := crashSentence(run, a)
	if e, exited := Exit(run, a); exited && len(a.Ops) == 0 && !strings.Contains(a.Summary, e.LastLine(run.Logs)) {
		text = strings.TrimSpace(text + lastLine(run, e))
	}
	return text
}

// exitOf returns the Exit of the failure with an anomaly.
func exitOf(run *history.Run, a checker.Anomaly) string {
	if run.Test.Exec != nil {
		return ""
	}
	if p := periodOf(run, a); p.ack != nil {
		return lists.Join(firstExit(run, p.ack.Completed, p.last.Invoked), "", func(e event) string { return e.text })
	}
	return crashOf(run, a)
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
			o.Node = cmp.Or(out.Node, in.Node) // the client may have been redirected
		}
		ops = append(ops, o)
	}
	return ops
}

// openWatch is a function that changes nothing, and that a client may complete by itself.
const openWatch = "open-watch"

// acknowledged returns the last change among some operations that had succeeded before another
// began.
func acknowledged(t history.Test, ops []history.Operation, before history.Operation) (history.Operation, bool) {
	for _, o := range slices.Backward(ops) {
		if o.Type == history.OK && o.Completed <= before.Invoked && !t.IsRead(o.F) && o.F != openWatch {
			return o, true
		}
	}
	return history.Operation{}, false
}

// acknowledgement describes a change that succeeded. A history has the time at which the client
// received the response, and a fault may have stopped the node since it sent that.
func acknowledgement(run *history.Run, o history.Operation) event {
	what := cmp.Or(o.Node, "the store") + " acknowledged " + prose.Label(&o)
	if o.Key != "" {
		what += " on key " + o.Key
	}
	for _, e := range injected(run) {
		inFlight := o.Invoked <= e.Time+e.Took && e.Time <= o.Completed && o.Completed <= healOf(run, e).Time
		if inFlight && e.Has(history.EffectDown) && slices.Contains(e.Nodes, o.Node) {
			return event{e.Time, fmt.Sprintf("Just before it was stopped, %s. The response reached the client at %s.", what, prose.Moment(o.Completed))}
		}
	}
	return event{o.Completed, fmt.Sprintf("At %s, %s.", prose.Moment(o.Completed), what)}
}

// unknownOutcomes describes the changes that ended without a definite result before some time,
// unless there are many. An application's invariant usually breaks in such an operation.
func unknownOutcomes(run *history.Run, before time.Duration) (events []event) {
	const most, limit = 2, 120
	invoked := make(map[int]history.Op)
	for _, op := range run.History {
		switch {
		case op.Time > before:
			return events
		case op.Nemesis():
		case op.Type == history.Invoke:
			invoked[op.Process] = op
		case op.Type == history.Info && !run.Test.IsRead(op.F) && len(events) == most:
			return nil
		case op.Type == history.Info && !run.Test.IsRead(op.F):
			call := strings.TrimSpace(op.F + " " + prose.Clip(string(invoked[op.Process].Value), limit))
			text := fmt.Sprintf("At %s, %s ended with an unknown outcome: ", prose.Moment(op.Time), call)
			events = append(events, event{op.Time, text + endSentence(cmp.Or(op.Error, "no response"), limit/2)})
		}
	}
	return events
}

// endSentence returns the start of some quoted words, as the end of a sentence.
func endSentence(words string, runes int) string {
	if short := prose.Clip(words, runes); short != words {
		return short
	}
	return strings.TrimSuffix(words, ".") + "."
}

// failed reports whether a node exited by itself with an error.
func failed(e history.NodeExit) bool {
	return e.Code != 0 && e.Signal() != "SIGKILL" && e.Signal() != "SIGTERM"
}

// firstExit describes the first time in a period that a node exited by itself, if there is one.
func firstExit(run *history.Run, from, to time.Duration) []event {
	at := slices.IndexFunc(run.Exits, func(e history.NodeExit) bool { return failed(e) && from <= e.Time && e.Time <= to })
	if at < 0 {
		return nil
	}
	e := run.Exits[at]
	return []event{{e.Time, fmt.Sprintf("At %s, %s exited by itself with %s.%s", prose.Moment(e.Time), e.Node, e.Status(), lastLine(run, e))}}
}

// lastLine returns a space and a sentence with what a node logged last before it exited, or "".
func lastLine(run *history.Run, e history.NodeExit) string {
	const limit = 200
	line := e.LastLine(run.Logs)
	if line == "" || isIndented(line) { // that is the end of a stack trace
		return ""
	}
	return fmt.Sprintf(" The last line that %s logged before it exited: %s", e.Node, prose.Clip(line, limit))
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
