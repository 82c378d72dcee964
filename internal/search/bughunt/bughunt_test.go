package bughunt

import (
	"strings"
	"testing"

	"rift/checker"
	"rift/checker/verdict"
	"rift/harness"
	"rift/harness/history"
	"rift/internal/search/trial/judge"
	"rift/internal/search/trial/runspec"
)

func TestTests(t *testing.T) {
	o := runspec.Options{System: "node", Seed: 7}
	tests, err := Tests(o, 2, []string{"stale-read", "lost-ack"})
	if err != nil {
		t.Fatal(err)
	}
	var broken, healthy int
	for _, test := range tests {
		if test.seed != 7 && test.seed != 8 {
			t.Errorf("seed %d", test.seed)
		}
		if test.healthy {
			healthy++
		} else {
			broken++
		}
	}
	if broken != 4 || healthy == 0 || healthy > 4 {
		t.Errorf("%d runs with a bug, and %d without", broken, healthy)
	}
	if _, err := Tests(o, 1, []string{"stale-raed"}); err == nil || !strings.Contains(err.Error(), `did you mean "stale-read"?`) {
		t.Errorf("got %v", err)
	}
}

// TestWhatShouldComeOut has a bug that the wrong checker finds, and a healthy system in which
// something is found.
func TestWhatShouldComeOut(t *testing.T) {
	report := func(v checker.Verdict) checker.Report {
		return checker.Report{Verdict: v, Reason: "a reason", Results: []checker.Result{{Checker: "set", Verdict: v}}}
	}
	// beside returns a report in which an earlier checker of some category has a violation.
	beside := func(v checker.Verdict, other verdict.Category) checker.Report {
		results := []checker.Result{{Checker: "other", Category: other, Verdict: checker.Invalid}, {Checker: "set", Verdict: v}}
		return checker.Report{Verdict: checker.Invalid, Reason: "a reason", Results: results}
	}
	bug := harness.Bug{Name: "lost-ack", Checker: "set"}
	for name, c := range map[string]struct {
		test   Test
		report checker.Report
		ok     bool
	}{
		"found":                {Test{bug: bug}, report(checker.Invalid), true},
		"not found":            {Test{bug: bug}, report(checker.Valid), false},
		"found by another":     {Test{bug: harness.Bug{Checker: "bank"}}, report(checker.Invalid), false},
		"found by two":         {Test{bug: bug}, beside(checker.Invalid, verdict.Crash), true},
		"diverged, never read": {Test{bug: bug}, beside(checker.Unknown, verdict.Replicas), true},
		"diverged, and missed": {Test{bug: bug}, beside(checker.Valid, verdict.Replicas), false},
		"crashed, never read":  {Test{bug: bug}, beside(checker.Unknown, verdict.Crash), false},
		"healthy":              {Test{bug: bug, healthy: true}, report(checker.Valid), true},
		"healthy, and invalid": {Test{bug: bug, healthy: true}, report(checker.Invalid), false},
		"healthy, and unknown": {Test{bug: bug, healthy: true}, report(checker.Unknown), false},
	} {
		r := c.test.result(judge.Outcome{Run: &history.Run{}, Report: c.report})
		var out strings.Builder
		if ok := Print(&out, []Result{r}); ok != c.ok || strings.Contains(out.String(), ". a reason\n") == c.ok {
			t.Errorf("%s: ok %t, want %t\n%s", name, ok, c.ok, out.String())
		}
	}
}
