// Package verdict defines what all checkers share: verdicts, results and their anomalies, and the
// report of a run. It also runs checkers in parallel.
//
// A verdict must be earned. [Valid] means that the guarantee was tested and held. A check that
// tested nothing, gave up or panicked is [Unknown], which is also the zero value. Budgets are
// counted in steps and bytes, never in seconds, so a history gets the same verdict on every
// machine.
//
// To write a checker, implement [Checker]. Start from a zero [Result], which is unknown, and set
// its verdict only once the history has shown something. Programs should rely on [Result.Checker],
// [Result.Verdict], [Anomaly.Kind] and [Result.Counts]. The sentences are for people, and their
// wording may change.
package verdict

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
)

// Verdict is the outcome of a check.
type Verdict uint8

// The verdicts. When they are merged, Invalid wins over Unknown, and Unknown over Valid.
const (
	Unknown Verdict = iota // the guarantee was not tested, or the check gave up
	Valid                  // the guarantee was tested and held
	Invalid                // the guarantee was violated
)

var verdictNames = [...]string{Unknown: "unknown", Valid: "valid", Invalid: "invalid"}

// String returns the verdict's name in results.json.
func (v Verdict) String() string {
	if int(v) >= len(verdictNames) {
		return fmt.Sprintf("verdict(%d)", uint8(v))
	}
	return verdictNames[v]
}

// MarshalText encodes the verdict as its name.
func (v Verdict) MarshalText() ([]byte, error) { return []byte(v.String()), nil }

// UnmarshalText decodes a verdict from its name.
func (v *Verdict) UnmarshalText(b []byte) error {
	for i, name := range verdictNames {
		if name == string(b) {
			*v = Verdict(i)
			return nil
		}
	}
	return fmt.Errorf("invalid verdict %q: must be valid, invalid or unknown", b)
}

// Merge combines verdicts. The result is invalid if any is invalid, valid if all are valid, and
// otherwise unknown. Merging no verdicts gives unknown.
func Merge(verdicts ...Verdict) Verdict {
	merged := Unknown
	for i, v := range verdicts {
		switch {
		case v == Invalid:
			return Invalid
		case i == 0:
			merged = v
		case v == Unknown:
			merged = Unknown
		}
	}
	return merged
}

// A Checker checks a history against one guarantee. Check must not modify or retain the history,
// and its result must depend only on the history and the checker's fields. If the context is
// canceled, the verdict is unknown.
type Checker interface {
	Check(ctx context.Context, h history.History) Result
}

// A Category says what a checker's violations show. Findings use it to tell whether the violations
// of several checkers are one failure. Without one, each kind of anomaly is a failure of its own.
type Category string

// The categories.
const (
	Data      Category = "data"      // clients saw a lost, stale or misordered write
	Replicas  Category = "replicas"  // the nodes' own states show such a write
	Outage    Category = "outage"    // the system did not serve when it should have
	Crash     Category = "crash"     // a node exited, or logged a fatal error
	Assertion Category = "assertion" // an assertion in the system's code failed
	Command   Category = "command"   // a command under test, one of its tests, or its check failed
)

// Result is the outcome of one checker, as stored in results.json.
type Result struct {
	// the checker's name: "linearizable", "set", "stats", ...
	Checker  string   `json:"checker"`
	Category Category `json:"category,omitempty"`
	// the guarantee that it checks in any workload, unless its category implies that
	Guarantee history.Guarantee `json:"guarantee,omitempty"`
	Verdict   Verdict           `json:"verdict"`
	// the verdict, explained in a sentence
	Summary string `json:"summary"`
	// for an unknown verdict, the change most likely to give a definite one
	Advice    string    `json:"advice,omitempty"`
	Method    string    `json:"method,omitempty"`    // the algorithm that reached the verdict
	Anomalies []Anomaly `json:"anomalies,omitempty"` // most severe first
	// figures by name; a name ends in its unit, if it has one
	Counts map[string]int `json:"counts,omitempty"`
	// how often the checker saw each feature of the test tried, and working; its Parts have their
	// own
	Exercised Exercised `json:"exercised,omitempty"`
	// tabular figures, such as outcomes by function
	Table *Table `json:"table,omitempty"`
	// the results that were merged into this one
	Parts []Result `json:"parts,omitempty"`
}

