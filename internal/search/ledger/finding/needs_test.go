package finding

import (
	"testing"

	"rift/checker"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/search/ledger/tally"
)

func TestAPassNeedsWhatTheFailingRunHad(t *testing.T) {
	rule, leader := verdict.Feature{Kind: verdict.Rule, Name: "one-leader-a-term"}, verdict.Feature{Kind: verdict.Field, Name: "leader"}
	otherRule, log := verdict.Feature{Kind: verdict.Rule, Name: "term-never-back"}, verdict.Feature{Kind: verdict.Log, Name: "n1"}
	remove, unused := verdict.Feature{Kind: verdict.Function, Name: "delete"}, verdict.Feature{Kind: verdict.Function, Name: "cas"}
	works, fails := verdict.Tries{Tried: 2, Worked: 1}, verdict.Tries{Tried: 2}
	run, failing := addAndList("", history.OK), violating("invariants", rule.Name, history.ReplicasAgree)
	failing.Exercised = verdict.Exercised{rule: works, otherRule: works, leader: works, remove: works, log: works}
	wanted := Wants(run, withStats(run, failing))
	for name, c := range map[string]struct {
		exercised verdict.Exercised
		want      tally.Result
	}{
		"all":                            {failing.Exercised, tally.Passed},
		"the rule and its source":        {verdict.Exercised{rule: works, leader: works}, tally.Passed},
		"a function that was not used":   {verdict.Exercised{rule: works, leader: works, unused: fails}, tally.Passed},
		"only another rule":              {verdict.Exercised{otherRule: works, leader: works}, tally.Untested},
		"a renamed field":                {verdict.Exercised{rule: works, leader: fails}, tally.Untested},
		"a field that is not declared":   {verdict.Exercised{rule: works}, tally.Untested},
		"a function that is now refused": {verdict.Exercised{rule: works, leader: works, remove: fails}, tally.Untested},
		"an unreadable log":              {verdict.Exercised{rule: works, leader: works, log: fails}, tally.Inconclusive},
	} {
		report := withStats(run, checker.Result{Checker: "invariants", Verdict: checker.Valid}, checker.Result{Checker: "other", Exercised: c.exercised})
		if got, why := Judge(run, report, wanted...); got != c.want {
			t.Errorf("%s: got %d (%s), want %d", name, got, why, c.want)
		}
	}
}

func TestOnlyAnotherBuildMayRenameACrash(t *testing.T) {
	crash := Symptom{Violation: history.Violation{Checker: nodeLogs, Anomaly: "panic"}, Detail: "nil map", Function: "main.put"}
	renamed := crash
	renamed.Function = "main.store"
	if !(Want{Symptom: crash}).is([]Symptom{renamed}, nil) || InSameBuild(crash)[0].is([]Symptom{renamed}, nil) {
		t.Error("a crash in another function must be the same failure only in another build")
	}
}
