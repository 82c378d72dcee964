package linear

import (
	"rift/checker/internal/decode"
	"rift/harness/history"
)

// Register returns the model of a register with "read", "write" and "cas". Values are JSON scalars,
// and the initial value is null. A cas takes [old, new].
func Register() Model {
	return Model{
		Name: "register",
		Doc:  "A read returns the value of the latest write or cas; a cas succeeds only if it finds the expected value.",
		Init: decode.Null, Decode: decodeRegister, Step: stepRegister,
		Describe:  func(state any) string { return "the register holds " + state.(string) },
		shortcuts: []shortcut{zones}, footprint: registerFootprint(decode.Null), explain: explainRegister,
	}
}

// swap is the input of a cas.
type swap struct{ old, new string }

func decodeRegister(o history.Operation) (Call, error) {
	switch o.F {
	case "read":
		return Call{F: o.F, Out: decode.Text(o.Output), Pure: true}, nil
	case "write":
		return Call{F: o.F, In: decode.Text(o.Input), Out: true}, nil
	case "cas":
		was, is, err := decode.Pair(o.Input)
		return Call{F: o.F, In: swap{was, is}, Out: o.Type == history.OK, Pure: o.Type == history.Fail}, err
	}
	return Call{}, decode.UnknownFunction(o.F, "read", "write", "cas")
}

func stepRegister(state any, c Call) (any, bool) {
	switch c.F {
	case "read":
		return state, state == c.Out
	case "write":
		return c.In, true
	default:
		in := c.In.(swap)
		if c.Pure {
			return state, state != in.old
		}
		return in.new, state == in.old
	}
}

// Right returns the model of a permission. "set-right" takes true to grant it or false to revoke
// it, and "use-right" returns whether the action was allowed. Initially it is not granted. A store
// violates the model if it still honors a permission after acknowledging its revocation, or denies
// one that was granted.
func Right() Model {
	return Model{
		Name: "right",
		Doc:  "An action is allowed exactly while the permission is granted.",
		Init: "false", Decode: decodeRight, Step: stepRight, footprint: registerFootprint("false"),
		Describe: func(state any) string {
			if state == "true" {
				return "the permission is granted"
			}
			return "the permission is not granted"
		},
	}
}

func stepRight(state any, c Call) (any, bool) {
	if c.F == "guarded-read" {
		return state, true
	}
	return stepRegister(state, c)
}

func decodeRight(o history.Operation) (Call, error) {
	switch o.F {
	case "guarded-read": // by an administrator, so it is always allowed
		return Call{F: o.F, Pure: true}, nil
	case "use-right", "guarded-write":
		return Call{F: "read", Out: decode.Text(o.Output), Pure: true}, nil
	case "set-right":
		return Call{F: "write", In: decode.Text(o.Input), Out: true}, nil
	}
	return Call{}, decode.UnknownFunction(o.F, "use-right", "set-right", "guarded-write", "guarded-read")
}
