// Package txn checks histories of transactions for isolation anomalies, like Elle. It reports which
// consistency models a history rules out, and proves each violation.
//
// The method is Elle's (Kingsbury and Alvaro, "Elle: Inferring Isolation Anomalies from
// Experimental Observations", VLDB 2020). Clients write unique values, so each read identifies the
// write that it saw; a read of a list even shows the order of all earlier appends. That yields
// dependencies between transactions. A cycle of dependencies proves that no serial order explains
// what the clients saw, however the database works inside. The edges on the cycle determine which
// models are ruled out (Adya, "Weak Consistency", 1999).
//
// Reads of registers leave the order of most writes open. If the known dependencies have no cycle,
// the checker searches for an order that satisfies the model. So a valid verdict means that such an
// execution exists, and an invalid one that every order fails. If the step budget runs out first,
// the verdict is unknown.
//
// To check a history, choose its [Kind] and the [Model] that the database claims:
//
//	result := txn.Checker{Kind: txn.ListAppend, Expect: txn.Serializable}.Check(ctx, h)
//
// # Histories
//
// An operation has the function "txn". Its value is an array of micro-operations [function, key,
// value]:
//
//	[["append","x",3], ["r","y",[1,2]], ["r","z",null]]    list-append
//	[["w","x",3], ["r","y",2], ["r","z",null]]             rw-register
//
// Keys and values are strings or numbers. Reads have the value null in an invocation; in an ok
// completion, null is the initial state. No two transactions may write the same value to the same
// key. A failed transaction did not happen. An indeterminate one counts as committed if a read saw
// one of its writes, and is ignored otherwise.
//
// # Predicates
//
// Transactions on registers may also select the rows whose values lie in a range of integers:
//
//	[["select",[10,19],[["x",12],["y",17]]], ["w","z",13]]
//
// Their function may be "predicate-txn". A row that a select misses is a phantom. It counts against
// consistent-view and all models that imply it, and so not against repeatable-read. A miss is
// detected only if all values that were written to the row lie in the range.
//
// # Implementation
//
// parser and lists parse the micro-operations; versions, listOrder and registerOrder find each
// key's version order; graph holds the dependencies; component and seeker find the cycles; words.go
// and drawing.go explain them. For each level that is left, polygraph and solver search the open
// write orders, and refutation explains a failure. The result is deterministic, since work is
// limited in steps, not in seconds.
package txn

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// Kind is the data type that transactions operate on.
type Kind uint8

// The kinds of history. Lists reveal more than registers: a read of a list shows all earlier
// writes, and a read of a register only the last.
const (
	ListAppend Kind = iota // "append" and "r" of lists
	Register               // "w" and "r" of single values
)

// String returns Elle's name for the kind of history, which is also the name of its checker.
func (k Kind) String() string {
	if k == Register {
		return "rw-register"
	}
	return "list-append"
}

// write is the JSON text of the kind's writing function.
func (k Kind) write() string {
	if k == Register {
		return `"w"`
	}
	return `"append"`
}

// nothing is a read's argument for the initial state.
func (k Kind) nothing() int64 {
	if k == Register {
		return noValue
	}
	return emptyList
}

// KeyAssumption is what the caller guarantees about each individual key. For registers it reveals
// more of the version order, and every anomaly found then depends on it. The strong-session and
// strict-serializable models already imply these assumptions, so checking them needs none.
type KeyAssumption uint8

// The key assumptions. Each includes the ones before it.
const (
	NoAssumption     KeyAssumption = iota
	SequentialKeys                 // each process observes a key's versions in order
	LinearizableKeys               // a key's version order also follows real time
)

// DefaultSteps is a Checker's default budget: a few seconds of work. The search for an order of
// the writes gets more in proportion to the history's length.
const DefaultSteps = 1 << 28

// Checker checks the transactions of a history against a consistency model.
type Checker struct {
	Kind   Kind
	Expect Model         // the model that the database guarantees; empty: StrictSerial
	Keys   KeyAssumption // for registers only
	Steps  int64         // how many edges each search may visit; 0: DefaultSteps
	// Replicas includes the read-only transactions with the function "replica-txn". Replicas may
	// lag, so it expects no more than ParallelSnapshot.
	Replicas bool
}

