package etcdapi

import (
	"slices"

	"rift/node/internal/command"
	"rift/node/internal/state"
)

// writesTwice reports whether a transaction may put a key that it also puts or deletes elsewhere.
// etcd refuses that. The two branches of a transaction never both run, and so may overlap.
func writesTwice(x *command.Transaction) bool {
	return branchWritesTwice(x.Then) || branchWritesTwice(x.Otherwise)
}

func branchWritesTwice(branch []command.Command) bool {
	var earlier writeSet
	for i := range branch {
		var own writeSet
		own.add(&branch[i])
		slices.Sort(own.puts)
		if own.touches(earlier.puts) || earlier.touches(own.puts) || branch[i].Txn != nil && writesTwice(branch[i].Txn) {
			return true
		}
		earlier.add(&branch[i])
		slices.Sort(earlier.puts)
	}
	return false
}

// A writeSet holds what some operations may write.
type writeSet struct {
	puts   []string
	ranges [][2]string // of puts and deletes
}

func (w *writeSet) add(c *command.Command) {
	switch c.Op {
	case command.OpPut:
		from, to := state.One(c.Key)
		w.puts, w.ranges = append(w.puts, c.Key), append(w.ranges, [2]string{from, to})
	case command.OpDelete:
		w.ranges = append(w.ranges, [2]string{c.Key, c.Range.To})
	case command.OpTxn:
		for _, list := range c.Txn.Lists() {
			for i := range *list {
				w.add(&(*list)[i])
			}
		}
	}
}

// touches reports whether the set writes any of the sorted keys.
func (w *writeSet) touches(keys []string) bool {
	return slices.ContainsFunc(w.ranges, func(r [2]string) bool {
		i, _ := slices.BinarySearch(keys, r[0])
		return i < len(keys) && (r[1] == "" || keys[i] < r[1])
	})
}
