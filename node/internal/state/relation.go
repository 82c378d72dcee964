package state

import (
	"cmp"
	"strings"

	"rift/node/internal/command"
)

// related reports whether a command's ifRelation holds. All numbers of a missing key are 0, and no
// comparison with its value holds.
func related(c *command.Command, it item, exists bool) bool {
	var order int
	switch c.Target {
	case command.TargetValue:
		if !exists {
			return false
		}
		order = strings.Compare(it.value.String(), c.PrevValue)
	case command.TargetRevision:
		order = cmp.Compare(it.modified(), c.PrevRevision)
	case command.TargetCreated:
		order = cmp.Compare(it.created, c.PrevRevision)
	case command.TargetVersion:
		order = cmp.Compare(it.version, c.PrevRevision)
	case command.TargetLease: // signed, as in etcd
		order = cmp.Compare(int64(it.lease), int64(c.PrevRevision))
	default:
		return false
	}
	switch c.Relation {
	case command.RelationEqual:
		return order == 0
	case command.RelationUnequal:
		return order != 0
	case command.RelationLess:
		return order < 0
	case command.RelationGreater:
		return order > 0
	default:
		return false
	}
}

// holds reports whether the command's condition allows it, given the key's current item.
func holds(c *command.Command, old item, exists bool) bool {
	switch c.Condition {
	case command.IfValue:
		return exists && old.value.Is(c.PrevValue)
	case command.IfRevision:
		return old.modified() == c.PrevRevision // a missing key has revision 0
	case command.IfExists:
		return exists
	case command.IfRelation:
		return related(c, old, exists)
	default:
		return true
	}
}

// holds reports whether a comparison held before the transaction. One of a range must hold for each
// key in it; an empty range counts as a missing key.
func (d *draft) holds(c *command.Command) bool {
	if c.Range == nil {
		old, exists := d.before(c.Key)
		return holds(c, old, exists)
	}
	empty := true
	for _, it := range d.base.items(rangeOf(c), d.base.Revision) {
		if !holds(c, *it, true) {
			return false
		}
		empty = false
	}
	return !empty || holds(c, item{}, false)
}
