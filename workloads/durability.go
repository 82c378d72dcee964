package workloads

import (
	"fmt"

	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
)

// How often keys are written. Only the loss of a key's last write can be detected, so most keys are
// written once, and a few are overwritten. Every key is read on every node at the end, so the
// writes per key double after each keysAlike keys. That keeps the final reads shorter than the run.
const (
	keysAlike    = 8192
	overwritten  = 32 // one key in 32 is written overwrites times as often as the others
	overwrites   = 3
	maxDoublings = 10
)

// writesOf returns how often the i-th key is written.
func writesOf(i int) int {
	writes := 1 << min(i/keysAlike, maxDoublings)
	if i%overwritten == 0 {
		writes *= overwrites
	}
	return writes
}

// durability only writes until the end, when every node must have each acknowledged write or a
// newer one. Each key has one writer at a time, so its last write is known.
var durability = Workload{
	Name:    "durability",
	Doc:     "writes registers and reads each on every node at the end; no acknowledged write is lost",
	Needs:   []string{"read", "write"},
	Writes:  []string{"write"},
	Feature: history.Registers,
	Tests:   []history.Guarantee{history.WritesSurvive},
	Main: func(p Params) gen.Generator {
		return gen.PerKey(p.Concurrency, func(i int) gen.Generator {
			key := fmt.Sprintf("d%d", i)
			return gen.Limit(writesOf(i), gen.Func(func(j int) gen.Op { return gen.Op{F: "write", Key: key, Value: number(j)} }))
		})
	},
	Final:    readKeys,
	Checkers: only("durability", checker.Durability{EachNode: true}),
}
