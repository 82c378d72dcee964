package resultcmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rift/checker"
	"rift/cmd/internal/command"
	"rift/harness/history"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/cli/usage"
	"rift/internal/search/trial/runspec"
	"rift/reports"
)

// porcupineFormat is Porcupine's visualization. Unlike the other formats, it needs the workload's
// model.
const porcupineFormat = "porcupine"

func (a app) reportCommand() *cobra.Command {
	var format, out string
	c := &cobra.Command{
		Use:   "report DIR [DIR]",
		Short: "Print the report of a run or a soak, for people or for scripts",
		Long: "Prints a run's stored results. To check the run again, use 'rift check'.\nA soak's directory has the formats text, summary, html, markdown and findings.\n" +
			"Given two soaks, it compares their guarantees, as text, markdown or html.\n\nFormats:\n" + formatList(),
		Example: `  rift report store/latest
  rift report store/latest --format findings
  rift report store/latest --format markdown >> "$GITHUB_STEP_SUMMARY"
  rift report store/latest --format issue --out issue.md
  rift report store/latest --format openmetrics --out run.prom
  rift report store/latest --format porcupine --out porcupine.html`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) == 1 && command.Has(args[0], reports.SoakFile) {
				return nil
			}
			if len(args) == 2 && (command.Has(args[0], reports.SoakFile) || command.Has(args[1], reports.SoakFile)) {
				return nil
			}
			return command.OneRun(c, args)
		},
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) == 2 {
				return a.compareSoaks(args, format, out)
			}
			return a.report(c.Context(), args[0], format, out)
		},
	}
	c.Flags().StringVarP(&format, "format", "f", "text", "output format, such as summary, html, findings, markdown or issue")
	c.Flags().StringVarP(&out, "out", "o", "", "output file (default: standard output)")
	return c
}

// formatList describes the formats, one per line.
func formatList() string {
	var b bytes.Buffer
	for _, f := range reports.Formats {
		fmt.Fprintf(&b, "  %-12s %s\n", f.Name, f.Doc)
	}
	fmt.Fprintf(&b, "  %-12s %s", porcupineFormat, "Porcupine's visualization, for workloads checked for linearizability")
	return b.String()
}

func (a app) report(ctx context.Context, dir, format, out string) error {
	names := []string{porcupineFormat}
	for _, f := range reports.Formats {
		names = append(names, f.Name)
	}
	if err := usage.OneOf("--format", format, names); err != nil {
		return err
	}
	if command.Has(dir, reports.SoakFile) {
		return a.reportSoak(dir, format, out)
	}
	run, err := history.Load(dir)
	if err != nil {
		return usage.Wrap(err)
	}
	if format == porcupineFormat {
		return a.WriteReport(out, func(w io.Writer) error { return drawPorcupine(ctx, escaped(w, out), run) })
	}
	report, err := reports.ReadResults(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return usage.Errorf("%s has not been checked yet; run `rift check %s`", dir, shell.Quote(dir))
	}
	if err != nil {
		return err
	}
	f := reports.Formats[slices.IndexFunc(reports.Formats, func(f reports.Format) bool { return f.Name == format })]
	if f.Name == reports.Issue.Name {
		if err := a.attach(run, report, out); err != nil {
			return err
		}
	}
	return a.WriteReport(out, func(w io.Writer) error {
		switch f.Name {
		case reports.Text.Name, reports.Summary.Name: // which have colours, and escape the history's text
			return f.Write(w, run, report)
		case reports.Markdown.Name, reports.Issue.Name, reports.JUnit.Name:
			return withoutCommands(w, out, func(w io.Writer) error { return f.Write(w, run, report) })
		}
		return f.Write(escaped(w, out), run, report)
	})
}

// reportSoak prints the summary or the findings of the soak in dir.
func (a app) reportSoak(dir, format, out string) error {
	s, err := reports.ReadSoak(dir)
	if err != nil {
		return usage.Wrap(err)
	}
	s.Sum()
	write, ok := map[string]func(io.Writer) error{
		reports.Text.Name:    func(w io.Writer) error { return reports.WriteSoakText(w, dir, s) },
		reports.Summary.Name: func(w io.Writer) error { return reports.WriteSoakSummary(w, dir, s) },
		reports.HTML.Name:    func(w io.Writer) error { return reports.WriteSoakHTML(escaped(w, out), s) },
		reports.Markdown.Name: func(w io.Writer) error {
			return withoutCommands(w, out, func(w io.Writer) error { return reports.WriteSoakMarkdown(w, s) })
		},
		reports.Findings.Name: func(w io.Writer) error { return reports.WriteSoakFindings(escaped(w, out), dir, s) },
	}[format]
	if !ok {
		return usage.Errorf("invalid --format %s for a soak: must be text, summary, html, markdown or findings; %s has soak.xml for JUnit", format, dir)
	}
	return a.WriteReport(out, write)
}

// compareSoaks prints the soaks in two directories side by side.
func (a app) compareSoaks(dirs []string, format, out string) error {
	var soaks []*reports.Soak
	for _, dir := range dirs {
		if !command.Has(dir, reports.SoakFile) {
			return usage.Errorf("invalid directory %s: must be that of a soak, with a %s", dir, reports.SoakFile)
		}
		s, err := reports.ReadSoak(dir)
		if err != nil {
			return usage.Wrap(err)
		}
		soaks = append(soaks, s)
	}
	if soaks[0].Name == soaks[1].Name {
		soaks[0].Name, soaks[1].Name = dirs[0], dirs[1]
	}
	return a.WriteReport(out, func(w io.Writer) error {
		if format != reports.Text.Name {
			w = escaped(w, out)
		}
		return reports.WriteSoakComparison(w, format, soaks[0], soaks[1])
	})
}

// drawPorcupine writes Porcupine's visualization of a run that is checked for linearizability.
func drawPorcupine(ctx context.Context, w io.Writer, run *history.Run) error {
	workload, err := runspec.FindWorkload(run.Test.Workload)
	if err != nil {
		return err
	}
	for _, c := range workload.Checkers() {
		if l, ok := c.Checker.(checker.Linearizable); ok {
			return l.Visualize(ctx, w, run.History)
		}
	}
	return usage.Errorf("--format porcupine needs a workload that is checked for linearizability, and %s is not", workload.Name)
}

// escaped returns w with control characters escaped if path is empty, which means standard output.
func escaped(w io.Writer, path string) io.Writer {
	if path != "" {
		return w
	}
	return terminal.EscapeControls(w)
}

// withoutCommands calls write. On standard output, it escapes control characters, and whatever a CI
// runner would take for a command.
func withoutCommands(w io.Writer, path string, write func(io.Writer) error) error {
	if path != "" {
		return write(w)
	}
	var text strings.Builder
	if err := write(&text); err != nil {
		return err
	}
	_, err := io.WriteString(escaped(w, path), terminal.EscapeCommands(text.String()))
	return err
}
