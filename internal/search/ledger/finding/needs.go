package finding

import (
	"slices"

	"rift/checker"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/lastwrite"
)

// involved returns the functions of an anomaly's successful operations. It returns nil if those are
// only reads, since the anomaly then does not say which writes it needs.
func involved(run *history.Run, a checker.Anomaly) (functions []string) {
	for _, o := range operations(run.History, a.Ops) {
		if o.Type == history.OK {
			functions = lists.AddOnce(functions, lastwrite.FunctionOf(o))
		}
	}
	if !slices.ContainsFunc(functions, func(f string) bool { return !run.Test.IsRead(f) }) {
		return nil
	}
	return functions
}

// worked returns the features that have worked in a failing run, as far as its failure may depend
// on them: all functions, the violated rule, and the sources from which Rift has learned the state
// of diverged replicas.
func worked(report checker.Report, s Symptom) []verdict.Feature {
	return lists.Filter(report.Exercised().Working(), func(f verdict.Feature) bool {
		switch f.Kind {
		case verdict.Function:
			return true
		case verdict.Rule:
			return f.Name == s.Anomaly || f.Name == s.Detail
		}
		return (f.Kind == verdict.Field || f.Kind == verdict.Pattern) && s.is(verdict.Replicas)
	})
}

// untested returns the features without which a run cannot show that the failure is gone, and that
// have not worked in that run.
//
// The run must have checked the violated rule, with the same sources, and the functions that show
// the failure must have succeeded. A short run need not try the failing run's other functions, but
// those that it has tried must work. If no failure is known, everything that was tried must work.
func (w Want) untested(run verdict.Exercised) []verdict.Feature {
	isFunction := func(f verdict.Feature) bool { return f.Kind == verdict.Function }
	needed := slices.DeleteFunc(slices.Clone(w.Worked), isFunction)
	if slices.Contains(checker.Assertions(), w.Anomaly) { // earlier releases did not store Worked
		needed = append(needed, verdict.Feature{Kind: verdict.Rule, Name: w.Anomaly})
	}
	for _, name := range w.Involves {
		needed = append(needed, verdict.Feature{Kind: verdict.Function, Name: name})
	}
	for _, f := range run.NeverWorked() {
		if w.Checker == "" || isFunction(f) && (len(w.Involves) == 0 || slices.Contains(w.Worked, f)) {
			needed = append(needed, f)
		}
	}
	return run.Lacks(needed)
}
