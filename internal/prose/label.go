package prose

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"

	"rift/harness/history"
)

// LabelRunes is the maximum length of a value in a label, so that labels fit beside their bars.
const LabelRunes = 28

// Label describes an operation in a few words: "write 9", "read → 7", "cas 1→2", "txn append x 1, r
// y []".
func Label(o *history.Operation) string {
	in, out := o.Input, o.Output
	if isNull(in) {
		in = nil
	}
	if o.Type != history.OK {
		out = nil // the result of a failed operation is its error
	}
	words := []string{o.F}
	switch {
	case o.F == "cas" && pair(in) != nil:
		words = append(words, fmt.Sprintf("%s→%s", Clip(string(pair(in)[0]), LabelRunes), Clip(string(pair(in)[1]), LabelRunes)))
		out = nil
	case o.F == "txn":
		if len(out) == 0 {
			out = in
		}
		words = append(words, Clip(transaction(out), 2*LabelRunes))
		out = nil
	case len(in) > 0:
		words = append(words, Clip(string(in), LabelRunes))
		if bytes.Equal(in, out) || isNull(out) {
			out = nil
		}
	}
	if len(out) > 0 {
		words = append(words, "→", Clip(string(out), LabelRunes))
	}
	return strings.Join(words, " ")
}

// transaction returns a transaction's operations without their brackets.
// [["append","x",1],["r","y",[2]]] becomes "append x 1, r y [2]".
func transaction(v json.RawMessage) string {
	var list [][3]json.RawMessage
	if json.Unmarshal(v, &list) != nil {
		return string(v)
	}
	micro := make([]string, len(list))
	for i, m := range list {
		words := []string{Bare(m[0]), Bare(m[1])}
		if len(m[2]) > 0 && !isNull(m[2]) {
			words = append(words, string(m[2]))
		}
		micro[i] = strings.Join(words, " ")
	}
	return strings.Join(micro, ", ")
}

// Bare returns a JSON string without its quotes, and any other value unchanged.
func Bare(v json.RawMessage) string {
	var s string
	if json.Unmarshal(v, &s) != nil {
		return string(v)
	}
	return s
}

func isNull(v json.RawMessage) bool { return string(v) == "null" }

// pair returns the elements of a JSON array of two, or nil for any other value.
func pair(v json.RawMessage) []json.RawMessage {
	var list []json.RawMessage
	if json.Unmarshal(v, &list) != nil || len(list) != 2 {
		return nil
	}
	return list
}
