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
	"rift/internal/history/logline"
	"rift/internal/prose"
)

// A Trace is a stack trace in a node's log.
type Trace struct {
	Node  string
	At    time.Duration
	Call  string // the innermost one outside libraries, such as "transfer (app.py:52)"
	Error string // the line that says what went wrong; may be empty
}

// Traces returns the first stack trace from each call that the nodes logged while an anomaly came
// about. If there are many, it returns none, since any choice among them would be a guess. It also
// returns none for a crash, which has its own.
func Traces(run *history.Run, a checker.Anomaly, logs []logline.Log) (all []Trace) {
	const most = 2
	faults, p := injected(run), periodOf(run, a)
	if len(a.Ops) == 0 && a.Observed == 0 {
		return nil
	}
	from := p.from
	if at := slices.IndexFunc(run.Phases, func(p history.Phase) bool { return p.Name == history.MainPhase }); at >= 0 {
		from = max(from, run.Phases[at].Start)
	}
	if len(faults) > 0 && len(a.Ops) == 0 {
		from = max(from, faults[0].Time-time.Second) // logs may state whole seconds
	}
	for _, log := range logs {
		all = append(all, TracesIn(log, from, p.to)...)
	}
	slices.SortStableFunc(all, func(a, b Trace) int { return cmp.Compare(a.At, b.At) })
	var distinct []Trace
	for _, t := range all {
		if !slices.ContainsFunc(distinct, func(other Trace) bool { return other.Call == t.Call }) {
			distinct = append(distinct, t)
		}
		if len(distinct) > most {
			return nil
		}
	}
	return distinct
}

func (t Trace) event(test history.Test) event {
	const limit = 160
	text := fmt.Sprintf("At %s, %s logged a stack trace from %s", prose.Moment(t.At), test.Label(t.Node), t.Call)
	if t.Error == "" {
		return event{t.At, text + "."}
	}
	return event{t.At, text + ": " + endSentence(t.Error, limit)}
}

// TracesIn returns the stack traces that begin within a period of a log.
func TracesIn(log logline.Log, from, to time.Duration) (all []Trace) {
	lines := log.Lines
	for start := 0; start < len(lines); start++ {
		first, end := lines[start], start
		var texts []string
		for ; first.Timed && from <= first.At && first.At <= to && inTrace(lines[end:]); end++ {
			texts = append(texts, lines[end].Text)
		}
		if own := frames(slices.DeleteFunc(texts, library.MatchString)); len(own) > 0 {
			all = append(all, Trace{log.Node, first.At, own[0].String(), errorAround(lines, start, end)})
		}
		start = end
	}
	return all
}

// inTrace reports whether the first of some lines may belong to a stack trace.
func inTrace(lines []logline.Line) bool {
	return len(lines) > 0 && isIndented(lines[0].Text) || len(lines) > 1 && goLine.MatchString(lines[1].Text)
}

func isIndented(line string) bool {
	return strings.HasPrefix(line, " ") || strings.HasPrefix(line, "\t")
}

// library matches the lines of a stack trace that name a file of a library or a runtime.
var library = regexp.MustCompile(`/(site-packages|dist-packages|node_modules|pkg/mod|lib/python[\d.]+)/|[ (]node:`)

// goHeader matches the lines between the error of a Go program and its stack trace.
var goHeader = regexp.MustCompile(`^(goroutine \d|\[signal )`)

// errorAround returns the error of the stack trace in lines[start:end]. Python prints it below the
// trace, and the other runtimes above.
func errorAround(lines []logline.Line, start, end int) string {
	at := start - 1
	if pythonFrame.MatchString(lines[start].Text) {
		at = end
	}
	for at >= 0 && at < start && goHeader.MatchString(lines[at].Text) {
		at--
	}
	if at < 0 || at >= len(lines) {
		return ""
	}
	return strings.TrimSpace(logline.TrimTimestamp(lines[at].Text))
}
