package page

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/cli/shell"
	"rift/internal/prose"
	"rift/reports/internal/chart"
	"rift/reports/internal/fault"
	"rift/reports/internal/render"
)

// WriteText writes the report for a terminal.
func WriteText(w io.Writer, run *history.Run, rep checker.Report) error {
	p := printer{render.NewPrinter(w)}
	p.report(newTextPage(run, rep))
	return p.Err
}

// WriteSummary writes what fits on a screen: what came before a violation and its proof, or else
// the timeline, with the verdict and the first suggested commands.
func WriteSummary(w io.Writer, run *history.Run, rep checker.Report) error {
	r, p := newTextPage(run, rep), printer{render.NewPrinter(w)}
	if len(r.Failures) == 0 {
		p.Verdict(r.Verdict, r.Reason)
		p.Line("%s", r.Name)
		p.Rows(r.timeline(p.Columns))
		p.Suspicions(r.Suspicions)
		if first := r.InDir(); r.Verdict == checker.Valid {
			p.commands(first[:min(len(first), 1)])
		} else {
			p.commands(slices.Concat(first[:min(len(first), 1)], r.Anywhere()))
		}
		return p.Err
	}
	const notes, steps, exchanges, width = 3, 6, 7, 100
	for _, note := range r.Notes[:min(len(r.Notes), notes)] {
		p.Line("! %s", note)
	}
	if r.Told() {
		p.failures(r.Failures)
	}
	if len(r.Anomalies) > 0 {
		v := r.Anomalies[0]
		p.Heading("Guarantee: " + v.Rule)
		for i, step := range v.Steps[:min(len(v.Steps), steps)] {
			p.Line("  %d) %s", i+1, step)
		}
		lines := exchangeLines(v.Anomaly)
		if len(lines) > exchanges { // the wrong response comes last
			lines = lines[len(lines)-exchanges+1:]
			request := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, "#") })
			lines = append([]string{"…"}, lines[max(request, 0):]...)
		}
		for _, line := range lines {
			p.Line("  %s", prose.Clip(line, width))
		}
	}
	p.Suspicions(r.Suspicions)
	p.Line("")
	for _, c := range r.Results {
		if c.Verdict == checker.Invalid {
			p.Line("  %s %s", p.Mark(c.Verdict), prose.Clip(c.Checker+": "+c.Summary, width))
		}
	}
	p.Line("")
	p.commands(briefCommands(run, r.Commands))
	p.Line("")
	p.Verdict(r.Verdict, prose.Lead(r.Reason))
	return p.Err
}

// briefCommands returns the first commands for a run, the one that prints its whole report, and the
// one that needs no run directory.
func briefCommands(run *history.Run, all []render.Command) []render.Command {
	if run.Dir == "" {
		return nil
	}
	inDir, anywhere := splitRerun(all)
	return slices.Concat(inDir[:min(len(inDir), 2)], []render.Command{{Name: "Details", Value: shell.Rift("report", folderOf(run))}}, anywhere)
}

// printer prints the sections of a report.
type printer struct{ *render.Printer }

func (p printer) report(r Page) {
	p.Verdict(r.Verdict, r.Reason)
	p.Line("%s", p.Style("2", r.Meaning))
	for _, note := range r.Notes {
		p.Line("! %s", note)
	}
	if wrong := r.Errors.Wrong; wrong > 0 {
		p.Line("! %s took effect despite being reported as failed.", plural.Count(wrong, "operation"))
	}
	if r.Told() {
		p.failures(r.Failures)
	}
	if d := r.Decision; d != nil && d.Comparison != nil {
		p.Heading("Compared with runs that pass")
		p.Line("  %s", d.Comparison.Summary())
		if rows := d.Comparison.Rows(); len(rows) > 1 {
			p.Table(rows[0], rows[1:])
		}
	}
	p.Heading("Test")
	p.Rows(render.FactRows(r.Facts))
	if rows := r.timeline(p.Columns); len(rows) > 0 {
		p.Heading("Timeline")
		p.Rows(rows)
	}
	if len(r.Anomalies) > 0 {
		p.violations(r)
	}
	p.List("Held threads", r.Held)
	if len(r.Latencies) > 0 {
		p.Heading("Latency")
		rows := latencyRows(r.Latencies)
		p.Table(rows[0], rows[1:])
	}
	if len(r.Tallies) > 0 {
		p.Heading("Faults")
		rows := tallyRows(r.Tallies)
		p.Table(rows[0], rows[1:])
	}
	p.List("Faults at events", r.Events)
	p.List("Crash points (file system calls at which --nemesis crash-point crashes a node)", r.Points.Lines())
	p.cluster(r.Cluster)
	p.List("Errors", r.Errors.Lines())
	p.Heading("Checkers")
	for _, c := range r.Results {
		p.Line("  %s %s: %s", p.Mark(c.Verdict), c.Checker, c.Summary)
	}
	p.Suspicions(r.Suspicions)
	if len(r.Commands) > 0 {
		p.Line("")
		p.commands(r.Commands)
	}
	p.Line("")
	p.Verdict(r.Verdict, prose.Lead(r.Reason))
}

