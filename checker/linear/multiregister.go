package linear

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"rift/checker/internal/decode"
	"rift/checker/internal/timeline"
	"rift/harness/history"
)

// MultiRegister returns the model of several registers that a transaction reads and writes
// atomically. "txn" takes [["read", key, null], ["write", key, value], ...], and returns the same
// with the values read; "r" and "w" also work. first maps keys to their initial JSON values; other
// registers start as null.
func MultiRegister(first map[string]string) Model {
	start := registersOf(first)
	return Model{
		Name: "multi-register",
		Doc:  "A transaction reads and writes several registers atomically.",
		Init: start, Decode: decodeMulti, Step: stepMulti, footprint: multiFootprint(start),
		Describe: func(state any) string {
			return "the registers hold {" + strings.ReplaceAll(string(state.(items)), "\n", ",") + "}"
		},
		shortcuts: []shortcut{func(v timeline.View, o timeline.Object) decision {
			ops, err := Model{Decode: decodeMulti}.decode(v, o.Spans)
			if err != nil {
				return decision{}
			}
			return decision{reduced: accessesOf(ops, start)}
		}},
	}
}

// label returns a key as a JSON string, followed by a colon. No label starts with another.
func label(key string) string {
	name, _ := json.Marshal(key) // a string always marshals
	return string(name) + ":"
}

// registersOf returns a state: the label and value of each register that is not null, sorted.
func registersOf(m map[string]string) items {
	var all []string
	for key, value := range m {
		if value := decode.Text([]byte(value)); value != decode.Null {
			all = append(all, label(key)+value)
		}
	}
	slices.Sort(all)
	return join(all)
}

// lookUp returns a register's value in a state, and the range of the state that holds it.
func lookUp(all []string, label string) (value string, from, to int) {
	at, _ := slices.BinarySearch(all, label)
	if at < len(all) && strings.HasPrefix(all[at], label) {
		return all[at][len(label):], at, at + 1
	}
	return decode.Null, at, at
}

// micro is one read or write of a transaction.
type micro struct {
	write      bool
	key, value string // the key is a label
}

func decodeMulti(o history.Operation) (Call, error) {
	if o.F != "txn" {
		return Call{}, decode.UnknownFunction(o.F, "txn")
	}
	b := o.Output
	if o.Type != history.OK {
		b = o.Input
	}
	var parts [][]json.RawMessage
	if err := json.Unmarshal(b, &parts); err != nil {
		return Call{}, fmt.Errorf("invalid value %.60s: must be an array of [function, key, value]", b)
	}
	txn := make([]micro, len(parts))
	pure := true
	for i, p := range parts {
		if len(p) != 3 {
			return Call{}, fmt.Errorf("invalid value: element %d has %d parts, must have 3", i, len(p))
		}
		f := strings.Trim(string(p[0]), `"`)
		switch f {
		case "read", "r":
		case "write", "w":
			txn[i].write, pure = true, false
		default:
			return Call{}, decode.UnknownFunction(f, "read", "write")
		}
		txn[i].key, txn[i].value = label(strings.Trim(decode.Text(p[1]), `"`)), decode.Text(p[2])
	}
	return Call{F: o.F, In: &txn, Pure: pure}, nil
}

func stepMulti(state any, c Call) (any, bool) {
	all := state.(items).split()
	for _, m := range *c.In.(*[]micro) {
		now, from, to := lookUp(all, m.key)
		switch {
		case m.write && m.value == decode.Null:
			all = slices.Delete(all, from, to)
		case m.write:
			all = slices.Replace(all, from, to, m.key+m.value)
		case !c.Pending && now != m.value:
			return state, false
		}
	}
	return join(all), true
}

// accessesOf reduces each transaction to the values that it needs and those that it leaves behind.
func accessesOf(ops []op, start items) *accesses {
	p := &accesses{txns: make([]access, len(ops))}
	var keys table[string]
	var values table[[2]string]
	initial := start.split()
	number := func(key, value string) int32 {
		v := values.id([2]string{key, value})
		if int(v) == len(p.register) {
			p.register = append(p.register, keys.id(key))
		}
		return v
	}
	written := make(map[string]int) // key -> its place in the transaction's writes
	for i, o := range ops {
		t := &p.txns[i]
		t.Span = o.Span
		clear(written)
		for _, m := range *o.In.(*[]micro) {
			v := number(m.key, m.value)
			switch at, own := written[m.key]; {
			case m.write && own:
				t.writes[at] = v
			case m.write:
				written[m.key], t.writes = len(t.writes), append(t.writes, v)
			case o.Pending:
			case !own:
				t.reads = append(t.reads, v)
			case t.writes[at] != v: // it missed its own write, so it needs what no register holds
				t.reads = append(t.reads, number(m.key, ""))
			}
		}
	}
	for _, key := range keys.values {
		value, _, _ := lookUp(initial, key)
		p.first = append(p.first, number(key, value))
	}
	return p
}
