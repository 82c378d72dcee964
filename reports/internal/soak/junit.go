package soak

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/internal/base/lists"
	"rift/internal/prose"
	"rift/internal/search/ledger"
	"rift/reports/internal/render"
)

// WriteJUnit writes soak.xml, with a test case for each finished run.
func WriteJUnit(w io.Writer, soak *ledger.Soak) error {
	s := summary{soak}
	suite := render.JUnitSuite{
		Name:       "rift." + s.Name,
		Time:       render.JUnitTime(time.Duration(s.Worked)),
		Properties: append(render.JUnitProperties(s.Verdict, s.Reason, s.facts()), render.JUnitSuspicions(s.Suspected(""))...),
	}
	unsettled := ledger.Unsettled(s.Soak)
	unexcused, passes := ledger.UnexcusedRuns(s.Soak, s.Failures...), s.Gate() == checker.Valid
	for _, r := range s.Runs {
		if !r.Ended() {
			continue
		}
		c := render.JUnitCase{
			Name:  fmt.Sprintf("run %d: %s, seed %d", r.Number, r.Workload, r.Seed),
			Class: suite.Name + "." + r.Workload,
			Time:  render.JUnitTime(time.Duration(r.Took)),
		}
		body := fmt.Sprintf("\n%s\n%s\n", prose.Visible(r.Reason), strings.Join(slices.Concat(lists.Map(commands(r), scriptOf)...), "\n"))
		for _, f := range slices.Concat(r.Failures, r.Misbehaviour) {
			if f.Command != "" && f.Command != r.Command {
				body += strings.Join(scriptOf(render.Command{Name: "Rerun its shrunk form anywhere", Value: f.Command}), "\n") + "\n"
			}
			for _, line := range lists.Map(f.Output, prose.Visible) {
				body += line + "\n"
			}
		}
		switch {
		case r.Outcome == ledger.OutcomeValid:
			c.Out = r.Reason
		case slices.Contains(unsettled, r.Number) && !slices.Contains(unexcused, r.Number):
			suite.Errors++
			c.Error = &render.JUnitProblem{Message: ledger.CauseUnknown + ": " + r.Reason, Type: string(r.Outcome), Body: body}
		case r.Outcome == ledger.OutcomeInvalid && !slices.Contains(unexcused, r.Number):
			suite.Skipped++
			excuse := map[bool]string{false: "listed as known", true: ledger.NotPromised}[ledger.HasUnpromised(r)]
			if len(r.Failures) > 0 && r.Failures[0].Baseline.Origin != "" {
				excuse = string(r.Failures[0].Baseline.Origin)
			}
			c.Skipped = &render.JUnitProblem{Message: excuse + ": " + r.Alike, Type: string(r.Outcome), Body: body}
		case r.Outcome == ledger.OutcomeInvalid:
			suite.Failures++
			c.Failure = &render.JUnitProblem{Message: r.Alike, Type: string(r.Outcome), Body: body}
		case r.Outcome == ledger.OutcomeInterrupted, passes:
			suite.Skipped++
			c.Skipped = &render.JUnitProblem{Message: r.Reason, Type: string(r.Outcome)}
		default:
			suite.Errors++
			c.Error = &render.JUnitProblem{Message: r.Reason, Type: string(r.Outcome), Body: body}
		}
		suite.Cases = append(suite.Cases, c)
	}
	if ledger.LacksParts(s.Soak) {
		suite.Errors++
		problem := &render.JUnitProblem{Message: s.Merged.String(), Type: string(ledger.OutcomeUnknown), Body: prose.Visible(strings.Join(s.Merged.Notes, "; "))}
		suite.Cases = append(suite.Cases, render.JUnitCase{Name: "all parts", Class: suite.Name, Time: render.JUnitTime(0), Error: problem})
	}
	why := ledger.Shortfall(s.Soak)
	if s.State == ledger.Running {
		why = cmp.Or(why, "The soak has not finished.")
	}
	if why != "" && s.Gate() != checker.Invalid && !ledger.LacksParts(s.Soak) {
		suite.Errors++
		problem := &render.JUnitProblem{Message: why, Type: string(ledger.OutcomeUnknown)}
		suite.Cases = append(suite.Cases, render.JUnitCase{Name: "the whole soak", Class: suite.Name, Time: render.JUnitTime(0), Error: problem})
	}
	if broken := ledger.Broken(s.Soak); broken != "" {
		suite.Failures++
		problem := &render.JUnitProblem{Message: broken, Type: string(ledger.OutcomeInvalid)}
		suite.Cases = append(suite.Cases, render.JUnitCase{Name: "the whole soak", Class: suite.Name, Time: render.JUnitTime(0), Failure: problem})
	}
	suite.Tests = len(suite.Cases)
	return render.WriteJUnit(w, suite)
}