// commands prints each command next to its name, or below it if any line would be too long. The
// long one that needs no run directory comes last, below what it does.
func (p printer) commands(all []render.Command) {
	list, anywhere := splitRerun(all)
	names, longest := 0, 0
	for _, c := range list {
		names, longest = max(names, len(c.Name)), max(longest, len(c.Value))
	}
	const others = 2 + 3 // the indent, and what is between a name and its command
	for _, c := range list {
		if p.Columns > 0 && names+longest+others > p.Columns {
			p.Line("  %s", c.Name)
			p.Command("    ", c.Value)
			continue
		}
		p.Command(fmt.Sprintf("  %-*s   ", names, c.Name), c.Value)
	}
	for _, c := range anywhere {
		p.Line("  Without the results, this %s:", c.Doc)
		p.Command("    ", c.Value)
	}
}

func latencyRows(list []chart.Series) [][]string {
	rows := [][]string{{"function", "outcome", "operations", "p50", "p90", "p99", "p99.9", "max"}}
	for _, s := range list {
		t := s.Total
		rows = append(rows, []string{
			s.F, s.Type, plural.Thousands(t.Count),
			prose.Seconds(t.P50), prose.Seconds(t.P90), prose.Seconds(t.P99), prose.Seconds(t.P999), prose.Seconds(t.Max),
		})
	}
	return rows
}

func tallyRows(list []fault.Tally) [][]string {
	rows := [][]string{{"kind", "planned", "took effect"}}
	for _, t := range list {
		rows = append(rows, []string{t.Kind, strconv.Itoa(t.Planned), strconv.Itoa(t.Proven)})
	}
	return rows
}

// textAnomalies is how many violations the text explains. The others are only counted.
const textAnomalies = 1

// causeLines has a line for each cause, if the violations have several causes or states.
func causeLines(r Page) (lines []string) {
	if len(r.states()) < 2 {
		return nil
	}
	for _, c := range r.Causes {
		lines = append(lines, c.Line())
	}
	return lines
}

// violations prints the causes, and the most severe violation. It counts the others.
func (p printer) violations(r Page) {
	p.Heading(fmt.Sprintf("Violations (%s explained)", plural.Thousands(r.Found)))
	causes := causeLines(r)
	if len(causes) > 0 {
		p.Line("  What was happening to the nodes at fault (a key can appear more than once):")
	}
	for _, line := range causes {
		p.Line("  - %s", line)
	}
	for _, v := range r.Anomalies[:min(len(r.Anomalies), textAnomalies)] {
		p.violation(v)
	}
	if more := r.Found - textAnomalies; more > 0 {
		p.Line("  The HTML report explains %s.", plural.Count(more, "more violation"))
	}
}

func (p printer) violation(v Violation) {
	p.Line("  %s %s", p.Style("1;31", strconv.Itoa(v.Number)+"."), p.Style("1", heading(v.Anomaly)))
	if !v.InReason {
		p.Line("     %s", v.Summary)
	}
	p.Line("     Guarantee: %s", v.Rule)
	for i, step := range v.Steps {
		p.Line("     %d) %s", i+1, step)
	}
	who := render.Fact{Name: "Suspect", Value: v.Suspect.Node + v.Suspect.AfterName()}
	if v.Suspect.Node == "" {
		who.Name = "Diagnosis"
	}
	facts := []render.Fact{who, {Name: "Time", Value: v.Time}}
	if len(v.Meanwhile) == 0 { // or it would list the faults again
		facts = append(facts, render.Fact{Name: "Active faults", Value: v.Faults})
	}
	for _, f := range facts {
		if f.Value != "" {
			p.Line("     %s: %s", f.Name, f.Value)
		}
	}
	for _, s := range v.Meanwhile {
		p.Line("     %s", s)
	}
	const indent = 5
	for _, l := range sketch(v.Rows, p.Columns-indent) {
		p.Line("%s%s", strings.Repeat(" ", indent), l)
	}
	if lines := exchangeLines(v.Anomaly); len(lines) > 0 {
		p.Line("     Requests and responses, by history index:")
		for _, l := range lines {
			p.Line("       %s", l)
		}
	}
}

// cluster prints how often each kind of Kubernetes event occurred, and its first occurrence.
func (p printer) cluster(events []clusterEvent) {
	if len(events) == 0 {
		return
	}
	var first []clusterEvent
	counts := make(map[string]int)
	for _, e := range events {
		if counts[e.Kind]++; counts[e.Kind] == 1 {
			first = append(first, e)
		}
	}
	var rows [][]string
	for _, e := range first {
		when := e.Node + " at " + prose.Seconds(e.Time)
		if e.During != "" {
			when += ", during " + e.During
		}
		rows = append(rows, []string{e.Kind, fmt.Sprint(counts[e.Kind]), when + ": " + e.Summary})
	}
	p.Heading("Kubernetes events")
	p.Table([]string{"kind", "count", "first occurrence"}, rows)
}
