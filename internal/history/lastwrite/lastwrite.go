// Package lastwrite finds the writes whose durability a crash has tested. A later operation often
// syncs an earlier one, so a crash tests only the last write that was acknowledged before it.
package lastwrite

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"iter"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
)

// Create names a cas on a missing key. A system file has a request of its own for that.
const Create = "create"

// Option is the option of a workload whose value InTurn makes it use one write function at a time.
const Option, InTurn = "write-mix", "in-turn"

// maxAge is how soon a crash must follow a write. After that, a timer may have synced it.
const maxAge = 100 * time.Millisecond

// readers has the write functions whose loss a later write to their key can hide. It gives the
// function that shows such a loss.
var readers = map[string]string{"write": "read", "delete": "read", "cas": "read", Create: "read", "increment": "read", "commit": "committed"}

// IsCheckable reports whether a client with some functions can use a write function, and can read
// what it has written.
func IsCheckable(write string, functions []string) bool {
	return slices.Contains(functions, write) && (readers[write] == "" || slices.Contains(functions, readers[write]))
}

// Tested yields those of a run's faults that are crashes and have tested an operation, each with
// the function of that operation. For the class of power failures, a crash must have discarded
// everything that was not synced.
func Tested(run *history.Run, faults []history.Evidence, class faultclass.Class) iter.Seq2[history.Evidence, string] {
	return func(yield func(history.Evidence, string) bool) {
		var ops []history.Operation
		for _, f := range faults {
			if !f.Has(history.EffectKill) || !f.Has(history.EffectDown) || class == faultclass.Power && !losesAll(run, f) {
				continue
			}
			if ops == nil {
				ops, _ = run.History.Operations() // the checkers report a malformed history
			}
			if function := before(f, ops); function != "" && !yield(f, function) {
				return
			}
		}
	}
}

func losesAll(run *history.Run, power history.Evidence) bool {
	args := lists.First(run.Plan.Faults, func(p history.PlannedFault) bool { return p.ID == power.Fault }).Args
	return cmp.Or(args["loss"], "all") == "all" && args["keep"] == ""
}

// before returns the function of the last operation that was acknowledged before a crash. It
// returns "" if that operation changed nothing, if something else may have synced it, or if the
// history would not show its loss.
func before(crash history.Evidence, ops []history.Operation) string {
	end := crash.Time + cmp.Or(crash.Applied, crash.Took)
	var last history.Operation
	for _, o := range ops {
		if o.Type == history.OK && o.Completed <= end && o.End > last.End {
			last = o
		}
	}
	maySync := func(o history.Operation) bool {
		executed := o.Type != history.Fail || Mismatched(o)
		return o.End > last.Index && o.Invoked < max(crash.Time, last.Completed) && executed && FunctionOf(o) != FunctionOf(last)
	}
	if last.Type != history.OK || crash.Time-last.Completed > maxAge || !changes(last) || slices.ContainsFunc(ops, maySync) || !wouldShow(ops, last, end) {
		return ""
	}
	return FunctionOf(last)
}

// FunctionOf returns the function of an operation, or [Create].
func FunctionOf(o history.Operation) string {
	if o.F == "cas" && bytes.HasPrefix(o.Input, []byte("[null")) {
		return Create
	}
	return o.F
}

// ErrNoCreate begins the error of a [Create] that was never sent, since the client lacks it.
var ErrNoCreate = errors.New("the system file has no request for create")

// Unsent reports whether an operation has failed with [ErrNoCreate].
func Unsent(o history.Operation) bool { return strings.HasPrefix(o.Error, ErrNoCreate.Error()) }

// Mismatched reports whether an operation has failed only because its condition did not hold.
func Mismatched(o history.Operation) bool { return strings.HasPrefix(o.Error, "mismatch") }

// changes reports whether an operation that may only read has changed anything. It is true for all
// other functions.
func changes(o history.Operation) bool {
	if o.F == "txn" {
		var steps [][]any
		_ = json.Unmarshal(o.Input, &steps) // the checkers report a malformed one
		return slices.ContainsFunc(steps, func(step []any) bool { return len(step) > 0 && step[0] != "r" })
	}
	return !FoundEmpty(o)
}

// FoundEmpty reports whether an operation should have taken a value from a queue, but got none.
func FoundEmpty(o history.Operation) bool {
	return (o.F == "dequeue" || o.F == "abandon") && (len(o.Output) == 0 || string(o.Output) == "null")
}

// wouldShow reports whether the history would show that a write was lost at some time. The write
// must have changed its key, and the key must be read before it is overwritten. No other write to
// it may be concurrent or indeterminate, since that could explain what the read returns.
func wouldShow(ops []history.Operation, write history.Operation, lost time.Duration) bool {
	reader := readers[write.F]
	if reader == "" { // no other write replaces it, so only an indeterminate dequeue can hide its loss
		takes := func(o history.Operation) bool { return o.F == "dequeue" && o.Key == write.Key && o.Pending() }
		return write.F != "enqueue" || !slices.ContainsFunc(ops, takes)
	}
	changed := write.F != "delete"
	for _, o := range ops {
		switch {
		case o.Key != write.Key, o.Index == write.Index, o.Type == history.Fail:
		case o.F == reader && o.Type == history.OK && o.Invoked > lost:
			return changed
		case readers[o.F] != reader, o.F == "cas" && o.Invoked > lost: // a cas needs the value
		case o.Type == history.Info, o.End > write.Index:
			return false
		default:
			changed = o.F != write.F || !bytes.Equal(o.Input, write.Input) || o.F == "increment"
		}
	}
	return false
}
