package effects

import (
	"bytes"
	"encoding/json"
	"iter"
	"slices"

	"rift/harness/history"
	"rift/internal/history/keyspace"
)

// life says how long a written value stays visible.
type life uint8

const (
	passing  life = iota // until it is dequeued or expires
	replaced             // until the next write
	kept                 // for ever
)

// written yields the keys and values that an operation tried to write. See
// docs/reference/histories.md for the functions and their values.
func written(o history.Operation, yield func(key string, value []byte, l life)) {
	put := func(key string, value []byte, l life) {
		if value = history.Canonical(value); len(value) > 0 && string(value) != "null" {
			yield(key, value, l)
		}
	}
	switch o.F {
	case "write":
		put(o.Key, o.Input, replaced)
	case "add":
		put(o.Key, o.Input, kept)
	case "enqueue":
		put(o.Key, o.Input, passing)
	case "put-ttl":
		put(o.Key, element(o.Input, 0), passing)
	case "cas":
		put(o.Key, element(o.Input, 1), replaced)
	case "txn", "predicate-txn":
		for op := range elements(o.Input) {
			switch string(element(op, 0)) {
			case `"append"`:
				put(string(history.Canonical(element(op, 1))), element(op, 2), kept)
			case `"w"`:
				put(string(history.Canonical(element(op, 1))), element(op, 2), replaced)
			}
		}
	case "change":
		var c keyspace.Change
		if json.Unmarshal(o.Input, &c) == nil {
			for key, value := range c.Put {
				if quoted, _ := json.Marshal(value); value != "" {
					put(key, quoted, passing)
				}
			}
		}
	case "revise":
		var r struct {
			Keys  []string
			Value json.RawMessage
		}
		if json.Unmarshal(o.Input, &r) == nil {
			for _, key := range r.Keys {
				put(key, r.Value, replaced)
			}
		}
	}
}

// shown yields what a successful operation saw, with the objects it saw it in.
func shown(o history.Operation, yield func(key string, value []byte)) {
	switch o.F {
	case "read", "list", "dequeue", "drain":
		yield(o.Key, o.Output)
	case "cas":
		yield(o.Key, element(o.Input, 0))
	case "txn", "predicate-txn", "replica-txn":
		for op := range elements(o.Output) {
			switch string(element(op, 0)) {
			case `"r"`:
				yield(string(history.Canonical(element(op, 1))), element(op, 2))
			case `"select"`:
				for row := range elements(element(op, 2)) {
					yield(string(history.Canonical(element(row, 0))), element(row, 1))
				}
			}
		}
	case "scan", "read-watches":
		var messages []keyspace.Message
		var got keyspace.Scanned
		if json.Unmarshal(o.Output, &got) != nil && json.Unmarshal(o.Output, &messages) == nil {
			for _, m := range messages {
				got.Items = append(got.Items, m.Events...)
			}
		}
		for _, it := range got.Items {
			yield(it.Key, it.Value)
		}
	case "read-at", "watch":
		var r struct {
			Told []struct {
				Key   string
				Value json.RawMessage
			}
		}
		if json.Unmarshal(o.Output, &r) == nil {
			for _, t := range r.Told {
				yield(t.Key, t.Value)
			}
		}
	}
}

// onlyReads reports whether an operation changes nothing.
func onlyReads(o history.Operation) bool {
	if o.F != "txn" && o.F != "predicate-txn" {
		return slices.Contains([]string{
			"read", "list", "balances", "read-at", "watch", "leader", "scan", "open-watch", "read-watches", "guarded-read",
			"poll", "read-log", "committed", "replica-txn",
		}, o.F)
	}
	for op := range elements(o.Input) {
		if f := string(element(op, 0)); f != `"r"` && f != `"select"` {
			return false
		}
	}
	return true
}

// element returns the i-th element of a JSON array, or nil.
func element(array []byte, i int) []byte {
	for e := range elements(array) {
		if i == 0 {
			return e
		}
		i--
	}
	return nil
}

// elements yields the raw elements of a JSON array, and nothing for other values. Histories have
// many long arrays, so it avoids encoding/json.
func elements(array []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		array := bytes.TrimSpace(array)
		if len(array) < 2 || array[0] != '[' {
			return
		}
		from, depth, quoted := 1, 0, false
		for i := 0; i < len(array); i++ {
			switch c := array[i]; {
			case quoted:
				if c == '\\' {
					i++
				}
				quoted = c != '"'
			case c == '"':
				quoted = true
			case c == '[' || c == '{':
				depth++
			case c == ']' || c == '}':
				depth--
			}
			if !quoted && (depth == 0 || depth == 1 && array[i] == ',') {
				if e := bytes.TrimSpace(array[from:i]); len(e) > 0 && !yield(e) || depth == 0 {
					return
				}
				from = i + 1
			}
		}
	}
}
