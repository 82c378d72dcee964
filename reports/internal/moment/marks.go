// Package moment finds the moments of a run at which its report should open, and follows operations
// through the messages that the run has recorded.
package moment

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/logline"
	"rift/internal/prose"
	"rift/internal/search/ledger/finding"
	"rift/reports/internal/blame"
	"rift/reports/internal/fault"
)

// A Kind says what happened at a [Mark].
type Kind string

// The kinds of marks.
const (
	Violation Kind = "violation" // the failing operation, the crash or the failed check
	Operation Kind = "operation" // another one that is part of the violation, or that a fault hit
	Fault     Kind = "fault"
	Hold      Kind = "hold" // of a thread
)

// A Mark is a moment that helps to explain a violation.
type Mark struct {
	Kind  Kind          `json:"kind"`
	At    time.Duration `json:"at"`
	Label string        `json:"label"`
	Text  string        `json:"text,omitempty"` // what else is known
	Op    *int          `json:"op,omitempty"`   // the index of its invocation
	Fault int           `json:"fault,omitempty"`
	// Began is when its operation was invoked, or else At.
	Began time.Duration `json:"-"`
	// LastSuccess means that it stands for the beginning of an outage, which nothing records.
	LastSuccess bool `json:"-"`
}

// Limits on the marks of one violation.
const (
	maxOperations = 3
	maxLabel      = 48
)

// A Run is what marks are found in.
type Run struct {
	*history.Run
	Ops    []history.Operation
	Faults []fault.Band
	Logs   []logline.Log
}

// Marks returns the marks of a violation. The first is where its report opens. logged is when a
// node logged the violation, or 0. There are no marks if its time is unknown.
func (r Run) Marks(a checker.Anomaly, logged time.Duration) []Mark {
	const maxHolds = 2
	marks := r.ofAnomaly(a, logged)
	if marks == nil {
		return nil
	}
	for _, h := range finding.Holds(r.Run, marks[0].At, maxHolds) {
		marks = append(marks, instant(Hold, h.Time, "a thread waits "+prose.Seconds(h.For), h.String()))
	}
	return marks
}

func (r Run) ofAnomaly(a checker.Anomaly, logged time.Duration) []Mark {
	if a.Observed > 0 {
		return r.ofCheck(a)
	}
	if marks := r.ofOperations(a); marks != nil {
		return marks
	}
	if a.Node == "" && blame.IsOutage(a.Kind) {
		return r.ofOutage(a)
	}
	mark, ok := r.ofCommand()
	if !ok {
		mark, ok = r.ofNode(a, logged)
	}
	if !ok {
		return nil
	}
	return append([]Mark{mark}, r.faultsBetween(mark.At, mark.At)...)
}

func instant(kind Kind, at time.Duration, label, text string) Mark {
	return Mark{Kind: kind, At: at, Began: at, Label: label, Text: text}
}

// end returns when an operation completed, or else when it was invoked.
func end(o *history.Operation) time.Duration {
	if o.Completed == history.Never {
		return o.Invoked
	}
	return o.Completed
}

func operationMark(kind Kind, o *history.Operation) Mark {
	label := fmt.Sprintf("#%d %s", o.Index, prose.Clip(prose.Label(o), maxLabel))
	return Mark{Kind: kind, At: end(o), Began: o.Invoked, Label: label, Op: &o.Index}
}

// ofOperations marks the operation that ended a violation, a few others, and the faults.
func (r Run) ofOperations(a checker.Anomaly) (marks []Mark) {
	byEnd := func(indexes []int) []int {
		return slices.SortedFunc(slices.Values(blame.Positions(r.Ops, indexes)), func(i, j int) int {
			return cmp.Or(cmp.Compare(end(&r.Ops[i]), end(&r.Ops[j])), i-j)
		})
	}
	others := byEnd(a.Ops)
	failing := others[max(0, len(others)-1):]
	if a.Frontier != nil && len(a.Frontier.Stuck) > 0 {
		failing = byEnd(a.Frontier.Stuck)
	}
	if len(failing) == 0 {
		return nil
	}
	marks = []Mark{operationMark(Violation, &r.Ops[failing[0]])}
	from := marks[0].Began
	for _, at := range slices.Backward(others) {
		if at != failing[0] && len(marks) < maxOperations {
			marks, from = append(marks, operationMark(Operation, &r.Ops[at])), min(from, r.Ops[at].Invoked)
		}
	}
	return append(marks, r.faultsBetween(from, marks[0].At)...)
}

