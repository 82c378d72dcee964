// Package linear checks histories for linearizability, like Knossos and Porcupine.
//
// A [Model] is the sequential specification of an object. [Linearizable] searches for an order of
// the operations that respects real time and that the model allows:
//
//	result := linear.Linearizable{Model: linear.Register()}.Check(ctx, h)
//
// Each key is a separate object. A failed operation did not happen, unless its error starts with
// "mismatch": that is a cas which saw another value. An indeterminate (info) operation may take
// effect at any time after its invocation, or never.
//
// Registers, queues, priority queues, stacks and appended strings with unique values, and grow-only
// sets, are usually decided in O(n log n) time. Everything else takes a search, which is
// exponential in the number of concurrent operations, and gives an unknown verdict if it exceeds
// its budget. The built-in models then still find the violations that one pass can prove, such as a
// read of a value that nobody wrote. Porcupine double-checks each reported violation that is short
// enough.
//
// [Models] lists the built-in models. To write your own, see the example for [Model].
package linear

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"runtime"
	"slices"
	"sort"
	"strings"
	"sync"
	"sync/atomic"

	"rift/checker/internal/breach"
	"rift/checker/internal/timeline"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// DefaultSteps is the default search budget per key. A step stands for a fixed amount of time or
// memory, and large states cost more steps, so a key that exhausts the budget costs a few seconds
// and 250 MB.
const DefaultSteps = 40_000_000

// explainSteps is the budget for finding where linearization fails, once a shortcut has found a
// violation.
const explainSteps = 10_000_000

// confirmSteps is that budget if the shortcut has an explanation of its own.
const confirmSteps = 200_000

// Linearizable checks that every operation appears to take effect at one instant between its
// invocation and its completion (Herlihy and Wing, "Linearizability: A Correctness Condition for
// Concurrent Objects", 1990). It checks each key on its own, since a history is linearizable if and
// only if each object's subhistory is. For each key it tries the model's fast algorithms, and falls
// back to the general search. It asks Porcupine for a second opinion before it reports a violation.
// Once one key has a violation, keys that need a much longer search are left undecided.
type Linearizable struct {
	Model   Model
	Steps   int // the search budget per key; 0: DefaultSteps
	Workers int // keys checked in parallel; 0: one per CPU
}

// keyResult is the result for one key.
type keyResult struct {
	timeline.Object
	decision
	found  *finding // the violation, if the search found it
	budget int      // that of the latest search; 0 if there was none
	proven bool     // at least one operation succeeded
	err    error    // the operations are malformed
}

// Check implements Checker.
func (l Linearizable) Check(ctx context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "linearizable", Category: verdict.Data, Counts: map[string]int{}}
	v := timeline.View{Events: h}
	all, err := v.Spans()
	if err != nil {
		return breach.Unreadable(r, err)
	}
	keys := l.checkAll(ctx, v, v.Objects(all))
	r.Counts[verdict.CountKeys], r.Counts[verdict.CountOperations] = len(keys), len(all)
	methods := make(map[string]int)
	var invalid, unknown []keyResult
	proven := 0
	for _, k := range keys {
		r.Counts["steps"] += k.steps
		if k.proven && k.err == nil {
			methods[k.method]++
		}
		switch {
		case k.verdict == verdict.Invalid:
			invalid = append(invalid, k)
		case k.verdict == verdict.Unknown:
			unknown = append(unknown, k)
		case k.proven:
			proven++
		}
	}
	r.Method = listMethods(methods)
	switch {
	case len(invalid) > 0:
		l.reportViolations(ctx, v, &r, invalid)
		if len(unknown) > 0 {
			r.Counts["keys_unknown"] = len(unknown)
			r.Summary += fmt.Sprintf(" (%s remained undecided.)", words.Count(len(unknown), "other key"))
		}
	case len(unknown) > 0:
		r.Counts["keys_unknown"] = len(unknown)
		r.Summary = unknownSummary(ctx, unknown, len(keys))
	case proven == 0:
		r.Summary = "No operation succeeded, so nothing was tested."
	default:
		r.Verdict = verdict.Valid
		r.Summary = fmt.Sprintf("The history is linearizable: %s on %s (%s model).",
			words.Count(len(all), "operation"), words.Count(len(keys), "key"), l.Model.Name)
	}
	return r
}

// firstRound is the search budget of each key in the first round, beyond what it takes to pass
// through its operations.
const firstRound = 1 << 14

