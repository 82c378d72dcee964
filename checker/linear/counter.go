package linear

import (
	"fmt"

	"rift/checker/internal/decode"
	"rift/harness/history"
)

// Counter returns the model of a counter that starts at first. "add" takes an integer (null means
// 1) and may return the new sum; "read" returns the sum.
func Counter(first int) Model {
	return Model{
		Name: "counter",
		Doc:  "A read returns the sum of all adds.",
		Init: first, Decode: decodeCounter, Step: stepCounter, footprint: counterFootprint(first),
		Describe: func(state any) string { return fmt.Sprintf("the counter is %d", state) },
	}
}

// sum is the new sum that an add returned, if it returned one.
type sum struct {
	n    int
	told bool
}

func decodeCounter(o history.Operation) (Call, error) {
	switch o.F {
	case "add":
		n, err := decode.Whole(o.Input, 1)
		c := Call{F: o.F, In: n, Out: sum{}}
		if err == nil && o.Type == history.OK && decode.Text(o.Output) != decode.Null && decode.Text(o.Output) != decode.Text(o.Input) {
			n, err = decode.Whole(o.Output, 0)
			c.Out = sum{n, true}
		}
		return c, err
	case "read":
		n, err := decode.Whole(o.Output, 0)
		return Call{F: o.F, Out: n, Pure: true}, err
	}
	return Call{}, decode.UnknownFunction(o.F, "add", "read")
}

func stepCounter(state any, c Call) (any, bool) {
	n := state.(int)
	if c.F == "read" {
		return n, n == c.Out
	}
	n += c.In.(int)
	return n, c.Pending || !c.Out.(sum).told || c.Out.(sum).n == n
}
