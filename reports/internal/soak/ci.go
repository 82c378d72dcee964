package soak

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/internal/base/cli/plural"
	"rift/internal/base/lists"
	"rift/internal/prose"
	"rift/internal/search/ledger"
	"rift/reports/internal/fault"
	"rift/reports/internal/render"
)

// WriteMarkdown writes soak.md, a summary for a CI job's page.
func WriteMarkdown(w io.Writer, soak *ledger.Soak) error {
	s := summary{soak}
	var b strings.Builder
	fmt.Fprintf(&b, "## %s %s: %s\n\n%s\n\n%s.\n\n",
		prose.Mark(s.Verdict), s.Verdict, render.MarkdownText(s.Name), render.MarkdownText(s.Reason), render.MarkdownText(s.Counts.String()))
	if news := s.News(); len(news) > 0 {
		fmt.Fprintf(&b, "### %s\n\n%s### Overview\n\n", newsHeading, render.MarkdownList(lists.Map(news, newsItem.String)))
	}
	if overview := s.Overview(); len(overview) > 0 {
		facts := append([]render.Fact{{Name: "System", Value: s.Subject()}}, overview...)
		b.WriteString(render.MarkdownList(lists.Map(facts, func(f render.Fact) string { return f.Name + ": " + f.Value })) + s.Table().markdown())
	}
	for _, promise := range s.Promises() {
		fmt.Fprintf(&b, "%s\n\n%s\n", render.MarkdownText(promise.Name), render.MarkdownCode("text", []string{promise.Value}))
	}
	for _, part := range s.Sections() {
		fmt.Fprintf(&b, "### %s\n\n", part.Head)
		for _, e := range part.Entries {
			g, first := e.Group, ledger.Example(s.Soak, e.Group)
			if g.Title == "" {
				fmt.Fprintf(&b, "**%s** in %s. %s\n\n", render.MarkdownText(title(g)), s.numbers(g), render.MarkdownText(g.Reason))
			} else {
				fmt.Fprintf(&b, "#### %s\n\n<details><summary>Seen %s</summary>\n\n%s%s\n\n%s", render.MarkdownText(title(g)), render.MarkdownText(e.Context()),
					render.MarkdownSteps(s.story(g)), render.MarkdownText(g.Basis+" "+s.extent(g)), render.MarkdownList(s.companions(e)))
			}
			if output := g.Example.Output; len(output) > 0 {
				b.WriteString(render.MarkdownCode("text", lists.Map(output, prose.Visible)) + "\n")
			}
			b.WriteString(render.MarkdownCode("sh", s.commandLines(first)) + "\n")
			if g.Title != "" {
				b.WriteString("</details>\n\n")
			}
		}
	}
	if lines := s.Unseen(); len(lines) > 0 {
		fmt.Fprintf(&b, "### %s\n\n%s", unseenHeading, render.MarkdownList(lines))
	}
	if lines := s.reach(); len(lines) > 0 {
		fmt.Fprintf(&b, "### %s\n\n%s", reachHeading, render.MarkdownList(lines))
	}
	if lines := s.states(); len(lines) > 0 {
		fmt.Fprintf(&b, "### %s\n\n%s", s.StatesHeading(), render.MarkdownList(lines))
	}
	b.WriteString(fault.Points(s.Points).Markdown())
	b.WriteString("<details><summary>All runs</summary>\n\n")
	rows := [][]string{{"run", "outcome", "workload", "faults", "seed", "operations", "duration"}}
	for _, r := range s.Runs {
		rows = append(rows, []string{
			fmt.Sprint(r.Number), r.Outcome.Sign() + " " + ledger.Word(r.Outcome), r.Workload, strings.Join(r.Faults, ", "), fmt.Sprint(r.Seed),
			plural.Thousands(r.Succeeded),
			time.Duration(r.Took).Round(time.Second).String(),
		})
	}
	b.WriteString(render.MarkdownTable(rows))
	b.WriteString("</details>\n\n<details><summary>Settings</summary>\n\n")
	b.WriteString(render.MarkdownTable(append([][]string{{"", ""}}, render.FactRows(s.facts())...)))
	b.WriteString("</details>\n")
	_, err := io.WriteString(w, b.String())
	return err
}

// WriteJUnit writes soak.xml, with a test case for each finished run.
func WriteJUnit(w io.Writer, soak *ledger.Soak) error {
	s := summary{soak}
	suite := render.JUnitSuite{
		Name:       "rift." + s.Name,
		Time:       render.JUnitTime(time.Duration(s.Worked)),
		Properties: render.JUnitProperties(s.Verdict, s.Reason, s.facts()),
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
		body := fmt.Sprintf("\n%s\n%s\n", prose.Visible(r.Reason), strings.Join(s.commandLines(r), "\n"))
		for _, f := range slices.Concat(r.Failures, r.Misbehaviour) {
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
	suite.Tests = len(suite.Cases)
	return render.WriteJUnit(w, suite)
}