// faultsBetween marks the first and the last fault that began in a period, or else the last before.
func (r Run) faultsBetween(from, to time.Duration) (marks []Mark) {
	var first, last *fault.Band
	for i, b := range r.Faults {
		if at := time.Duration(b.From); at <= to && b.State == fault.Proven {
			if last = &r.Faults[i]; at >= from {
				first = cmp.Or(first, last)
			}
		}
	}
	for _, b := range slices.Compact([]*fault.Band{first, last}) {
		if b != nil {
			marks = append(marks, faultMark(b))
		}
	}
	return marks
}

func faultMark(b *fault.Band) Mark {
	m := instant(Fault, time.Duration(b.From), prose.Clip(b.Label, maxLabel), "")
	m.Fault = b.ID
	return m
}

// ofCheck marks a failed check, which names no operation. Before it come the operations that faults
// hit since the last two times that it held, because the damage may take a while to show.
func (r Run) ofCheck(a checker.Anomaly) []Mark {
	name, ended := "", a.Observed
	if at := slices.IndexFunc(r.Observations, func(o history.Observation) bool { return o.Start == a.Observed }); at >= 0 {
		name, ended = r.Observations[at].Check, r.Observations[at].End
	}
	var since, held time.Duration
	for _, o := range r.Observations {
		if o.Check == name && o.Start < a.Observed && o.Error == "" && o.Phase != history.FinalPhase {
			since, held = held, o.Start
		}
	}
	check := Mark{Kind: Violation, At: ended, Began: a.Observed, Label: strings.TrimSpace("check "+name) + " fails", Text: a.Summary}
	if marks := r.ofHits(since, ended); marks != nil {
		return append(marks, check)
	}
	return append([]Mark{check}, r.faultsBetween(held, ended)...)
}

// ofHits marks a few operations that faults hit in a period, each with its fault, or else the last
// one before it. Those during which a node logged a stack trace come first.
func (r Run) ofHits(from, to time.Duration) (marks []Mark) {
	var traced, others [][]Mark
	seen := make(map[int]bool)
	for i, b := range slices.Backward(r.Faults) {
		if at := time.Duration(b.From); at > to || at < from && len(seen) > 0 {
			continue
		}
		o := r.hitBy(b)
		if o == nil || seen[o.Index] {
			continue
		}
		hit := operationMark(Operation, o)
		hit.Text, seen[o.Index] = fmt.Sprintf("It was in progress when fault %d began, and did not succeed.", b.ID), true
		if pair := []Mark{hit, faultMark(&r.Faults[i])}; r.tracedDuring(o) {
			traced = append(traced, pair)
		} else {
			others = append(others, pair)
		}
	}
	slices.Reverse(traced)
	slices.Reverse(others)
	all := append(traced, others...)
	return slices.Concat(all[:min(len(all), maxOperations)]...)
}

// tracedDuring reports whether an operation's node logged a stack trace while it was in progress.
func (r Run) tracedDuring(o *history.Operation) bool {
	from := o.Invoked.Truncate(time.Millisecond) // as logs state times
	return slices.ContainsFunc(r.Logs, func(l logline.Log) bool { return l.Node == o.Node && len(finding.TracesIn(l, from, end(o))) > 0 })
}

// hitBy returns the operation that was in progress when a fault began and then did not succeed, or
// nil. Of several, it returns the first to end.
func (r Run) hitBy(b fault.Band) (hit *history.Operation) {
	at := time.Duration(b.From)
	for i := 0; i < len(r.Ops) && r.Ops[i].Invoked <= at && b.State == fault.Proven; i++ {
		o := &r.Ops[i]
		if o.Type == history.OK || o.Completed < at {
			continue
		}
		// An unknown outcome is a surer sign of a fault than a refusal is.
		if hit == nil || o.Pending() && !hit.Pending() || o.Pending() == hit.Pending() && o.Completed < hit.Completed {
			hit = o
		}
	}
	return hit
}

// ofCommand marks the end of a command or its check that has failed.
func (r Run) ofCommand() (Mark, bool) {
	for _, e := range slices.Backward(r.Executions) {
		who := "the command"
		if e.Check {
			who = "the check"
		}
		switch {
		case e.Hang != "":
			return instant(Violation, e.End, who+" hangs", e.Hang), true
		case e.Failed():
			return instant(Violation, e.End, who+" exits with "+history.NodeExit{Code: e.Code}.Status(), ""), true
		}
	}
	return Mark{}, false
}

// Recorded returns the time that the checkers have recorded for an anomaly, or 0 if they know only
// that it had occurred by the end of the run.
func (r Run) Recorded(a checker.Anomaly) time.Duration {
	if a.Time == history.Never || a.Time == r.Length() {
		return 0
	}
	return a.Time
}

