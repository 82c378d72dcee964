package page

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/prose"
	"rift/reports/internal/blame"
	"rift/reports/internal/moment"
)

// Violation is an anomaly with its suspect and the operations that prove it.
type Violation struct {
	checker.Anomaly
	Number   int
	InReason bool // the report's reason quotes its summary
	Suspect  blame.Suspect
	Time     string   // "7.815 s to 7.821 s"; empty if it is not known
	Faults   string   // the faults active at that time; empty if the time is unknown
	LeadUp   []string // see finding.LeadUp
	Alike    []alike
	Rows     []row
}

// alike is another violation of the same cause.
type alike struct {
	Number int
	Text   string // its key, or else its kind
}

// Keyed reports whether the operations have keys.
func (v Violation) Keyed() bool {
	return slices.ContainsFunc(v.Rows, func(r row) bool { return r.Key != "" })
}

// row is one operation of a violation, as text.
type row struct {
	Index, Process     int
	Node, Key          string
	Name               string // in the proof: "T1"; most have none
	Label, Type, Error string
	Invoked, Took      string
	From, To           time.Duration
	Order              int // its position in the linearization, from 1; 0: not part of it
	Stuck              bool
}

// focus is the part of the timeline that shows one violation.
type focus struct {
	Kind       string `json:"kind"`
	Key        string `json:"key"`
	Ops        []int  `json:"ops"`
	Stuck      []int  `json:"stuck"`
	Linearized []int  `json:"linearized"` // the end of the linearization
	First      int    `json:"first"`      // the position of the first of them
	// the time after which no linearization exists; -1: not known
	At int64 `json:"at"`
	// the part of the run to show; -1: no operation is known
	From   int64           `json:"from"`
	To     int64           `json:"to"`
	Began  int64           `json:"-"`    // when the first of its operations was invoked
	When   int64           `json:"when"` // when the last of them completed
	Arrows []checker.Arrow `json:"arrows"`
	// what the proof calls some of the operations
	Names []checker.OpName `json:"names"`
	Marks []moment.Mark    `json:"marks"` // the page opens at the first
	Check *failedCheck     `json:"check,omitempty"`
}

// rows returns the operations that show the anomaly, in the order of invocation.
func rows(ops []history.Operation, a checker.Anomaly) []row {
	order := make(map[int]int)
	stuck := []int{}
	if a.Frontier != nil {
		stuck = a.Frontier.Stuck
		for i, index := range a.Frontier.Linearized {
			order[index] = i + 1
		}
	}
	list := slices.Sorted(slices.Values(ProofOf(a)))
	var out []row
	for _, at := range blame.Positions(ops, slices.Compact(list)) {
		o := &ops[at]
		took, to := "never returned", o.Invoked
		if o.Completed != history.Never {
			took, to = prose.Seconds(o.Completed-o.Invoked), o.Completed
		}
		name, text := "", prose.Label(o)
		if n := slices.IndexFunc(a.Names, func(n checker.OpName) bool { return n.Op == o.Index }); n >= 0 {
			name, text = a.Names[n].Name, a.Names[n].Did
		}
		out = append(out, row{
			Index: o.Index, Process: o.Process, Node: o.Node, Key: o.Key, Name: name, Label: text, Type: o.Type.String(), Error: o.Error,
			Invoked: prose.Seconds(o.Invoked), Took: took, From: o.Invoked, To: to, Order: order[o.Index], Stuck: slices.Contains(stuck, o.Index),
		})
	}
	return out
}

// newFocus returns the anomaly's part of the run: from the first of its operations to the last,
// with a margin.
func newFocus(ops []history.Operation, a checker.Anomaly) focus {
	f := focus{
		Kind: a.Kind, Key: a.Key, Ops: orEmpty(a.Ops), Arrows: orEmpty(a.Arrows), Names: orEmpty(a.Names),
		Stuck: []int{}, Linearized: []int{}, First: 1, At: -1, From: -1,
	}
	for _, at := range blame.Positions(ops, ProofOf(a)) {
		o := &ops[at]
		end := int64(o.Invoked)
		if o.Completed != history.Never {
			end = int64(o.Completed)
		}
		if f.From < 0 {
			f.From = int64(o.Invoked)
		}
		f.From, f.To = min(f.From, int64(o.Invoked)), max(f.To, end)
	}
	if f.From < 0 {
		return f
	}
	f.Began, f.When = f.From, f.To
	margin := max((f.To-f.From)/6, int64(time.Millisecond))
	f.From, f.To = max(0, f.From-margin), f.To+2*margin // leave room for the last label
	if a.Frontier != nil {
		f.Stuck = orEmpty(a.Frontier.Stuck)
		f.At = stop(ops, f.Stuck)
		from := max(0, len(a.Frontier.Linearized)-nearOps)
		f.Linearized, f.First = orEmpty(a.Frontier.Linearized[from:]), from+1
	}
	return f
}

// stop returns the time by which one of the stuck operations must have taken effect. That is the
// first of their completions.
func stop(ops []history.Operation, stuck []int) int64 {
	first := int64(-1)
	for _, at := range blame.Positions(ops, stuck) {
		if ops[at].Completed == history.Never {
			continue
		}
		if end := int64(ops[at].Completed); first < 0 || end < first {
			first = end
		}
	}
	return first
}

func orEmpty[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

// exchangeLines returns the requests and responses of an anomaly's operations, as lines of text.
func exchangeLines(a checker.Anomaly) (lines []string) {
	width := 0
	for _, e := range a.Exchanges {
		width = max(width, len(strconv.Itoa(e.Op))+2)
	}
	for _, e := range a.Exchanges {
		label := "#" + strconv.Itoa(e.Op)
		for _, call := range e.Calls {
			for _, line := range call.Lines() {
				lines = append(lines, label+strings.Repeat(" ", width-len(label))+prose.Visible(line))
				label = ""
			}
		}
	}
	return lines
}

// Exchanged returns the requests and responses of the violation's operations, as text.
func (v Violation) Exchanged() string { return strings.Join(exchangeLines(v.Anomaly), "\n") }
