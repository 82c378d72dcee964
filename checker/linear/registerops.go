package linear

import (
	"bytes"
	"encoding/json"

	"rift/checker/internal/decode"
	"rift/checker/internal/timeline"
	"rift/harness/history"
)

// The kinds of register operation in the zones algorithm.
const (
	regRead uint8 = iota
	regWrite
	regCAS
	regMismatch // a cas that did not find its old value
)

// regOp is an operation on a register in twenty bytes; values are numbered, null is 0.
type regOp struct {
	timeline.Span
	value int32 // read; or written
	old   int32 // cas: found; mismatch: not found
	kind  uint8
}

// valueTable numbers JSON values.
type valueTable struct{ ids map[string]int32 }

func (t *valueTable) id(b json.RawMessage) int32 {
	if len(b) == 0 || len(b) == 4 && string(b) == decode.Null {
		return 0
	}
	if id, ok := t.ids[string(b)]; ok {
		return id
	}
	spelled := decode.Text(b)
	id, ok := t.ids[spelled]
	if !ok {
		id = int32(len(t.ids) + 1)
		t.ids[spelled] = id
	}
	return id
}

// registerOps parses operations like Register's Decode and Model.decode, but replaces each value
// with a number below values. It returns false if an operation is malformed.
func registerOps(v timeline.View, spans []timeline.Span) (ops []regOp, values int, ok bool) {
	t := valueTable{ids: make(map[string]int32, len(spans)/2)}
	ops = make([]regOp, 0, len(spans))
	for _, s := range spans {
		outcome := v.Outcome(s)
		if outcome == history.Fail && !decode.Observes(v.Operation(s)) {
			continue
		}
		e := &v.Events[s.Start]
		o := regOp{Span: s}
		switch {
		case e.F == "read" && outcome == history.OK:
			o.kind, o.value = regRead, t.id(v.Events[s.End].Value)
		case e.F == "read":
			continue
		case e.F == "write":
			o.kind, o.value = regWrite, t.id(e.Value)
		case e.F == "cas":
			was, is, ok := halves(e.Value)
			if !ok {
				return nil, 0, false
			}
			o.kind, o.old, o.value = regCAS, t.id(was), t.id(is)
			if outcome == history.Fail {
				o.kind = regMismatch
			}
		default:
			return nil, 0, false
		}
		if outcome == history.Info {
			o.End = timeline.Never
		}
		ops = append(ops, o)
	}
	return ops, len(t.ids) + 1, true
}

// halves splits a two-element JSON array.
func halves(b json.RawMessage) (first, second json.RawMessage, ok bool) {
	if n := len(b); n > 2 && b[0] == '[' && b[n-1] == ']' && !bytes.ContainsAny(b[1:n-1], "[{\" \t\r\n") {
		first, second, ok = bytes.Cut(b[1:n-1], []byte(","))
		return first, second, ok && bytes.IndexByte(second, ',') < 0
	}
	var both []json.RawMessage
	if json.Unmarshal(b, &both) != nil || len(both) != 2 {
		return nil, nil, false
	}
	return both[0], both[1], true
}
