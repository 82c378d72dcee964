package linear

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"strings"

	"rift/checker/internal/decode"
	"rift/checker/internal/timeline"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
)

const (
	maxContext    = 200  // the most invocations shown around a violation
	maxEarlier    = 10   // of those, the most that ended before it began
	maxListed     = 8    // the most operations in a summary
	maxLinearized = 1000 // the most operations kept from the end of the longest linearization
)

const rule = "Linearizability: each operation takes effect at one instant between its invocation and its completion. "

// cause is a violation before it is classified: the point at which no linearization of one key's
// operations can continue.
type cause struct {
	timeline.View
	model Model
	key   string
	spans []timeline.Span // all operations of the key
	proof []op            // the operations that prove it, if known; see decision
	finding
}

// anomaly explains a violation that the search has found.
func (c cause) anomaly() verdict.Anomaly {
	a, ok := c.classified()
	if !ok {
		a = c.located(c.unnamed())
	}
	a.Frontier = c.frontier()
	return a
}

// classified returns the model's own explanation of the culprit's response, if it has one.
func (c cause) classified() (a verdict.Anomaly, ok bool) {
	if c.model.explain == nil {
		return a, false
	}
	if a, ok = c.model.explain(c); !ok {
		return a, false
	}
	return c.located(a), true
}

// located adds the key, the node, the rule and the surrounding operations to an anomaly.
func (c cause) located(a verdict.Anomaly) verdict.Anomaly {
	a.Key, a.Node, a.Rule, a.Context = c.key, c.Operation(c.culprit).Node, rule+c.model.Doc, c.context(a.Ops)
	return a
}

// stated explains a violation with a shortcut's own reason and operations.
func (c cause) stated(reason string, shown []timeline.Span) verdict.Anomaly {
	a := verdict.Anomaly{Kind: "nonlinearizable"}
	if !slices.Contains(shown, c.culprit) {
		c.culprit = slices.MaxFunc(shown, func(a, b timeline.Span) int {
			return cmp.Compare(lastEnd([]timeline.Span{a}), lastEnd([]timeline.Span{b}))
		})
	}
	for _, s := range shown[max(0, len(shown)-maxContext):] {
		s.End = c.completion(s)
		a.Ops, a.Steps = append(a.Ops, int(s.Start)), append(a.Steps, describe(c.Operation(s)))
	}
	listed := strings.Join(a.Steps[max(0, len(a.Steps)-maxListed):], "; ")
	if more := len(shown) - maxListed; more > 0 {
		listed += "; and " + words.Count(more, "earlier operation")
	}
	a.Summary = fmt.Sprintf("%s is not linearizable: %s: %s.", words.Capital(c.object()), reason, listed)
	for i := range a.Steps {
		a.Steps[i] += "."
	}
	return c.located(a)
}

// completion returns the recorded completion of the operation that s starts with.
func (c cause) completion(s timeline.Span) int32 {
	return c.spans[sort.Search(len(c.spans), func(i int) bool { return c.spans[i].Start >= s.Start })].End
}

// describe describes an operation with its result, also if that is null.
func describe(o history.Operation) string {
	s := words.Describe(o)
	if o.Type != history.OK || decode.Text(o.Output) != decode.Null {
		return s
	}
	result := map[string]string{
		"pop": "found the stack empty", "dequeue": "found the queue empty", "poll": "found the queue empty",
		"get": "returned null for get",
	}[o.F]
	if result == "" {
		return s
	}
	return words.Who(o) + " " + result + s[strings.LastIndex(s, " (process "):]
}

// unnamed reports what the search found: the possible states, and the response that none explains.
func (c cause) unnamed() verdict.Anomaly {
	x := c.Operation(c.culprit)
	a := verdict.Anomaly{Kind: "nonlinearizable", Ops: []int{int(c.culprit.Start)}}
	a.Summary = fmt.Sprintf("%s is not linearizable: %s", words.Capital(c.object()), describe(x))
	a.Steps = []string{"The operation: " + describe(x) + "."}
	if len(c.states) > 0 {
		a.Summary += ", but in every linearization of the earlier operations, " + c.possible()
		a.Steps = append(a.Steps, "In every linearization of the operations that completed before it, "+c.possible()+".")
	}
	a.Summary += "."
	var others []string
	for _, s := range c.stuck {
		if s != c.culprit {
			a.Ops = append(a.Ops, int(s.Start))
			others = append(others, describe(c.Operation(s)))
		}
	}
	if len(others) > 0 {
		a.Steps = append(a.Steps, "These concurrent operations cannot explain it either: "+strings.Join(others, "; ")+".")
	}
	sort.Ints(a.Ops)
	return a
}

// object returns the name of the key in messages.
func (c cause) object() string {
	if c.key == "" {
		return "the " + c.model.Name
	}
	return "key " + c.key
}

// possible describes the possible states at the point where the search is stuck.
func (c cause) possible() string {
	words := lists.Map(c.states, c.model.describe)
	sort.Strings(words)
	const few = 8
	if len(words) > few {
		words = append(words[:few], fmt.Sprintf("%d more states", len(words)-few))
	}
	return strings.Join(words, " or ")
}

func (c cause) frontier() *verdict.Frontier {
	f := &verdict.Frontier{Stuck: invocations(c.stuck), State: c.possible()}
	from := max(0, len(c.order)-maxLinearized)
	f.Linearized, f.Earlier = invocations(c.order[from:]), from
	return f
}

// context lists the key's operations that ran between the earliest of ops and the culprit's
// completion, and a few that ended before.
func (c cause) context(ops []int) []int {
	start := slices.Min(ops)
	var around []int
	for k, earlier := len(c.spans)-1, 0; k >= 0 && len(around) < maxContext && earlier < maxEarlier; k-- {
		s := c.spans[k]
		if s.Start > c.culprit.End || slices.Contains(ops, int(s.Start)) {
			continue
		}
		if int(s.End) < start {
			earlier++
		}
		around = append(around, int(s.Start))
	}
	slices.Reverse(around)
	return around
}

func invocations(spans []timeline.Span) []int {
	return lists.Map(spans, func(s timeline.Span) int { return int(s.Start) })
}

// operations returns the key's operations, split by whether they were invoked before the culprit
// completed.
func (c cause) operations() (before, later []history.Operation) {
	for _, s := range c.spans {
		if s.Start < c.culprit.End {
			before = append(before, c.Operation(s))
		} else {
			later = append(later, c.Operation(s))
		}
	}
	return before, later
}
