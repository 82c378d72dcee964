package promise

import (
	"context"
	"fmt"
	"strings"

	"rift/checker"
	"rift/harness/history"
	"rift/harness/history/foreign"
	"rift/internal/search/trial/judge"
	"rift/reports"
)

// Judge checks a history that Load or Reload has prepared. It writes results and reports only if
// the history has a directory.
func Judge(ctx context.Context, run *history.Run) (judge.Outcome, error) {
	p, err := Find(run.Test.Workload)
	if err != nil {
		return judge.Outcome{}, err
	}
	checkers, err := p.checkersFor(p.infer(run.History, run.Test.Options))
	if err != nil {
		return judge.Outcome{}, err
	}
	results, hint := p.judge(ctx, run, checkers)
	if hint != "" {
		run.Problems = append(run.Problems, hint)
	}
	report := checker.NewReport(results, run.Problems)
	delete(run.Test.Subject, keysHint)
	delete(run.Test.Subject, missingPart)
	delete(run.Test.Subject, unfit)
	run.Problems = nil // the report has them
	if run.Dir != "" {
		if err := reports.Write(run.Dir, run, report); err != nil {
			return judge.Outcome{}, err
		}
	}
	return judge.Outcome{Dir: run.Dir, Run: run, Report: report}, nil
}

// judge returns the checkers' results. It does not check a history that is malformed, and an
// incomplete history is never valid.
//
// If the history seems to be misread, judge also checks it as it was probably meant. A violation in
// both readings is returned with a hint. Otherwise the hint is the result.
func (p Promise) judge(ctx context.Context, run *history.Run, checkers []checker.Named) (results []checker.Result, hint string) {
	if why := run.Test.Subject[unfit]; why != "" {
		return []checker.Result{notJudged(why)}, ""
	}
	missing := run.Test.Subject[missingPart]
	if missing != "" && p.needsEnd != nil && p.needsEnd(p.withDefaults(run.Test.Options)) {
		return []checker.Result{notJudged(missing + " Data that looks lost may appear after that line, so the history cannot be checked.")}, ""
	}
	h := p.translate(run.History)
	results = checker.Run(ctx, h, checkers)
	if hint = run.Test.Subject[keysHint]; hint != "" {
		split, ok := foreign.SplitKeys(h)
		// An initial value may explain the rest.
		if !ok || verdictOf(results) == checker.Valid || p.hintFirstValue(split) != "" {
			return []checker.Result{notJudged(hint)}, ""
		}
		h, results = split, checker.Run(ctx, split, checkers)
	}
	if verdictOf(results) == checker.Invalid {
		if written, read, is := foreign.SpelledTwice(h); is {
			hint = strings.TrimSpace(fmt.Sprintf("%s The history has %s in a write but %s in a read: use either numbers or strings in both.", hint, written, read))
			results = checker.Run(ctx, foreign.Respell(h), checkers)
		}
	}
	if hint != "" && verdictOf(results) != checker.Invalid {
		return []checker.Result{notJudged(hint)}, ""
	}
	if missing != "" {
		results = append([]checker.Result{notJudged(missing + " The rest of the history was not checked, and may contain a violation.")}, results...)
	}
	return results, hint
}

func verdictOf(results []checker.Result) checker.Verdict {
	return checker.NewReport(results, nil).Verdict
}

// notJudged returns the result for a history, or a part of one, that was not checked.
func notJudged(why string) checker.Result {
	return checker.Result{Checker: "history", Verdict: checker.Unknown, Summary: why}
}