// Checks returns the guarantee that the result is about, or "" if that depends on the workload.
func (r Result) Checks() history.Guarantee {
	switch r.Category {
	case Replicas:
		return history.ReplicasAgree
	case Crash:
		return history.NoCrashes
	case Outage:
		return history.ServiceReturns
	case Assertion, Command:
		return history.Guarantee(r.Checker)
	}
	return r.Guarantee
}

// Breaks returns the guarantees that one of the result's anomalies breaks, or nil if neither of the
// two declares any.
func (r Result) Breaks(a Anomaly) []history.Guarantee {
	if len(a.Breaks) == 0 && r.Checks() != "" {
		return []history.Guarantee{r.Checks()}
	}
	return a.Breaks
}

// Table is a small table that reports show with a result.
type Table struct {
	Columns []string   `json:"columns"`
	Rows    [][]string `json:"rows"`
}

// Anomaly describes one violation of a guarantee. It refers to operations by the index of their
// invocation in the history.
type Anomaly struct {
	// the standard name: "nonlinearizable", "lost", "stale", "G1c", ...
	Kind string `json:"kind"`
	Key  string `json:"key,omitempty"` // the affected key
	Rule string `json:"rule"`          // the violated guarantee, in a sentence
	// the guarantees that it breaks; if a checker leaves them out, see Result.Breaks
	Breaks []history.Guarantee `json:"breaks,omitempty"`
	// by when it had occurred, in nanoseconds since the run's start; no later fault has caused it
	Time time.Duration `json:"time,omitempty"`
	// why it does not count against the system, if it does not
	Excuse Excuse `json:"excuse,omitempty"`
	// what happened, in a sentence with values, nodes and times
	Summary string   `json:"summary"`
	Steps   []string `json:"steps,omitempty"` // the proof, one sentence per step
	// the system's own words, if the summary has any: a logged error, or an assertion's message
	Quote string `json:"quote,omitempty"`
	// what tells a command's failure from others with its Quote: "SIGSEGV in parse", "in a.test.js"
	Ending string `json:"ending,omitempty"`
	// the ID of its finding, if masking a secret has changed its Quote or its Ending
	ID string `json:"id,omitempty"`
	// the node exited by itself when it should have started
	Exited bool `json:"exited,omitempty"`
	// concurrent events that may have caused it, in sentences; added after the check
	Meanwhile []string `json:"meanwhile,omitempty"`
	Ops       []int    `json:"ops,omitempty"` // the fewest operations that show it
	// when a check began to observe it, in nanoseconds since the run's start; only without Ops
	Observed time.Duration `json:"observed,omitempty"`
	// the requests and responses of the last few Ops, if the run recorded them
	Exchanges []history.Exchange `json:"exchanges,omitempty"`
	// the names that the text and the diagram use for Ops, if any
	Names []OpName `json:"names,omitempty"`
	// nearby operations on the same key, for the timeline
	Context  []int     `json:"context,omitempty"`
	Frontier *Frontier `json:"frontier,omitempty"`
	Node     string    `json:"node,omitempty"`   // the node that responded wrongly, if any
	SVG      string    `json:"svg,omitempty"`    // a self-contained diagram
	Arrows   []Arrow   `json:"arrows,omitempty"` // dependencies between Ops, for the timeline
}

// An Excuse says why an anomaly does not count against the system. An anomaly without one is a
// violation if its result is invalid, and otherwise misbehaviour that a person must look at.
type Excuse string

// The excuses.
const (
	Allowed Excuse = "allowed" // by the system file, or by the consistency model
	Unsure  Excuse = "unsure"  // the test or the machine may be to blame
)

// OpName is the name by which an anomaly's text refers to an operation.
type OpName struct {
	Op   int    `json:"op"`   // the invocation
	Name string `json:"name"` // T1, T2, ...
	// a summary of the operation, including everything relevant to the anomaly
	Did string `json:"did"`
}

