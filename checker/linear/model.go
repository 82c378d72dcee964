package linear

import (
	"fmt"

	"rift/checker/internal/decode"
	"rift/checker/internal/timeline"
	"rift/checker/verdict"
	"rift/harness/history"
)

// Model is the sequential specification of one object: how it responds when operations arrive one
// at a time. It needs no notion of concurrency.
type Model struct {
	Name string
	Doc  string // what the object guarantees, in a sentence
	// Init is the initial state. States must be immutable and comparable with ==.
	Init any
	// Decode parses an operation whose outcome is ok, info, or a fail whose error starts with
	// "mismatch". It returns an error for an unknown function or a malformed value.
	Decode func(o history.Operation) (Call, error)
	// Step reports whether the call is legal in the state, and returns the next state. The output
	// of a pending call is unknown, so Step must accept any.
	Step func(state any, c Call) (next any, ok bool)
	// Describe formats a state for messages. If it is nil, fmt.Sprint is used.
	Describe func(state any) string

	// algorithms that are faster than the search, tried in order
	shortcuts []shortcut
	// for the pass that follows a search which has given up; may be nil
	footprint func(Call) footprint
	// returns a part of a history that is linearizable if the whole is, and that the shortcuts may
	// be able to decide; may be nil
	simplify func([]op) []timeline.Span
	// explains a violation better than the frontier does; may be nil
	explain func(c cause) (anomaly verdict.Anomaly, ok bool)
}

// Call is one operation as a model sees it. In and Out must be comparable with ==.
type Call struct {
	F       string
	In, Out any
	Pure    bool // it never changes the state
	Pending bool // it may happen at any time after its invocation, or never
}

// shortcut is a fast algorithm for some histories. It returns Unknown for the others.
type shortcut func(v timeline.View, o timeline.Object) decision

// decision is a verdict on one key, with its grounds.
type decision struct {
	verdict verdict.Verdict
	method  string
	cut     int32 // invalid: the completion that ends a violating prefix, or timeline.Never
	// invalid: a part of that prefix that is invalid on its own; nil if none is known
	core []timeline.Span
	// invalid: the same, projected onto a few of the object's values; nil if core suffices
	proof []op
	// invalid: what is wrong, in a clause, and the operations that show it; empty to let the search
	// explain
	reason   string
	evidence []timeline.Span
	// unknown: the same history as reads and writes of registers, or nil
	reduced *accesses
	steps   int
	hint    *hint // unknown: what the shortcut learned anyway, or nil
}

// hint helps the search when a shortcut could not decide.
type hint struct {
	rank map[int32]int32 // invocation -> the order in which to try its effect
	// invocation of a pending operation -> the completion by which it must have taken effect
	due map[int32]int32
	// All other pending operations are dropped. A valid result is then valid, but an invalid one is
	// conclusive only if exact is set.
	exact bool
}

// apply returns the operations, adjusted by the hint.
func (h *hint) apply(ops []op) []op {
	hinted := make([]op, 0, len(ops))
	for _, o := range ops {
		if o.Pending {
			due, certain := h.due[o.Start]
			if !certain {
				continue
			}
			o.Pending, o.End = false, due
		}
		o.rank = h.rank[o.Start]
		hinted = append(hinted, o)
	}
	return hinted
}

func (m Model) describe(state any) string {
	if m.Describe != nil {
		return m.Describe(state)
	}
	return fmt.Sprint(state)
}

// op is a call with its place in time, ready for the search.
type op struct {
	Call
	timeline.Span
	rank int32 // the search tries lower ones first
}

// decode parses an object's operations. It drops failed ones that observe nothing, and pending ones
// that have no effect.
func (m Model) decode(v timeline.View, spans []timeline.Span) ([]op, error) {
	ops := make([]op, 0, len(spans))
	for _, s := range spans {
		o := v.Operation(s)
		if o.Type == history.Fail && !decode.Observes(o) {
			continue
		}
		c, err := m.Decode(o)
		if err != nil {
			return nil, decode.BadValue(o, err)
		}
		c.Pending = o.Pending()
		if c.Pending && c.Pure {
			continue
		}
		if c.Pending {
			c.Out, s.End = nil, timeline.Never
		}
		ops = append(ops, op{Call: c, Span: s})
	}
	return ops, nil
}
