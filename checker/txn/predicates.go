package txn

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"slices"

	"rift/checker/internal/decode"
	"rift/harness/history"
)

// This file reduces predicate reads to reads of registers. A select reads each row that it returns.
// It also reads each row that it does not return, in some version that does not match. That version
// is known if every write to the row matches: it is the initial state, in which there is no row.
// Other rows are left out, so every dependency that follows is one of Adya's.

// predicateOperation is the function name of transactions that may select.
const predicateOperation = "predicate-txn"

// maxAbsent limits the rows that the selects of a history may miss in all.
const maxAbsent = 1 << 24

// A span is a predicate: the values from one integer to another, inclusive.
type span struct{ from, to int64 }

func (s span) covers(t span) bool { return s.from <= t.from && t.to <= s.to }

// A tuple is a row: a key with a value, as canonical JSON.
type tuple struct{ key, value string }

// selected identifies a read that a select stands for. The value of an absent row is null.
type selected struct {
	op int // the index of the transaction's invocation
	tuple
}

// predicates holds the selects of a history.
type predicates struct {
	// The history with reads in place of its selects: of the rows that they returned, and of the
	// absent rows too.
	items, all history.History
	of         map[selected]span
	stray      []selected // rows that a select returned twice, or that do not match it
	count      int        // of the selects in committed transactions
	absent     int        // rows that they are known to have missed
}

// hasSelects reports whether a history may have predicate reads.
func hasSelects(h history.History) bool {
	return slices.ContainsFunc(h, func(o history.Op) bool {
		return o.F == predicateOperation || o.F == operation && o.Type == history.Invoke && bytes.Contains(o.Value, []byte(`"select"`))
	})
}

// rawOp is a micro-operation that has not been parsed.
type rawOp [3]json.RawMessage

func (m rawOp) is(function string) bool { return string(m[0]) == `"`+function+`"` }

// A rowSpan is a key, with the lowest and the highest value that any transaction may have written.
type rowSpan struct {
	key string
	span
}

// readPredicates finds the selects of a history.
func readPredicates(ctx context.Context, h history.History) (*predicates, error) {
	calls, err := h.Operations()
	if err != nil {
		return nil, fmt.Errorf("pair the operations: %w", err)
	}
	calls = slices.DeleteFunc(calls, func(o history.Operation) bool { return o.F != operation && o.F != predicateOperation })
	txns := make([][]rawOp, len(calls))
	for t, o := range calls {
		if txns[t], err = rawOps(o); err != nil {
			return nil, fmt.Errorf("history line %d, process %d: %w", o.Index+1, o.Process, err)
		}
	}
	p := &predicates{items: slices.Clone(h), all: slices.Clone(h), of: make(map[selected]span)}
	rows, place := rowSpans(calls, txns), make(map[int]int, len(h))
	for i := range h {
		place[h[i].Index] = i
	}
	for t, o := range calls {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		items, all, err := p.reduce(o, txns[t], rows)
		if err != nil {
			return nil, fmt.Errorf("history line %d, process %d: %w", o.Index+1, o.Process, err)
		}
		for _, index := range []int{o.Index, o.End} {
			if i, ok := place[index]; ok {
				p.items[i].F, p.items[i].Value = operation, items
				p.all[i].F, p.all[i].Value = operation, all
			}
		}
	}
	return p, nil
}

// rawOps returns the micro-operations of a transaction's response, or else of its request.
func rawOps(o history.Operation) ([]rawOp, error) {
	var asked, got []rawOp
	if json.Unmarshal(o.Input, &asked) != nil {
		return nil, fmt.Errorf("invalid transaction %.80s: must be an array of [function, key, value]", o.Input)
	}
	if o.Type != history.OK {
		return asked, nil
	}
	same := func(a, b rawOp) bool { return bytes.Equal(a[0], b[0]) && decode.Text(a[1]) == decode.Text(b[1]) }
	if json.Unmarshal(o.Output, &got) != nil || !slices.EqualFunc(asked, got, same) {
		return nil, fmt.Errorf("the response %.80s does not match the request", o.Output)
	}
	return got, nil
}

// rowSpans returns the rows that may have been written, sorted by their lowest value.
func rowSpans(calls []history.Operation, txns [][]rawOp) (rows []rowSpan) {
	at := make(map[string]int)
	for t, ops := range txns {
		for _, m := range ops {
			if !m.is("w") || calls[t].Type == history.Fail {
				continue
			}
			key, value := decode.Text(m[1]), spanOf(decode.Text(m[2]))
			i, known := at[key]
			if !known {
				i, at[key], rows = len(rows), len(rows), append(rows, rowSpan{key, value})
			}
			rows[i].span = span{min(rows[i].from, value.from), max(rows[i].to, value.to)}
		}
	}
	slices.SortStableFunc(rows, func(a, b rowSpan) int { return cmp.Compare(a.from, b.from) })
	return rows
}

// spanOf returns the span of one value. No predicate covers a value that is not an integer.
func spanOf(value string) span {
	if n, ok := smallInt([]byte(value)); ok {
		return span{n, n}
	}
	return span{math.MinInt64, math.MaxInt64}
}