// checkAll checks the keys in rounds of growing budgets, and stops after a round that finds a
// violation, so a hard key does not delay the report of an easy one. The rounds do not depend on
// timing.
func (l Linearizable) checkAll(ctx context.Context, v timeline.View, objects []timeline.Object) []keyResult {
	keys := make([]keyResult, len(objects))
	open := make([]*keyResult, len(objects))
	for i, o := range objects {
		keys[i].Object, open[i] = o, &keys[i]
	}
	for round := firstRound; len(open) > 0; round = 16 * min(round, math.MaxInt/32) {
		l.each(open, func(k *keyResult) {
			budget := min(l.steps(), round+2*visitSteps*len(k.Spans))
			if len(open) == 1 {
				budget = l.steps()
			}
			l.check(ctx, v, k, budget)
		})
		if ctx.Err() != nil || slices.ContainsFunc(open, func(k *keyResult) bool { return k.verdict == verdict.Invalid }) {
			break
		}
		open = slices.DeleteFunc(open, func(k *keyResult) bool {
			return k.verdict == verdict.Valid || k.err != nil || k.budget == l.steps()
		})
	}
	return keys
}

// each calls f for the keys in parallel.
func (l Linearizable) each(keys []*keyResult, f func(*keyResult)) {
	workers := l.Workers
	if workers == 0 {
		workers = runtime.GOMAXPROCS(0)
	}
	var taken atomic.Int64
	work := func() {
		for i := taken.Add(1); i <= int64(len(keys)); i = taken.Add(1) {
			f(keys[i-1])
		}
	}
	var wg sync.WaitGroup
	for range min(workers, len(keys)) - 1 {
		wg.Go(work)
	}
	work()
	wg.Wait()
}

func (l Linearizable) steps() int {
	return cmp.Or(l.Steps, DefaultSteps)
}

// check checks one key within a budget. If the model panics, the verdict is unknown.
func (l Linearizable) check(ctx context.Context, v timeline.View, k *keyResult, budget int) {
	defer func() {
		if p := recover(); p != nil {
			k.decision, k.err = decision{}, fmt.Errorf("the %s model panicked: %v", l.Model.Name, p)
		}
	}()
	first := k.budget == 0
	if first {
		k.proven = slices.ContainsFunc(k.Spans, func(s timeline.Span) bool { return v.Outcome(s) == history.OK })
		for _, g := range l.Model.shortcuts {
			if k.decision = g(v, k.Object); k.verdict != verdict.Unknown {
				return
			}
		}
	}
	l.search(ctx, v, k, budget)
	if !first || k.verdict != verdict.Unknown || k.err != nil {
		return
	}
	if d := l.Model.refute(v, k.Object); d.verdict == verdict.Invalid {
		d.steps += k.steps
		k.decision = d
	}
}

// search searches for a linearization of one key, with what the shortcuts have learned.
func (l Linearizable) search(ctx context.Context, v timeline.View, k *keyResult, budget int) {
	k.budget = budget
	h, reduced := k.hint, k.reduced
	if reduced != nil {
		if k.decision = reduced.decide(ctx, budget); k.verdict == verdict.Unknown {
			k.reduced = reduced
		}
		return
	}
	ops, err := l.Model.decode(v, k.Spans)
	if err != nil {
		k.err = err
		return
	}
	spent := 0
	if h != nil {
		f := find(ctx, l.Model, h.apply(ops), budget)
		k.decision = decision{verdict: f.verdict, method: "search", cut: f.culprit.End, steps: f.steps}
		if f.verdict == verdict.Valid || f.verdict == verdict.Invalid && h.exact {
			return
		}
		spent = f.steps
	}
	f := find(ctx, l.Model, ops, budget)
	k.decision = decision{verdict: f.verdict, method: "search", cut: f.culprit.End, steps: spent + f.steps, hint: h}
	if f.verdict == verdict.Invalid {
		k.found = &f
	}
}

