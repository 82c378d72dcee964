package linear

import (
	"fmt"

	"rift/checker/internal/decode"
	"rift/harness/history"
)

// FencedLock returns the model of an owned lock whose "acquire" returns a fencing token, an integer
// that increases with every acquisition. The holder is the operation's value, or else its process.
func FencedLock() Model {
	return Model{
		Name: "fenced-lock",
		Doc:  "The lock is acquired only while free, with a higher fencing token than all earlier ones, and is released only by its holder.",
		Init: fenced{}, Decode: decodeFenced, Step: stepFenced, footprint: lockFootprint(1),
		Describe: func(state any) string {
			s := state.(fenced)
			return fmt.Sprintf("%s, and the last fencing token is %d", describeLock(s.lock), s.fence)
		},
	}
}

type fenced struct {
	lock
	fence int
}

func decodeFenced(o history.Operation) (Call, error) {
	switch o.F {
	case "release":
		return Call{F: o.F, In: decode.Holder(o)}, nil
	case "acquire":
		c := Call{F: o.F, In: decode.Holder(o)}
		if o.Type != history.OK {
			return c, nil
		}
		fence, err := decode.Whole(o.Output, 0)
		if err == nil && fence < 1 {
			err = fmt.Errorf("invalid fencing token %s: must be a positive integer", decode.Text(o.Output))
		}
		c.Out = fence
		return c, err
	}
	return Call{}, decode.UnknownFunction(o.F, "acquire", "release")
}

func stepFenced(state any, c Call) (any, bool) {
	s, who := state.(fenced), c.In.(string)
	if c.F == "release" {
		return fenced{lock{}, s.fence}, s.depth == 1 && s.holder == who
	}
	fence, told := c.Out.(int)
	if !told {
		fence = s.fence + 1 // the smallest possible token
	}
	return fenced{lock{who, 1}, fence}, s.depth == 0 && fence > s.fence
}
