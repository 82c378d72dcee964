package workloads

import (
	"encoding/json"
	"fmt"

	"rift/harness/gen"
	"rift/harness/history"
	"rift/internal/history/lastwrite"
)

// writeMix is the option of the workloads whose usual operations can hide a lost write.
var writeMix = history.Option{
	Name: lastwrite.Option, Usual: "random", Allowed: []string{"random", lastwrite.InTurn},
	Doc: "in-turn uses one write function at a time, so that no later operation hides a lost write",
}

func (p Params) writesInTurn() bool { return p.Options[writeMix.Name] == lastwrite.InTurn }

// stretch is how many operations in a row have the same function.
const stretch = 16

// inTurn generates a stretch of operations with each of some functions, and then starts again. Each
// operation has a new key, except that a delete, a commit, or a cas that expects a value changes a
// key of the stretch before it. Whenever a crash comes, it is then likely to follow several writes
// of one kind, and the final reads show if any of them is lost.
func inTurn(prefix string, ops ...func(i int) gen.Op) gen.Generator {
	return gen.Func(func(i int) gen.Op {
		op := ops[i/stretch%len(ops)](i)
		if op.F == "delete" || op.F == "commit" || op.F == "cas" && string(op.Value) != string(creation.Value) {
			i -= stretch
		}
		op.Key = fmt.Sprint(prefix, i)
		return op
	})
}

func always(op gen.Op) func(int) gen.Op { return func(int) gen.Op { return op } }

// creation is a cas on a missing key.
var creation = gen.Op{F: "cas", Value: json.RawMessage("[null,1]")}