// Arrow is a dependency: one operation must precede another.
type Arrow struct {
	From int    `json:"from"` // invocations
	To   int    `json:"to"`
	Why  string `json:"why"` // in a few words: the kind of dependency and the key
}

// Frontier is the point where linearization fails: the longest linearization found, the state it
// leads to, and the operations that cannot extend it.
type Frontier struct {
	// the longest linearization found, as invocations; only its end if it is long
	Linearized []int `json:"linearized"`
	// the number of operations omitted before Linearized
	Earlier int `json:"earlier,omitempty"`
	// the possible states of the model after Linearized
	State string `json:"state"`
	// invocations of which one must come next, but none can
	Stuck []int `json:"stuck"`
}

// Names of the counts that reports print first.
const (
	CountOperations = "operations"
	CountKeys       = "keys"
)

// Report is the content of results.json: the verdict of a run and the results behind it.
type Report struct {
	Version int      `json:"version"` // the format version: 1
	Verdict Verdict  `json:"verdict"`
	Reason  string   `json:"reason"` // the verdict, explained in a sentence
	Notes   []string `json:"notes,omitempty"`
	Results []Result `json:"results"`
	// what would be violations if Rift's inferences about the system are right
	Suspicions []Suspicion `json:"suspicions,omitempty"`
}

// NewReport merges results into a run's verdict. The reason is the summary of the first result with
// that verdict. A valid result becomes unknown if it has tried a feature that never worked in the
// run.
func NewReport(results []Result, notes []string) Report {
	results = requireEvidence(results)
	verdicts := lists.Map(results, func(r Result) Verdict { return r.Verdict })
	report := Report{Version: 1, Verdict: Merge(verdicts...), Reason: "No checker ran.", Notes: notes, Results: results}
	for _, r := range results {
		if r.Verdict == report.Verdict {
			report.Reason = r.Summary
			break
		}
	}
	return report
}

// Named is a checker with a name. The name labels its result if the checker panics or sets none.
type Named struct {
	Name string
	Checker
}

// Run runs the checkers in parallel on the same history, and returns their results in order. At
// most one runs per CPU, since each may hold an analysis of the whole history. The result of a
// checker that panics, or that has not started when the context is canceled, is unknown.
func Run(ctx context.Context, h history.History, checkers []Named) []Result {
	results := make([]Result, len(checkers))
	queue := make(chan int)
	var wg sync.WaitGroup
	for range min(runtime.GOMAXPROCS(0), len(checkers)) {
		wg.Go(func() {
			for i := range queue {
				results[i] = Safely(ctx, h, checkers[i])
			}
		})
	}
	for i := range checkers {
		queue <- i
	}
	close(queue)
	wg.Wait()
	return results
}

// Safely runs one checker. It returns an unknown result if the checker panics or the context is
// already canceled.
func Safely(ctx context.Context, h history.History, c Named) (r Result) {
	defer func() {
		if p := recover(); p != nil {
			r = Result{
				Checker: c.Name, Verdict: Unknown,
				Summary: fmt.Sprintf("The %s checker panicked: %v.", c.Name, p),
				Table:   &Table{Columns: []string{"stack"}, Rows: [][]string{{string(debug.Stack())}}},
			}
		}
	}()
	if err := ctx.Err(); err != nil {
		return Result{Checker: c.Name, Summary: fmt.Sprintf("The %s checker was canceled before it started: %v.", c.Name, err)}
	}
	r = c.Check(ctx, h)
	r.Checker = cmp.Or(r.Checker, c.Name)
	return r
}

// ParseReport parses the content of results.json.
func ParseReport(b []byte) (Report, error) {
	var r Report
	if err := json.Unmarshal(b, &r); err != nil {
		return Report{}, fmt.Errorf("read results: %w", err)
	}
	return r, nil
}

// Disagreement returns when the replicas were seen to disagree, or 0 if the anomaly is of another
// kind or has no time.
func (a Anomaly) Disagreement() time.Duration {
	if len(a.Ops) > 0 || !slices.Contains(a.Breaks, history.ReplicasAgree) {
		return 0
	}
	return a.Time
}