// ofOutage marks the last success before an outage of the whole system, and its end if it had one.
func (r Run) ofOutage(a checker.Anomaly) []Mark {
	until := cmp.Or(r.Recorded(a), history.Never)
	var last time.Duration
	for i := range r.Ops {
		if o := &r.Ops[i]; o.Type == history.OK && o.Completed < until {
			last = max(last, o.Completed)
		}
	}
	var marks []Mark
	if last > 0 {
		marks = append(marks, lastSuccess(last, "before the outage", a))
	}
	if until != history.Never {
		marks = append(marks, instant(Violation, until, "the outage ends", a.Summary))
	}
	if marks == nil {
		return nil
	}
	// The fault that stops a system may begin a moment after its last success.
	return append(marks, r.faultsBetween(last, min(until, last+blame.Recent))...)
}

// ofNode marks when a node logged a violation, or else the recorded time of the violation. If
// neither is known, it marks when the node went down or began to hang.
func (r Run) ofNode(a checker.Anomaly, logged time.Duration) (Mark, bool) {
	const exitsWithin = time.Second // of its last words
	own := lists.Filter(r.Exits, func(e history.NodeExit) bool { return e.Node == a.Node })
	crashes := lists.Filter(own, func(e history.NodeExit) bool {
		return e.Code != 0 && e.Signal() != "SIGKILL" && e.Signal() != "SIGTERM"
	})
	if logged > 0 {
		// A line may get its time only after the exit, so the nearest one on either side counts.
		slices.SortStableFunc(crashes, func(x, y history.NodeExit) int { return cmp.Compare((x.Time - logged).Abs(), (y.Time - logged).Abs()) })
		if len(crashes) > 0 && (crashes[0].Time-logged).Abs() < exitsWithin {
			return r.exitMark(crashes[0]), true
		}
		return instant(Violation, logged, cmp.Or(a.Node, "a node")+" logs the violation", a.Summary), true
	}
	if at := r.Recorded(a); at > 0 {
		if exit, ok := lists.Find(own, func(e history.NodeExit) bool { return e.Time == at }); ok {
			return r.exitMark(exit), true
		}
		return instant(Violation, at, prose.Kind(a.Kind), a.Summary), true
	}
	if a.Quote != "" && !a.Exited { // such as an assertion, which a crash says nothing about
		return Mark{}, false
	}
	var served time.Duration // a crash that the node has recovered from is not the one
	for i := range r.Ops {
		if o := &r.Ops[i]; o.Type == history.OK && o.Node == a.Node {
			served = max(served, o.Completed)
		}
	}
	crash, stayedDown := lists.Find(crashes, func(e history.NodeExit) bool { return e.Time >= served })
	hang, hangs := lists.Find(r.Stacks, func(d history.StackDump) bool { return d.Node == a.Node && d.Signal == "" })
	switch {
	case hangs && (!stayedDown || a.Kind == blame.NoRecovery && !a.Exited):
		return instant(Violation, hang.Time, a.Node+" hangs", r.stackAt(a.Node, hang.Time)), true
	case stayedDown:
		return r.exitMark(crash), true
	case blame.IsOutage(a.Kind) && served > 0:
		return lastSuccess(served, "on "+a.Node, a), true
	case len(crashes) > 0:
		return r.exitMark(crashes[len(crashes)-1]), true
	}
	return Mark{}, false
}

func lastSuccess(at time.Duration, where string, a checker.Anomaly) Mark {
	m := instant(Violation, at, "last success "+where, a.Summary)
	m.LastSuccess = true
	return m
}

func (r Run) exitMark(e history.NodeExit) Mark {
	return instant(Violation, e.Time, e.Node+" exits with "+e.Status(), r.stackAt(e.Node, e.Time))
}

// stackAt returns the last stack that was taken of a node up to some time, with a line for each
// call, or "".
func (r Run) stackAt(node string, at time.Duration) string {
	const maxFrames = 12
	var lines []string
	for _, d := range r.Stacks {
		if d.Node != node || d.Time > at || len(d.Threads) == 0 {
			continue
		}
		lines = nil
		for _, f := range d.Threads[0].Frames[:min(len(d.Threads[0].Frames), maxFrames)] {
			lines = append(lines, strings.TrimSpace(cmp.Or(f.Function, fmt.Sprintf("%#x", f.Address))+"  "+cmp.Or(f.Line, f.File)))
		}
	}
	return strings.Join(lines, "\n")
}