// Check checks the history. The verdict is unknown if the history is malformed, if too few
// dependencies could be inferred, or if the step budget ran out before the expected model was
// decided.
func (c Checker) Check(ctx context.Context, h history.History) verdict.Result {
	c.Expect = cmp.Or(c.Expect, StrictSerial)
	c.Steps = cmp.Or(c.Steps, DefaultSteps)
	if b, ok := bounded[c.Expect]; ok {
		return c.checkBounded(ctx, h, b)
	}
	if c.Replicas {
		return c.checkReplicas(ctx, h)
	}
	result := verdict.Result{Checker: c.Kind.String(), Category: verdict.Data, Method: c.method()}
	a, err := c.check(ctx, h)
	if err != nil {
		result.Summary = fmt.Sprintf("Cannot check the transactions: %v.", err)
		return result
	}
	out := a.ruledOut()
	result.Counts = a.counts()
	result.Table = a.table(out)
	unsure := a.unsure(c)
	switch {
	case out[c.Expect]:
		result.Verdict = verdict.Invalid
		result.Anomalies = a.explain(c.Expect)
		result.Summary = a.invalidSummary(c.Expect, result.Anomalies[0], out)
	case unsure != "":
		result.Summary = fmt.Sprintf("No %s violation was found, but %s.", c.Expect, unsure)
		if n := len(a.incomplete(c.Expect)); n > 0 {
			result.Counts["incomplete searches"] = n
			result.Advice = "Check a shorter history, or one with fewer concurrent writes to each key."
		}
	default:
		result.Verdict = verdict.Valid
		result.Summary = fmt.Sprintf("The history satisfies %s: no violation in %s.",
			c.Expect, words.Count(result.Counts["committed"], "committed transaction"))
		if seen := a.deciding(StrictSerial).kindsSeen(); len(seen) > 0 {
			result.Summary += fmt.Sprintf(" It has anomalies that only stronger models forbid: %s.", strings.Join(seen, ", "))
		}
	}
	return result
}

func (c Checker) check(ctx context.Context, h history.History) (*analysis, error) {
	if !slices.Contains(Models(), c.Expect) {
		return nil, fmt.Errorf("invalid consistency model %q: must be one of %v", c.Expect, Models())
	}
	if c.Kind == Register && hasSelects(h) {
		return c.checkPredicates(ctx, h)
	}
	return c.checkItems(ctx, h, nil, false)
}

// checkItems analyzes a history of reads and writes. If some reads stand for selects, p has those.
func (c Checker) checkItems(ctx context.Context, h history.History, p *predicates, phantoms bool) (*analysis, error) {
	r, err := read(ctx, h, c.Kind)
	if err != nil {
		return nil, err
	}
	if len(r.calls) == 0 {
		return nil, errors.New("the history has no operation with the function \"txn\"")
	}
	r.predicates, r.phantoms = p, phantoms
	return analyze(ctx, r, c)
}

// method names the algorithm and what it infers version orders from.
func (c Checker) method() string {
	if c.Kind == ListAppend {
		return "cycles in the dependency graph (Elle); version orders from the longest read of each key"
	}
	from := "cycles in the dependency graph (Elle); version orders from initial states and writes that follow reads, " +
		"plus process and real-time order for the -process and -realtime anomalies; a search of the remaining write orders"
	switch c.Keys {
	case SequentialKeys:
		return from + "; assumed: each key is sequential"
	case LinearizableKeys:
		return from + "; assumed: each key is linearizable"
	}
	return from
}

// unsure returns the reason why the absence of anomalies is inconclusive, or "".
func (a *analysis) unsure(c Checker) string {
	g, notes := a.depends, a.incomplete(c.Expect)
	anti := g.count[rw] + g.count[rwProcess] + g.count[rwRealTime]
	switch {
	case len(notes) > 0:
		return "the search was incomplete: " + notes[0]
	case anti+g.count[ww]+g.count[wr] == 0:
		return "the check is inconclusive: no dependencies between transactions could be inferred"
	}
	return ""
}

// incomplete returns the notes on the unfinished searches that a model depends on.
func (a *analysis) incomplete(model Model) (notes []string) {
	for i, m := range a.undecided {
		if ruledOut(m)[model] {
			notes = append(notes, a.notes[i])
		}
	}
	return notes
}
