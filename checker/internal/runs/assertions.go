package runs

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// Assertions checks the assertions that the system's own code logged while it ran, in the format of
// the Antithesis SDKs. An assertion is identified by its kind and message.
type Assertions struct {
	Files []string // paths; a node is named after its file
	// MustHit makes it a violation if an assertion that must hold at least once never did.
	MustHit bool
	// Damaged lists the nodes whose files or disks a fault has damaged. A failure on such a node is
	// not a violation.
	Damaged []string
}

// assertion combines what all nodes logged about one assertion.
type assertion struct {
	kind, message string
	once          bool // it must hold at least once
	held, broken  bool
}

// The findings in the result's table. Held, Broken and NeverHeld read these values and the column
// names from stored results, so they must not change.
const (
	findingHeld   = "held"
	findingBroken = "broken"
	findingNever  = "never held"
	findingUnused = "never reached" // and not required to be
)

func (a assertion) finding() string {
	switch {
	case a.broken:
		return findingBroken
	case a.held:
		return findingHeld
	case a.once:
		return findingNever
	}
	return findingUnused
}

// assertionFailed is the kind of anomaly of an assertion that was false.
const assertionFailed = "assertion-failed"

// assertionColumns are the columns of the result's table.
var assertionColumns = []string{"assertion", "kind", "finding"}

// Check implements Checker. It ignores the history.
func (c Assertions) Check(ctx context.Context, _ history.History) verdict.Result {
	r := verdict.Result{Checker: "assertions", Category: verdict.Assertion, Verdict: verdict.Valid, Counts: make(map[string]int)}
	all := make(map[string]*assertion)
	for _, file := range c.Files {
		node := strings.TrimSuffix(filepath.Base(file), filepath.Ext(file))
		unread, err := readAssertions(ctx, file, func(l assertionLine) { c.add(all, l, node, &r) })
		if err != nil {
			r = verdict.Result{Checker: r.Checker, Category: r.Category, Summary: fmt.Sprintf("Cannot read the assertions: %v.", err)}
			r.Exercised.Try(verdict.Feature{Kind: verdict.Log, Name: node + "'s assertions"}, false)
			return r
		}
		r.Counts["lines that cannot be read"] += unread
	}
	r.Table = &verdict.Table{Columns: assertionColumns}
	for _, key := range slices.Sorted(maps.Keys(all)) {
		r.Table.Rows = append(r.Table.Rows, []string{all[key].message, all[key].kind, all[key].finding()})
	}
	c.conclude(&r)
	return r
}

// add records one line.
func (c Assertions) add(all map[string]*assertion, l assertionLine, node string, r *verdict.Result) {
	kind := l.kind()
	a := all[l.Assert.Message+"\x00"+kind]
	if a == nil {
		a = &assertion{kind: kind, message: l.Assert.Message}
		all[l.Assert.Message+"\x00"+kind] = a
	}
	a.once = a.once || l.Assert.MustHit || kind == assertSometimes || kind == assertReachable
	reached := l.Assert.Hit == nil || *l.Assert.Hit
	switch {
	case !reached:
	case kind == assertReachable, kind != assertUnreachable && l.Assert.Condition:
		// Some programs log only the failures of an assertion, so a failure is no sign that a fixed
		// build would log it.
		if a.held = true; kind == assertAlways {
			r.Exercised.Try(verdict.Feature{Kind: verdict.Rule, Name: assertionFailed}, true)
			r.Exercised.Try(verdict.Feature{Kind: verdict.Rule, Name: l.Assert.Message}, true)
		}
	case kind == assertSometimes || a.broken:
	case slices.Contains(c.Damaged, node):
		r.Counts["excused"]++
	default:
		a.broken = true
		r.Anomalies = append(r.Anomalies, l.violation(node))
	}
}

// violation explains an assertion that failed on a node.
func (l assertionLine) violation(node string) verdict.Anomaly {
	a := verdict.Anomaly{Kind: assertionFailed, Node: node, Quote: l.Assert.Message}
	a.Rule, a.Summary = "The system's code asserts that this is always true.", fmt.Sprintf("On %s, %q was false", node, l.Assert.Message)
	if l.kind() == assertUnreachable {
		a.Rule, a.Summary = "The system's code asserts that this is unreachable.", fmt.Sprintf("On %s, %q was reached", node, l.Assert.Message)
	}
	if place := l.place(); place != "" {
		a.Summary += ", at " + place
	}
	a.Summary += "."
	if details := string(l.Assert.Details); details != "" && details != "null" && details != "{}" {
		a.Steps = []string{"Details: " + details + "."}
	}
	return a
}

// conclude sets the verdict.
func (c Assertions) conclude(r *verdict.Result) {
	never := NeverHeld(*r)
	if c.MustHit {
		for _, message := range never {
			r.Anomalies = append(r.Anomalies, verdict.Anomaly{
				Kind: "assertion-never-held", Rule: "An assertion that must hold at least once does so in every run.",
				Summary: fmt.Sprintf("%q never held in this run.", message), Quote: message,
			})
		}
	}
	assertions := words.Count(len(r.Table.Rows), "assertion") + " in the system's code"
	switch {
	case len(r.Anomalies) > 0:
		r.Verdict, r.Summary = verdict.Invalid, r.Anomalies[0].Summary
	case r.Counts["excused"] > 0:
		r.Verdict, r.Summary = verdict.Unknown, "Assertions failed, but only on nodes with damaged files or failed disks."
	case len(never) > 0:
		r.Summary = fmt.Sprintf("No failures among %s; %d should have held at least once, but never did.", assertions, len(never))
	default:
		r.Summary = fmt.Sprintf("No failures among %s.", assertions)
	}
}

// NeverHeld returns the assertions in an Assertions result that had to hold at least once, but
// never did.
func NeverHeld(r verdict.Result) []string { return assertionsThat(r, findingNever) }

// Held returns the assertions in an Assertions result that held.
func Held(r verdict.Result) []string { return assertionsThat(r, findingHeld) }

// Broken returns the assertions in an Assertions result that failed.
func Broken(r verdict.Result) []string { return assertionsThat(r, findingBroken) }

// assertionsThat returns the messages of the assertions with a finding.
func assertionsThat(r verdict.Result, finding string) (messages []string) {
	if r.Table == nil || !slices.Equal(r.Table.Columns, assertionColumns) {
		return nil
	}
	for _, row := range r.Table.Rows {
		if len(row) == len(assertionColumns) && row[2] == finding {
			messages = append(messages, row[0])
		}
	}
	return messages
}