// reduce returns a transaction with reads in place of its selects, without and with absent rows.
func (p *predicates) reduce(o history.Operation, ops []rawOp, rows []rowSpan) (items, all json.RawMessage, err error) {
	add := func(to json.RawMessage, function string, r tuple) json.RawMessage {
		if len(to) > 1 {
			to = append(to, ',')
		}
		return fmt.Appendf(to, "[%s,%s,%s]", function, r.key, r.value)
	}
	items, all = json.RawMessage("["), json.RawMessage("[")
	for _, m := range ops {
		if !m.is("select") {
			r := tuple{decode.Text(m[1]), decode.Text(m[2])}
			items, all = add(items, decode.Text(m[0]), r), add(all, decode.Text(m[0]), r)
			continue
		}
		if o.Type != history.OK {
			continue
		}
		s, found, err := parseSelect(m)
		if err != nil {
			return nil, nil, err
		}
		for _, r := range p.note(o.Index, s, found, rows) {
			all = add(all, `"r"`, r)
		}
		for _, r := range found {
			items, all = add(items, `"r"`, r), add(all, `"r"`, r)
		}
		if p.absent > maxAbsent {
			return nil, nil, fmt.Errorf("the selects so far miss more than %d rows in all; use narrower ranges", maxAbsent)
		}
	}
	return append(items, ']'), append(all, ']'), nil
}

// note records a select of a transaction, and returns the rows that it is known to have missed.
func (p *predicates) note(op int, s span, found []tuple, rows []rowSpan) (absent []tuple) {
	p.count++
	has := make(map[string]string, len(found))
	for _, r := range found {
		p.of[selected{op, r}] = s
		if has[r.key] == r.value || !s.covers(spanOf(r.value)) {
			p.stray = append(p.stray, selected{op, r})
		}
		has[r.key] = r.value
	}
	first, _ := slices.BinarySearchFunc(rows, s.from, func(r rowSpan, from int64) int { return cmp.Compare(r.from, from) })
	for _, r := range rows[first:] {
		if r.from > s.to {
			break
		}
		if s.covers(r.span) && has[r.key] == "" {
			absent = append(absent, tuple{r.key, decode.Null})
			p.of[selected{op, tuple{r.key, decode.Null}}] = s
		}
	}
	p.absent += len(absent)
	return absent
}

// parseSelect parses ["select", [from, to], [[key, value], ...]].
func parseSelect(m rawOp) (s span, found []tuple, err error) {
	from, to, err := decode.Pair(m[1])
	if s = (span{spanOf(from).from, spanOf(to).to}); err != nil || s.from == math.MinInt64 || s.to == math.MaxInt64 {
		return s, nil, fmt.Errorf("invalid range %.80s of a select: must be two integers", m[1])
	}
	var pairs []json.RawMessage
	err = json.Unmarshal(m[2], &pairs)
	for i := 0; i < len(pairs) && err == nil; i++ {
		var r tuple
		r.key, r.value, err = decode.Pair(pairs[i])
		found = append(found, r)
	}
	if err != nil || pairs == nil {
		return s, nil, fmt.Errorf("invalid result %.80s of a select: must be [[key, value], ...], or [] if no row matches", m[2])
	}
	return s, found, nil
}

// predicateOf returns the predicate of the select that a read stands for, if any.
func (a *analysis) predicateOf(op microOp) (s span, ok bool) {
	if a.predicates == nil || op.isWrite() {
		return s, false
	}
	r := tuple{a.names.keys[op.key()], decode.Null}
	if op.arg != noValue {
		r.value = a.names.text(op.arg)
	}
	s, ok = a.predicates.of[selected{a.calls[op.txn].Index, r}]
	return s, ok
}

// missedBy returns the predicate of a select, if a read stands for a row that it missed.
func (a *analysis) missedBy(op microOp) (s span, ok bool) {
	if !a.phantoms || op.arg != noValue {
		return s, false
	}
	return a.predicateOf(op)
}

// checkStray reports the rows that selects should not have returned.
func (a *analysis) checkStray() {
	if a.predicates == nil {
		return
	}
	for _, r := range a.predicates.stray {
		a.seen(strayRow, func() finding {
			t, _ := slices.BinarySearchFunc(a.calls, r.op, func(o history.Operation, index int) int { return o.Index - index })
			s, wrong := a.predicates.of[r], ""
			if s.covers(spanOf(r.value)) {
				wrong = " twice"
			}
			return finding{
				txns: []int32{int32(t)}, key: int(a.names.keyOf[r.key]),
				text: fmt.Sprintf("T1 selected the values from %d to %d, and got %s with %s%s.", s.from, s.to, r.key, r.value, wrong),
			}
		})
	}
}

// forbidsPhantoms reports whether the rows that a select misses count against a model. They do from
// consistent-view up. Repeatable-read allows phantoms by definition.
func forbidsPhantoms(m Model) bool { return ruledOut([]Model{ConsistentView})[m] }

// checkPredicates returns the analysis that decides the expected model. The one that decides the
// models on the other side of forbidsPhantoms is its twin.
func (c Checker) checkPredicates(ctx context.Context, h history.History) (*analysis, error) {
	p, err := readPredicates(ctx, h)
	if err != nil {
		return nil, err
	}
	all, err := c.checkItems(ctx, p.all, p, p.absent > 0)
	if err != nil {
		return nil, err
	}
	if !all.phantoms || len(all.found)+len(all.undecided) == 0 {
		return all, nil
	}
	items, err := c.checkItems(ctx, p.items, p, false)
	if err != nil {
		return nil, err
	}
	all.twin, items.twin = items, all
	return all.deciding(c.Expect), nil
}

// deciding returns the analysis that decides a model: a, or its twin.
func (a *analysis) deciding(m Model) *analysis {
	if a.twin != nil && a.phantoms != forbidsPhantoms(m) {
		return a.twin
	}
	return a
}
