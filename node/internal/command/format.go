package command

import (
	"slices"
	"strconv"

	"rift/node/auth"
)

// The log format says which commands a node understands. A cluster starts with Format1, and moves
// on when a client first needs it and every member is able to.
const (
	Format1 = 1
	// Format2 adds ranges, flags, nested transactions, comparisons of leases, leases with a chosen
	// id, conditional changes of users and roles, and permissions without an end.
	Format2 = 2
	// Format3 adds shards, and sessions with a chosen id.
	Format3 = 3
	// Format4 adds the owners of leases.
	Format4 = 4

	MaxFormat = Format4 // the newest format that this program understands
)

// SetFormat records that every member understands a format.
func SetFormat(format int) Command { return Command{Op: OpFormat, Value: strconv.Itoa(format)} }

// Format returns the oldest log format that has a client's command.
func (c *Command) Format() int {
	if c.Owner != "" {
		return Format4
	}
	if c.Op == OpShard || c.Op == OpSession && c.Condition != Always {
		return Format3
	}
	if c.needsFormat2() {
		return Format2
	}
	return Format1
}

func (c *Command) needsFormat2() bool {
	switch c.Op {
	case OpTxn:
		for _, list := range c.Txn.Lists() {
			if slices.ContainsFunc(*list, func(step Command) bool { return step.Op == OpTxn || step.needsFormat2() }) {
				return true
			}
		}
	case OpLease:
		return c.Value[0] == LeaseCreate
	case OpAuth:
		change, _ := auth.DecodeChange(c.Value) // ChangeAuth has encoded it
		return change.IfRevision != nil || slices.ContainsFunc(change.Permissions, auth.Permission.Endless)
	}
	return c.Flags != 0 || c.Range != nil || c.Target == TargetLease
}
