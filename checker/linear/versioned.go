package linear

import (
	"encoding/json"
	"fmt"

	"rift/checker/internal/decode"
	"rift/harness/history"
)

// VersionedRegister returns the model of a register that counts its updates. Every value is
// [version, value]. A read returns both. A write or cas is invoked with version null, and returns
// the new version, or null if the client did not learn it.
func VersionedRegister() Model {
	return Model{
		Name: "versioned-register",
		Doc:  "Each write or cas increments the register's version, and a read returns the version with the value.",
		Init: versioned{value: decode.Null}, Decode: decodeVersioned, Step: stepVersioned, footprint: versionedFootprint,
		Describe: func(state any) string {
			s := state.(versioned)
			return fmt.Sprintf("the register holds %s at version %d", s.value, s.version)
		},
	}
}

type versioned struct {
	version int
	value   string
}

// anyVersion stands for an unknown version.
const anyVersion = -1

func decodeVersioned(o history.Operation) (Call, error) {
	if o.F != "read" && o.F != "write" && o.F != "cas" {
		return Call{}, decode.UnknownFunction(o.F, "read", "write", "cas")
	}
	c := Call{F: o.F, Out: anyVersion, Pure: o.F == "read" || o.Type == history.Fail}
	if o.Type == history.OK {
		version, value, err := versionAndValue(o.Output)
		if err != nil {
			return c, err
		}
		if c.Out = version; o.F == "read" {
			c.In = value
			return c, nil
		}
	}
	if o.F == "read" {
		return c, nil
	}
	_, value, err := versionAndValue(o.Input)
	c.In = value
	if err == nil && o.F == "cas" {
		var was, is string
		was, is, err = decode.Pair(json.RawMessage(value))
		c.In = swap{was, is}
	}
	return c, err
}

func versionAndValue(b json.RawMessage) (version int, value string, err error) {
	first, value, err := decode.Pair(b)
	if err != nil {
		return 0, "", err
	}
	version, err = decode.Whole(json.RawMessage(first), anyVersion)
	return version, value, err
}

func stepVersioned(state any, c Call) (any, bool) {
	s := state.(versioned)
	next := s
	switch c.F {
	case "read":
		return s, s.value == c.In && (c.Out == s.version || c.Out == anyVersion)
	case "write":
		next = versioned{s.version + 1, c.In.(string)}
	default:
		in := c.In.(swap)
		if c.Pure {
			return s, s.value != in.old
		}
		if s.value != in.old {
			return s, false
		}
		next = versioned{s.version + 1, in.new}
	}
	return next, c.Pending || c.Out == next.version || c.Out == anyVersion
}
