// Package reports turns a checked run into reports, for people and for programs.
//
// A [Format] writes one kind of report to an io.Writer: [HTML], [Text], [Summary], [Markdown],
// [Issue], [JSON], [Findings], [JUnit] or [OpenMetrics]. [Write] saves those that belong in a run
// directory, and [ReadResults] reads the verdict back. [Export] writes a run's raw data as CSV or
// JSON Lines. A [Soak] is the record of a long series of runs.
//
// A report depends only on the run directory and the checkers' results, not on the time or the
// machine, so the same run always produces the same bytes. Everything that comes from the system
// under test (values, logs, node names, errors) is untrusted, and is escaped.
//
// To add a format, declare a [Format] and add it to [Formats].
package reports

import (
	"bytes"
	"encoding/json"
	"fmt"
	"html/template"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/lists"
	"rift/internal/prose"
	"rift/internal/search/ledger/finding"
	"rift/reports/internal/page"
	"rift/reports/internal/render"
)

// A Format is one kind of report.
type Format struct {
	Name string // the value of --format
	File string // its file in a run directory; empty if it is only written on request
	Doc  string // a one-line description, for help texts
	// Write writes the report. It reads only run, rep, and the run's node logs and exchanges.
	Write func(w io.Writer, run *history.Run, rep checker.Report) error
}

// Formats lists all formats, in the order that help texts use.
var Formats = []Format{HTML, JSON, Findings, JUnit, Text, Summary, Markdown, Issue, OpenMetrics}

// HTML is report.html, a self-contained page with the violations, a timeline, plots and logs. Its
// content security policy allows only the page's own script, and no network requests.
var HTML = Format{
	Name:  "html",
	File:  history.ReportFile,
	Doc:   "the full report, as one self-contained page",
	Write: page.WriteHTML,
}

// JSON is results.json, the checkers' report. [checker.ParseReport] reads it back.
var JSON = Format{
	Name: "json",
	File: history.ResultsFile,
	Doc:  "the checkers' results, for programs",
	Write: func(w io.Writer, _ *history.Run, rep checker.Report) error {
		out := json.NewEncoder(w)
		out.SetIndent("", "  ")
		return out.Encode(rep)
	},
}

// JUnit is junit.xml, for CI systems, with one test case per checker. An invalid verdict is a
// failure. An unknown verdict is an error, because an inconclusive run must not pass.
var JUnit = Format{
	Name:  "junit",
	File:  history.JUnitFile,
	Doc:   "a JUnit XML test suite with one case per checker",
	Write: page.WriteJUnit,
}

// Text is the report for a terminal. It fits the terminal's width, and has the verdict on its
// first and last lines. It uses colours unless the output is redirected or NO_COLOR is set.
var Text = Format{
	Name:  "text",
	Doc:   "a report for the terminal",
	Write: page.WriteText,
}

// Summary is a short version of [Text] that fits on a screen.
var Summary = Format{
	Name:  "summary",
	Doc:   "the verdict, what led to it and the next commands, on one screen",
	Write: page.WriteSummary,
}

// Markdown is a summary for a CI job's page, in GitHub Flavored Markdown.
var Markdown = Format{
	Name:  "markdown",
	Doc:   "a summary for a CI job's page",
	Write: page.WriteMarkdown,
}

// Issue is a bug report for the maintainers of the store, in GitHub Flavored Markdown. It refers to
// an archive of the run directory; see [IssueArchive].
var Issue = Format{
	Name:  "issue",
	Doc:   "a bug report for the store's maintainers, with an archive that replays it",
	Write: page.WriteIssue,
}

// IssueArchive returns the name by which an [Issue] refers to the archive of a run, and the name
// that the run directory must have in it.
func IssueArchive(run *history.Run) (file, dir string) { return page.Archive(run) }

// Write saves a report in the run directory dir for each format that has a File. An error names
// the format that failed.
func Write(dir string, run *history.Run, rep checker.Report) error {
	for _, f := range Formats {
		if f.File == "" {
			continue
		}
		var b bytes.Buffer
		if err := f.Write(&b, run, rep); err != nil {
			return fmt.Errorf("write %s report: %w", f.Name, err)
		}
		if err := history.WriteFile(filepath.Join(dir, f.File), b.Bytes()); err != nil {
			return fmt.Errorf("write %s report: %w", f.Name, err)
		}
	}
	return nil
}

// ReadResults reads the checkers' report from a run directory.
func ReadResults(dir string) (checker.Report, error) {
	b, err := os.ReadFile(filepath.Join(dir, history.ResultsFile))
	if err != nil {
		return checker.Report{}, err
	}
	report, err := checker.ParseReport(b)
	finding.AddQuotes(report)
	return report, err
}

// InterruptedNote is the note that the report of an interrupted run carries. Use [Interrupted] to
// test for it.
const InterruptedNote = "the run was interrupted; only the history up to that point was checked"

// oldInterruptedNote is what earlier versions of Rift stored instead. It must not change.
const oldInterruptedNote = "the run was interrupted, and is judged as far as it went"

// Interrupted reports whether rep belongs to a run that was interrupted.
func Interrupted(rep checker.Report) bool {
	return slices.Contains(rep.Notes, InterruptedNote) || slices.Contains(rep.Notes, oldInterruptedNote)
}

// A Command is a command line that a report suggests for a run.
type Command struct {
	Name  string // a short label, such as "Replay"
	Value string // the command line
	Doc   string // what the command does
}

// Commands returns the command lines that replay, shrink or recheck a run, as far as they apply.
// folder is the path of the run directory, or empty if the run's history has been removed.
func Commands(run *history.Run, verdict checker.Verdict, folder string) []Command {
	return lists.Map(page.Commands(run, verdict, folder), func(c render.Command) Command { return Command{c.Name, c.Value, c.Doc} })
}

// Style returns the style sheet of the HTML report, for pages that should look the same.
func Style() ([]byte, error) { return []byte(render.Style), nil }

// Line returns a command line as HTML that, with [Style], wraps only between words.
func Line(command string) template.HTML { return render.CommandHTML(command) }

// Lead returns the first sentence of a verdict's reason, which reports use as the headline.
func Lead(reason string) string { return prose.Lead(reason) }

// Rest returns a verdict's reason without its first sentence.
func Rest(reason string) string { return prose.Rest(reason) }

// Seconds formats a duration as reports do: "12.345 s", "857 ms", "3.2 ms".
func Seconds(d time.Duration) string { return prose.Seconds(d) }

// Grouped formats a number with thousands separators: "1,234,567".
func Grouped(n int) string { return plural.Thousands(n) }

// Counted formats a number with its noun: "1 line", "2 lines".
func Counted(n int, noun string) string { return plural.Count(n, noun) }

// Moments returns the times of a run around which its report shows messages, file calls and log
// lines: those of its violations, and of the operations and faults that led to them.
func Moments(run *history.Run, rep checker.Report) []time.Duration { return page.Moments(run, rep) }

// HeldThreads describes the holds of threads before the first violation of a simulated run, one
// sentence each. It returns none unless the test names the held places, as a shrunk race does.
func HeldThreads(run *history.Run, rep checker.Report) []string { return page.HeldThreads(run, rep) }
