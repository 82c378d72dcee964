package web

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/finding"
	"rift/reports"
)

// putWeek writes three soaks: a night with a bug, one that has fixed it and found another, and a
// pull request with a third.
func putWeek(t *testing.T, dir string) {
	var last *ledger.Soak
	for i, name := range []string{"monday", "tuesday", "pull"} {
		f := finding.Failure{Minimal: true, Cause: &finding.Cause{Files: []string{name + ".log"}}, Source: "See <b>log.c:7</b>.", Story: []string{"It was lost."}}
		f.Violation = history.Violation{Checker: "set", Anomaly: "lost"}
		s := &ledger.Soak{Version: ledger.Version, Name: name, System: "kv.yaml", State: ledger.Done, Started: lastNight.Add(time.Duration(i) * time.Hour)}
		if s.Build.Commit = "c0ffee"; last != nil {
			s.Follow(last)
			s.Rechecks = []ledger.Recheck{{Name: s.Earlier[0].Key, Verdict: checker.Valid}}
		}
		if name == "pull" {
			s.Flags, f.Baseline.Origin = map[string]string{"base": "old"}, finding.Introduced
		}
		run := put(t, dir, made{name: name, workload: "set", started: s.Started, verdict: checker.Invalid, violation: f.Violation})
		s.Runs, last = []ledger.Run{{Number: 1, Dir: filepath.Base(run), Outcome: ledger.OutcomeInvalid, Failures: []finding.Failure{f}}}, s
		s.Sum()
		must(t, reports.WriteSoak(filepath.Join(dir, name), s))
	}
}

func seeWhatIsOpen(t *testing.T, r *reader) {
	dir := t.TempDir()
	putWeek(t, dir)
	r.visits(t, serve(t, dir, "").URL)
	text := func(selector string) string {
		return value[string](r, `document.querySelector("`+selector+`")?.innerText ?? ""`)
	}

	r.open("/")
	r.sees("kv.yaml: 1 open finding")
	if open := text(".open"); !strings.Contains(open, "c0ffee") || strings.Contains(open, "pull.log") || !strings.Contains(text("#changes"), "pull.log") || text("#failures") != "" {
		t.Errorf("the index mixes nights and pull requests:\n%s", text("main"))
	}
	r.click(".open li a", "Earlier findings")
	if first := text("article"); !strings.Contains(first, "tuesday.log") || !strings.Contains(first, "<b>log.c:7</b>") || !strings.Contains(text("#index"), "fixed") {
		t.Errorf("the summary opens with:\n%s", text("main"))
	}
	r.browser.NoProblems(t)
}
