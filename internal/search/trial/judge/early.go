package judge

import (
	"context"

	"rift/checker"
	"rift/checker/txn"
	"rift/harness/history"
	"rift/internal/systemfile/modelarg"
	"rift/workloads"
)

// earlySteps is the search budget per key for checking a prefix of a history. Keys that exceed it
// are decided by the final check.
const earlySteps = 200_000

// EarlyFor is like Early, but uses the consistency model that the test declares.
func EarlyFor(w workloads.Workload, t history.Test) func(context.Context, history.History) checker.Result {
	check := Early(modelarg.Apply(AtLevel(w, t.Promises), t.Model))
	if check == nil {
		return nil
	}
	return func(ctx context.Context, h history.History) checker.Result {
		return check(ctx, modelarg.Normalize(h, t.Model))
	}
}

// Early returns a function that checks a prefix of a workload's history while the test is running.
// A violation that it finds is final. Early returns nil if the workload has no such checker.
func Early(w workloads.Workload) func(context.Context, history.History) checker.Result {
	var checkers []checker.Named
	for _, named := range w.Checkers() {
		if l, ok := named.Checker.(checker.Linearizable); ok {
			l.Steps, l.Workers = earlySteps, 1
			named.Checker = l
		}
		if _, ok := named.Checker.(checker.Permissions); ok {
			named.Checker = checker.Permissions{Steps: earlySteps, Workers: 1}
		}
		if _, ofTxns := named.Checker.(txn.Checker); ofTxns || checker.PrefixClosed(named.Checker) {
			checkers = append(checkers, named)
		}
	}
	if len(checkers) == 0 {
		return nil
	}
	return func(ctx context.Context, h history.History) (r checker.Result) {
		for _, named := range checkers {
			if r = checker.Safely(ctx, h, named); r.Verdict == checker.Invalid {
				break
			}
		}
		return r
	}
}
