package page

import (
	"fmt"
	"io"
	"strings"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/prose"
	"rift/internal/search/ledger/finding"
	"rift/reports/internal/render"
)

// WriteJUnit writes junit.xml, with one test case per checker.
func WriteJUnit(w io.Writer, run *history.Run, rep checker.Report) error {
	results := rep.Results
	if len(results) == 0 { // a suite without cases would pass
		results = []checker.Result{{Checker: "verdict", Summary: "No checker ran."}}
	}
	suite := render.JUnitSuite{
		Name:       "rift." + run.Test.Name,
		Tests:      len(results),
		Time:       render.JUnitTime(run.Length()),
		Properties: junitProperties(run, rep),
	}
	again := lists.Join(place{}.rerun(run.Test), "", func(c render.Command) string {
		return "# This " + c.Doc + "\n" + prose.Visible(c.Value) + "\n"
	})
	for _, r := range results {
		c := render.JUnitCase{Name: r.Checker, Class: suite.Name}
		switch r.Verdict {
		case checker.Invalid:
			suite.Failures++
			c.Failure = &render.JUnitProblem{Message: r.Summary, Type: "invalid", Body: "\n" + explain(r.Anomalies) + again}
		case checker.Valid:
			c.Out = r.Summary
		default:
			suite.Errors++
			c.Error = &render.JUnitProblem{Message: r.Summary, Type: "unknown", Body: prose.Visible(strings.TrimSpace(r.Summary + " " + r.Advice))}
		}
		suite.Cases = append(suite.Cases, c)
	}
	return render.WriteJUnit(w, suite)
}

func junitProperties(run *history.Run, rep checker.Report) []render.JUnitProperty {
	list := append(render.JUnitProperties(rep.Verdict, rep.Reason, facts(run, rep)), render.JUnitSuspicions(suspicions(rep))...)
	again := commands(run, rep.Verdict)
	if len(again) > 0 {
		list = append(list, render.JUnitProperty{Name: "commands", Value: fmt.Sprintf("run them in the directory that contains this file, but '%s' in your checkout", rerunID)})
	}
	for _, c := range again {
		list = append(list, render.JUnitProperty{Name: c.ID, Value: c.Value})
	}
	return list
}

// explain returns the anomalies as text, each with its rule and its proof. It escapes characters
// that XML forbids.
func explain(anomalies []checker.Anomaly) string {
	var b strings.Builder
	for i, a := range anomalies {
		fmt.Fprintf(&b, "%d. %s: %s\n   Guarantee: %s\n", i+1, prose.Visible(heading(a)), prose.Visible(a.Summary), prose.Visible(a.Rule))
		for _, s := range a.Steps {
			fmt.Fprintf(&b, "   - %s\n", prose.Visible(s))
		}
		for _, s := range a.Meanwhile {
			fmt.Fprintf(&b, "   %s\n", prose.Visible(s))
		}
		if len(a.Ops) > 0 {
			fmt.Fprintf(&b, "   Operations: %s\n", prose.JoinInts(a.Ops))
		}
		for _, line := range exchangeLines(a) {
			fmt.Fprintf(&b, "   %s\n", line)
		}
	}
	return b.String()
}

// heading describes an anomaly's kind, with its key and any name that it has in the literature:
// "Stale read on key 7", "Write skew (G2-item)".
func heading(a checker.Anomaly) string {
	text := prose.Kind(a.Kind)
	if a.Kind == finding.FailedTest || a.Kind == finding.FlakyTest || a.Kind == finding.BrokenTest { // its key is the test's name
		text = strings.TrimSpace(text + " " + a.Key)
	} else if a.Key != "" {
		text += " on key " + a.Key
	}
	if a.Kind != strings.ToLower(a.Kind) {
		text += " (" + a.Kind + ")"
	}
	return text
}
