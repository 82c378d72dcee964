// Package breach collects the anomalies that a checker finds, and turns them into its result.
package breach

import (
	"fmt"
	"slices"

	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
)

// Guarantee is a rule that a checker enforces, with the kind of anomaly that violates it.
type Guarantee struct {
	Kind, Rule string
	// Breaks has the rows of the table of guarantees that such an anomaly violates.
	Breaks []history.Guarantee
}

// The values of [Guarantee.Breaks].
var (
	Writes            = []history.Guarantee{history.WritesSurvive}
	WritesAndReplicas = []history.Guarantee{history.WritesSurvive, history.ReplicasAgree}
	Reads             = []history.Guarantee{history.ReadsCurrent}
	Isolation         = []history.Guarantee{history.Isolation}
	Results           = []history.Guarantee{history.OtherResults}
	// Checked stands for what the result checks in any workload; see [verdict.Result.Checks].
	Checked []history.Guarantee
)

// Breaking returns copies of some guarantees whose anomalies break other rows.
func Breaking(rows []history.Guarantee, guarantees []Guarantee) []Guarantee {
	return lists.Map(guarantees, func(g Guarantee) Guarantee { return Guarantee{Kind: g.Kind, Breaks: rows, Rule: g.Rule} })
}

// List collects one checker's anomalies. It keeps the first few of each kind, and counts all.
type List struct {
	Guarantees []Guarantee // most severe first
	few        map[string][]verdict.Anomaly
	Count      map[string]int
}

// New returns an empty list for the guarantees, which must be ordered most severe first.
func New(guarantees ...Guarantee) *List {
	return &List{Guarantees: guarantees, few: make(map[string][]verdict.Anomaly), Count: make(map[string]int)}
}

// Wants counts an anomaly of the kind, and reports whether it is one of the first few, which are
// explained.
func (b *List) Wants(kind string) bool {
	b.Count[kind]++
	return b.Count[kind] <= MaxExplained
}

// Add counts an anomaly, and explains it if it is one of the first few. The operations are its
// proof; the last one is the one with the wrong response.
func (b *List) Add(kind string, ops []history.Operation, format string, args ...any) {
	if b.Wants(kind) {
		b.Put(kind, ops, nil, fmt.Sprintf(format, args...))
	}
}

// Put adds an anomaly that Wants has already counted. If steps is nil, the proof describes each
// operation.
func (b *List) Put(kind string, ops []history.Operation, steps []string, summary string) {
	wrong := ops[len(ops)-1]
	a := AnomalyOf(kind, slices.Clone(ops), "%s", summary)
	a.Key, a.Node = wrong.Key, wrong.Node
	if steps != nil {
		a.Steps = steps
	}
	b.few[kind] = append(b.few[kind], a)
}

// Merge counts n anomalies of one kind, and explains them as one.
func (b *List) Merge(kind string, n int, a func() verdict.Anomaly) {
	b.Count[kind] += n
	if len(b.few[kind]) < MaxExplained {
		b.few[kind] = append(b.few[kind], a())
	}
}

// Total returns the number of anomalies of all kinds.
func (b *List) Total() (n int) {
	for _, c := range b.Count {
		n += c
	}
	return n
}

// Settle adds the anomalies to r. If there are any, it makes r invalid and returns true.
func (b *List) Settle(r *verdict.Result) bool {
	if r.Counts == nil {
		r.Counts = make(map[string]int)
	}
	for _, p := range b.Guarantees {
		for _, a := range b.few[p.Kind] {
			a.Rule, a.Breaks = p.Rule, p.Breaks
			r.Anomalies = append(r.Anomalies, a)
		}
		if n := b.Count[p.Kind]; n > 0 {
			r.Counts[p.Kind] = n
		}
	}
	if len(r.Anomalies) == 0 {
		return false
	}
	r.Verdict, r.Summary = verdict.Invalid, r.Anomalies[0].Summary
	if more := b.Total() - 1; more > 0 {
		r.Summary += fmt.Sprintf(" Found %s anomalies in total.", words.Thousands(more+1))
	}
	return true
}

// Pass makes a result valid, with a summary of what was tested.
func Pass(r *verdict.Result, format string, args ...any) {
	r.Verdict, r.Summary = verdict.Valid, fmt.Sprintf(format, args...)
}

// Unreadable returns the result for a history that cannot be checked.
func Unreadable(r verdict.Result, err error) verdict.Result {
	r.Verdict, r.Summary = verdict.Unknown, fmt.Sprintf("Cannot check the history: %v.", err)
	return r
}

// AnomalyOf returns an anomaly whose proof describes the operations in invocation order.
func AnomalyOf(kind string, ops []history.Operation, format string, args ...any) verdict.Anomaly {
	a := verdict.Anomaly{Kind: kind, Summary: fmt.Sprintf(format, args...)}
	slices.SortFunc(ops, func(a, b history.Operation) int { return a.Index - b.Index })
	for _, o := range slices.CompactFunc(ops, func(a, b history.Operation) bool { return a.Index == b.Index }) {
		a.Ops = append(a.Ops, o.Index)
		a.Steps = append(a.Steps, words.Describe(o)+".")
	}
	return a
}

// MaxExplained is how many anomalies of each kind are explained; the rest are only counted.
const MaxExplained = 4

// The kinds of anomaly that all register checkers share.
const (
	// an older value was read after a newer one was acknowledged or read
	StaleRead = "stale-read"
	LostWrite = "lost-write" // an acknowledged write vanished without ever being read
	// a read returned the value of a failed write, or of an indeterminate one that then vanished
	DirtyRead    = "dirty-read"
	PhantomValue = "phantom-value" // a read returned a value that was never written
	FutureRead   = "future-read"   // a read returned a value before its write was invoked
	CasViolation = "cas-violation" // a cas outcome contradicts the register's value
)

// SoundReads are the guarantees of every register, whatever its consistency model.
var SoundReads = []Guarantee{
	{Kind: PhantomValue, Breaks: Reads, Rule: "A read returns a value that was written, or the initial value."},
	{Kind: FutureRead, Breaks: Reads, Rule: "A read never returns a value before it is written."},
	{Kind: DirtyRead, Breaks: Reads, Rule: "A failed write has no effect, so no read returns its value."},
}
