package state

import (
	"fmt"
	"strings"

	"rift/node/auth"
	"rift/node/internal/command"
)

// A deed is one change that a command asks for.
type deed struct{ Action, Key string }

// Deeds returns the changes that a command has made; or, if it has failed, those that it was to
// make.
func (r *Result) Deeds(c *command.Command) []deed {
	switch c.Op {
	case command.OpPut:
		return []deed{{"put", c.Key}}
	case command.OpDelete:
		if c.Range != nil && !rangeOf(c).single() {
			return []deed{{"delete-range", fmt.Sprintf("[%q, %q)", c.Key, c.Range.To)}}
		}
		return []deed{{"delete", c.Key}}
	case command.OpAppend:
		return []deed{{"append", c.Key}}
	case command.OpAdd:
		return []deed{{"add", c.Key}}
	case command.OpCompact:
		if r.Applied {
			return []deed{{"compact", ""}}
		}
	case command.OpLease:
		if c.Value == string(command.LeaseRevoke) {
			return []deed{{"revoke-lease", ""}} // without its id: whoever knows that may use the lease
		}
	case command.OpAuth:
		if change, err := auth.DecodeChange(c.Value); err == nil {
			return []deed{{string(change.Action), strings.Trim(change.User+" "+change.Role, " ")}}
		}
	case command.OpTxn:
		var all []deed
		worked := r.Txn != nil && r.Txn.Refused == nil
		for i, branch := range [][]command.Command{c.Txn.Then, c.Txn.Otherwise} {
			if worked && r.Txn.Succeeded != (i == 0) {
				continue
			}
			for j := range branch {
				var step Result
				if worked {
					step.Txn = r.Txn.Steps[j].Txn
				}
				all = append(all, step.Deeds(&branch[j])...)
			}
		}
		return all
	}
	return nil
}