// reportViolations reports violations, those with the shortest prefix first.
func (l Linearizable) reportViolations(ctx context.Context, v timeline.View, r *verdict.Result, invalid []keyResult) {
	prefix := func(k keyResult) int {
		return sort.Search(len(k.Spans), func(i int) bool { return k.Spans[i].Start > k.cut })
	}
	slices.SortStableFunc(invalid, func(a, b keyResult) int { return prefix(a) - prefix(b) })
	r.Counts["keys_invalid"] = len(invalid)
	opinions := make(map[string]int)
	for _, k := range invalid[:min(len(invalid), breach.MaxExplained)] {
		a, opinion, err := l.explain(ctx, v, k, prefix(k))
		if err != nil {
			r.Summary = fmt.Sprintf("Rift's checker and Porcupine disagree on key %q: %v.", k.Key, err)
			return
		}
		opinions[opinion]++
		a.Breaks = breach.Reads
		r.Anomalies = append(r.Anomalies, a)
	}
	r.Verdict = verdict.Invalid
	r.Method += "; violations: " + listMethods(opinions)
	r.Summary = r.Anomalies[0].Summary
	if n := len(invalid); n > 1 {
		r.Summary += fmt.Sprintf(" (%d of %s had violations; this one has the shortest proof.)", n, words.Count(r.Counts[verdict.CountKeys], "key"))
	}
}

// errDisagree means that one of two checkers has a bug.
var errDisagree = errors.New("one found a linearization and the other did not")

// explain finds the point where linearization fails, and asks Porcupine to confirm it. It returns
// the anomaly and Porcupine's opinion.
func (l Linearizable) explain(ctx context.Context, v timeline.View, k keyResult, prefix int) (verdict.Anomaly, string, error) {
	spans := k.core
	if spans == nil {
		spans = k.Spans[:prefix]
	}
	ops, err := slices.Clone(k.proof), error(nil)
	if ops == nil {
		ops, err = l.Model.decode(v, spans)
	}
	if err != nil {
		return verdict.Anomaly{}, "", err
	}
	if k.found == nil {
		budget := explainSteps
		if k.reason != "" {
			budget = confirmSteps
		}
		f := find(ctx, l.Model, ops, min(l.steps(), budget))
		k.found = &f
	}
	f := *k.found
	switch f.verdict {
	case verdict.Valid:
		return verdict.Anomaly{}, "", errDisagree
	case verdict.Unknown: // too long to search: use the shortcut's own prefix
		for _, o := range ops {
			if !o.Pending && o.End <= k.cut && o.End > f.culprit.End {
				f.culprit = o.Span
			}
		}
	}
	ops = slices.DeleteFunc(ops, func(o op) bool { return o.Start > f.culprit.End })
	opinion := "too long for Porcupine"
	switch secondOpinion(l.Model, ops, f.culprit.End) {
	case verdict.Valid:
		return verdict.Anomaly{}, "", errDisagree
	case verdict.Invalid:
		opinion = "confirmed by Porcupine"
	}
	c := cause{View: v, model: l.Model, key: k.Key, spans: k.Spans, proof: k.proof, finding: f}
	// A search of the whole prefix explains best, but that of a part has states that never existed.
	whole := k.core == nil && k.proof == nil
	if k.reason == "" || whole && f.verdict == verdict.Invalid {
		return c.anomaly(), opinion, nil
	}
	if whole {
		if a, ok := c.classified(); ok {
			return a, opinion, nil
		}
	}
	return c.stated(k.reason, k.evidence), opinion, nil
}

func unknownSummary(ctx context.Context, unknown []keyResult, keys int) string {
	k := unknown[0]
	why := fmt.Sprintf("the search gave up after %s because too many operations were concurrent; "+
		"use fewer clients per key, avoid indeterminate operations, or write unique values",
		words.Count(k.steps, "step"))
	if k.err != nil {
		why = k.err.Error()
	} else if err := ctx.Err(); err != nil {
		why = err.Error()
	}
	return fmt.Sprintf("Could not check %d of %s. Key %q: %s.", len(unknown), words.Count(keys, "key"), k.Key, why)
}

// listMethods formats the methods as "zones (12), search (3)", most used first.
func listMethods(uses map[string]int) string {
	names := slices.Collect(maps.Keys(uses))
	sort.Slice(names, func(i, j int) bool {
		if uses[names[i]] != uses[names[j]] {
			return uses[names[i]] > uses[names[j]]
		}
		return names[i] < names[j]
	})
	for i, name := range names {
		names[i] = fmt.Sprintf("%s (%d)", name, uses[name])
	}
	return strings.Join(names, ", ")
}

// porcupineBytes limits the memory of a second opinion: Porcupine keeps a set of all operations for
// each step.
const porcupineBytes = 64 << 20

// opinionSteps returns the budget of a second opinion on n operations.
func opinionSteps(n int) int { return int(math.Min(200_000, porcupineBytes/float64(n/8+64))) }
