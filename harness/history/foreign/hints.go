package foreign

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/base/lists"
)

// KeysInValues reports whether every value appears to begin with a key, as jepsen.independent
// writes them. The example is the argument of a read, such as [key null].
func KeysInValues(h history.History) (example string, is bool) {
	for i := range h {
		o := &h[i]
		if o.Nemesis() || len(o.Value) == 0 || string(o.Value) == "null" {
			continue
		}
		if o.Value[0] != '[' {
			return "", false
		}
		parts := elements(o.Value)
		if len(parts) == 0 || parts[0][0] == '[' || len(parts) != 2 && (len(parts) != 3 || o.F != "cas") {
			return "", false
		}
		if o.Type == history.Invoke && o.F != "cas" && string(parts[1]) == "null" && string(parts[0]) != "null" {
			example = string(o.Value)
		}
	}
	return example, example != ""
}

// SplitKeys returns a copy of h in which each value [key value] is split, as by
// [Options.Independent]. It returns false if h already has keys, or a value has another form.
func SplitKeys(h history.History) (history.History, bool) {
	h = slices.Clone(h)
	invoked := make(map[int]*history.Op) // by process
	for i := range h {
		o := &h[i]
		if o.Type == history.Invoke {
			invoked[o.Process] = o
		}
		if o.Nemesis() || len(o.Value) == 0 || string(o.Value) == "null" {
			continue
		}
		if o.Key != "" || splitKey(o) != nil || o.F == "cas" && o.Type == history.Invoke && len(elements(o.Value)) != 2 {
			return nil, false
		}
		if first := invoked[o.Process]; first != nil && first.Key == "" {
			first.Key = o.Key
		}
	}
	return h, true
}

// SpelledTwice finds a value that was written as a number but read as a string, or vice versa, and
// never written in the form in which it was read.
func SpelledTwice(h history.History) (written, read string, is bool) {
	known := arguments(h)
	for i := 0; i < len(h) && !is; i++ {
		if o := &h[i]; o.Type == history.OK && !o.Nemesis() {
			eachScalar(o.Value, func(v []byte) {
				if other := known.respell(v); other != "" && !is {
					written, read, is = other, string(v), true
				}
			})
		}
	}
	return written, read, is
}

// Respell returns a copy of h in which all values that [SpelledTwice] finds are spelled as they
// were written.
func Respell(h history.History) history.History {
	known := arguments(h)
	h = slices.Clone(h)
	for i := range h {
		o := &h[i]
		if o.Type != history.OK || o.Nemesis() || len(o.Value) == 0 {
			continue
		}
		if other := known.respell(o.Value); other != "" {
			o.Value = json.RawMessage(other)
		}
		if all := elements(o.Value); len(all) > 0 {
			parts := lists.Map(all, func(v json.RawMessage) string { return cmp.Or(known.respell(v), string(v)) })
			o.Value = json.RawMessage("[" + strings.Join(parts, ",") + "]")
		}
	}
	return h
}

// scalars is a set of JSON scalars.
type scalars map[string]bool

// arguments returns the scalars that occur in invocations.
func arguments(h history.History) scalars {
	known := make(scalars)
	for i := range h {
		if o := &h[i]; o.Type == history.Invoke && !o.Nemesis() {
			eachScalar(o.Value, func(v []byte) { known[string(v)] = true })
		}
	}
	return known
}

// respell returns the other spelling of v if only that is in the set, and otherwise "".
func (s scalars) respell(v []byte) string {
	if other := otherSpelling(v); !s[string(v)] && s[other] {
		return other
	}
	return ""
}

// eachScalar calls take for a number, string or other scalar, or for each one in an array.
func eachScalar(v json.RawMessage, take func([]byte)) {
	if len(v) == 0 || v[0] == '{' {
		return
	}
	if v[0] != '[' {
		take(v)
		return
	}
	for _, element := range elements(v) {
		if element[0] != '[' && element[0] != '{' {
			take(element)
		}
	}
}

// otherSpelling turns the number 4 into the string "4", and back. It returns "" for other values.
func otherSpelling(v []byte) string {
	if inner, is := bytes.CutPrefix(v, []byte(`"`)); is {
		inner = bytes.TrimSuffix(inner, []byte(`"`))
		if len(inner) == 0 || inner[0] != '-' && (inner[0] < '0' || inner[0] > '9') || !json.Valid(inner) {
			return ""
		}
		return string(history.Canonical(inner))
	}
	if v[0] == '-' || v[0] >= '0' && v[0] <= '9' {
		return fmt.Sprintf("%q", v)
	}
	return ""
}
