package page

import (
	"fmt"
	"io"
	"strings"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/lists"
	"rift/internal/prose"
	"rift/reports/internal/render"
)

// WriteMarkdown writes a summary in GitHub Flavored Markdown.
func WriteMarkdown(w io.Writer, run *history.Run, rep checker.Report) error {
	_, err := io.WriteString(w, markdown(New(run, rep)))
	return err
}

// mdAnomalies is how many violations the summary explains. The others are only counted.
const mdAnomalies = 3

func markdown(p Page) string {
	var b strings.Builder
	fmt.Fprintf(&b, "## %s %s: %s\n\n%s\n\n", prose.Mark(p.Verdict), p.Verdict, render.MarkdownText(p.Name), render.MarkdownText(p.Reason))
	for _, n := range p.Notes {
		fmt.Fprintf(&b, "> %s\n\n", render.MarkdownText(n))
	}
	for _, f := range p.Failures {
		if p.Told() {
			fmt.Fprintf(&b, "**%s**\n\n%s", render.MarkdownText(f.Name()), render.MarkdownSteps(f.Example.Story))
		}
	}
	b.WriteString(render.MarkdownList(causeLines(p)))
	for _, v := range p.Anomalies[:min(len(p.Anomalies), mdAnomalies)] {
		fmt.Fprintf(&b, "### %d. %s\n\n%s\n\n**Guarantee:** %s\n\n",
			v.Number, render.MarkdownText(heading(v.Anomaly)), render.MarkdownText(v.Summary), render.MarkdownText(v.Rule))
		for i, s := range v.Steps {
			fmt.Fprintf(&b, "%d. %s\n", i+1, render.MarkdownText(s))
		}
		if len(v.Meanwhile) > 0 {
			fmt.Fprintf(&b, "\n%s\n", render.MarkdownText(strings.Join(v.Meanwhile, " ")))
		}
		if lines := sketch(v.Rows, 0); len(lines) > 0 {
			fmt.Fprintf(&b, "\n%s", render.MarkdownCode("text", lines))
		}
		if lines := exchangeLines(v.Anomaly); len(lines) > 0 {
			fmt.Fprintf(&b, "\nRequests and responses:\n\n%s", render.MarkdownCode("text", lines))
		}
		b.WriteByte('\n')
	}
	if more := p.Found - mdAnomalies; more > 0 {
		fmt.Fprintf(&b, "And %s.\n\n", plural.Count(more, "more violation"))
	}
	b.WriteString(render.MarkdownSuspicions(p.Suspicions))
	checks := [][]string{{"checker", "verdict", "finding"}}
	for _, r := range p.Results {
		checks = append(checks, []string{r.Checker, prose.Mark(r.Verdict) + " " + r.Verdict.String(), r.Summary})
	}
	b.WriteString(render.MarkdownTable(checks))
	if len(p.Tallies) > 0 {
		b.WriteString(render.MarkdownTable(tallyRows(p.Tallies)))
	}
	if len(p.Events) > 0 {
		fmt.Fprintf(&b, "**Faults at events:**\n\n%s", render.MarkdownList(p.Events))
	}
	b.WriteString(p.Points.Markdown())
	if lines := p.Errors.Lines(); len(lines) > 0 {
		fmt.Fprintf(&b, "**Errors:**\n\n%s", render.MarkdownList(lines))
	}
	b.WriteString("<details><summary>What was tested</summary>\n\n")
	b.WriteString(render.MarkdownTable(append([][]string{{"", ""}}, render.FactRows(p.Facts)...)))
	if len(p.Latencies) > 0 {
		b.WriteString(render.MarkdownTable(latencyRows(p.Latencies)))
	}
	b.WriteString("</details>\n\n")
	for _, c := range p.Anywhere() {
		b.WriteString("This " + c.Doc + ":\n\n" + render.MarkdownCode("sh", []string{c.Value}) + "\n")
	}
	commands := lists.Map(p.InDir(), func(c render.Command) string { return c.Value })
	if len(commands) > 0 {
		b.WriteString("Run these in the run directory (in CI, download the job's artifact first):\n\n" + render.MarkdownCode("sh", commands))
	}
	return b.String()
}
