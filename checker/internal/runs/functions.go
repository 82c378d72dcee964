package runs

import (
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/history/lastwrite"
)

// functionsOf counts the tries of each function among n operations, which op returns in the order
// of their invocation. A poll of an empty queue is no try, and neither is a flood, which only adds
// load.
//
// A cas on a missing key is a function of its own, since a system file has another request for it.
// A run may have only one or two requests of either form. So once any cas has succeeded, a failed
// cas counts only if its condition held, and if its node served the requests before and after it.
func functionsOf(n int, op func(int) history.Operation) (all verdict.Exercised) {
	function := func(name string) verdict.Feature { return verdict.Feature{Kind: verdict.Function, Name: name} }
	anyCas := false
	for i := 0; i < n && !anyCas; i++ {
		o := op(i)
		anyCas = o.F == "cas" && o.Type == history.OK
	}
	failing := make(map[string]bool)    // whether each node's last request has failed
	doubtful := make(map[string]string) // the form of cas, if that request was the first to fail
	for i := range n {
		o := op(i)
		failed := o.Type != history.OK && !lastwrite.Mismatched(o)
		if form := doubtful[o.Node]; form != "" && !failed {
			all.Try(function(form), false)
		}
		delete(doubtful, o.Node)
		switch form := lastwrite.FunctionOf(o); {
		case o.F == "flood", o.Type == history.OK && lastwrite.FoundEmpty(o):
		case o.Type == history.OK:
			all.Try(function(form), true)
		case o.F != "cas" || !anyCas:
			all.Try(function(o.F), false)
		case failed && !failing[o.Node] && !lastwrite.Unsent(o):
			doubtful[o.Node] = form
		}
		failing[o.Node] = failed
	}
	for _, form := range doubtful {
		all.Try(function(form), false)
	}
	return all
}
