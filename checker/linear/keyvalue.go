package linear

import (
	"fmt"

	"rift/checker/internal/decode"
	"rift/harness/history"
)

// KeyValue returns the model of one key of a key-value store: "get" returns its value, "put"
// replaces it, "append" adds a string to its end, and "delete" removes it. A missing key reads as
// null or the empty string, and an append creates it.
func KeyValue() Model {
	return Model{
		Name: "key-value",
		Doc:  "A get returns the value of the latest put, followed by everything appended since.",
		Init: decode.Null, Decode: decodeKeyValue, Step: stepKeyValue,
		Describe:  func(state any) string { return "the key holds " + state.(string) },
		shortcuts: []shortcut{appendOrder}, footprint: keyValueFootprint,
	}
}

func decodeKeyValue(o history.Operation) (Call, error) {
	held := func(s string) string {
		if s == `""` {
			return decode.Null
		}
		return s
	}
	switch o.F {
	case "get":
		return Call{F: o.F, Out: held(decode.Text(o.Output)), Pure: true}, nil
	case "put":
		return Call{F: o.F, In: held(decode.Text(o.Input))}, nil
	case "delete":
		return Call{F: "put", In: decode.Null}, nil
	case "append":
		value := decode.Text(o.Input)
		if value[0] != '"' {
			return Call{}, fmt.Errorf("invalid value %s: must be a string", value)
		}
		return Call{F: o.F, In: held(value)}, nil
	}
	return Call{}, decode.UnknownFunction(o.F, "get", "put", "append", "delete")
}

func stepKeyValue(state any, c Call) (any, bool) {
	now := state.(string)
	switch {
	case c.F == "get":
		return state, now == c.Out
	case c.F == "put" || now == decode.Null:
		return c.In, true
	case c.In == decode.Null:
		return state, true
	case now[0] != '"':
		return state, c.Pending // nothing can be appended to a number
	}
	return now[:len(now)-1] + c.In.(string)[1:], true
}
