package runs

import (
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/history/lastwrite"
)

// functionsOf counts the tries of each function among n operations, which op returns in the order
// of their invocation.
//
// A request that leaves the store nothing to do is no try: a poll of an empty queue, or a delete of
// a key that may be missing, in a run that also deletes existing keys. Neither is a flood, which
// only adds load. A cas on a missing key is a function of its own, since a system file has another
// request for it.
//
// That may leave only one or two tries of a cas or a delete. So once any such request has
// succeeded, a failed one counts only if its node served the requests before and after it.
func functionsOf(n int, op func(int) history.Operation) (all verdict.Exercised) {
	function := func(name string) verdict.Feature { return verdict.Feature{Kind: verdict.Function, Name: name} }
	succeeded, removals := survey(n, op)
	failing := make(map[string]bool)    // whether each node's last request has failed
	doubtful := make(map[string]string) // its function, if that request was the first to fail
	for i := range n {
		o := op(i)
		failed := o.Type != history.OK && !lastwrite.Mismatched(o)
		if name := doubtful[o.Node]; name != "" && !failed {
			all.Try(function(name), false)
		}
		delete(doubtful, o.Node)
		onlyRemovals := o.F == "delete" && len(removals) > 0 && succeeded[o.F]
		switch {
		case o.F == "flood", o.Type == history.OK && lastwrite.FoundEmpty(o), onlyRemovals && !removals[i]:
		case o.Type == history.OK:
			all.Try(function(lastwrite.FunctionOf(o)), true)
		case !onlyRemovals && (o.F != "cas" || !succeeded[o.F]):
			all.Try(function(o.F), false)
		case failed && !failing[o.Node] && !lastwrite.Unsent(o):
			doubtful[o.Node] = lastwrite.FunctionOf(o)
		}
		failing[o.Node] = failed
	}
	for _, name := range doubtful {
		all.Try(function(name), false)
	}
	return all
}

// survey returns the functions that have succeeded among some operations, and the positions of the
// deletes that were the first after an acknowledged write of their key.
func survey(n int, op func(int) history.Operation) (succeeded map[string]bool, removals map[int]bool) {
	succeeded, removals = make(map[string]bool), make(map[int]bool)
	written := make(map[string]int) // the end of the first write of each key since its last delete
	for i := range n {
		o := op(i)
		succeeded[o.F] = succeeded[o.F] || o.Type == history.OK
		end, exists := written[o.Key]
		switch {
		case o.F == "write" && o.Type == history.OK && !exists:
			written[o.Key] = o.End
		case o.F == "delete":
			if exists && end < o.Index {
				removals[i] = true
			}
			if o.Type != history.Fail {
				delete(written, o.Key)
			}
		}
	}
	return succeeded, removals
}
