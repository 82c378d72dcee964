package resultcmd

import (
	"fmt"
	"io"
	"iter"
	"strings"

	"github.com/spf13/cobra"

	"rift/cmd/internal/command"
	"rift/harness/history"
	"rift/internal/base/cli/usage"
	"rift/internal/base/lists"
	"rift/reports"
)

func (a app) exportCommand() *cobra.Command {
	var format, table, out string
	tables := lists.Map(reports.Tables, func(t reports.Table) string { return fmt.Sprintf("  %-12s %s", t.Name, t.Doc) })
	c := &cobra.Command{
		Use:   "export DIR...",
		Short: "Export runs as JSON lines or CSV",
		Long: `Exports one table from one or more runs, for jq, DuckDB, pandas or a
spreadsheet. docs/reference/results.md lists the columns and example queries.

Tables:
` + strings.Join(tables, "\n"),
		Example: `  rift export store/latest --out operations.jsonl
  rift export store/register/* --format csv --table evidence --out evidence.csv`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return usage.Errorf("missing DIR: expected one or more run directories, such as store/latest")
			}
			return nil
		},
		RunE: func(_ *cobra.Command, args []string) error {
			if err := usage.OneOf("--format", format, reports.Exports); err != nil {
				return err
			}
			t, err := usage.Find("--table", table, reports.Tables, func(t reports.Table) string { return t.Name })
			if err != nil {
				return err
			}
			return a.WriteReport(out, func(w io.Writer) error { return reports.Export(escaped(w, out), format, t, loadAll(args)) })
		},
	}
	c.Flags().StringVarP(&format, "format", "f", reports.Exports[0], "output format: "+strings.Join(reports.Exports, " or "))
	c.Flags().StringVar(&table, "table", reports.Tables[0].Name, "table to export; see the list above")
	c.Flags().StringVarP(&out, "out", "o", "", "output file (default: standard output)")
	return c
}

// loadAll loads runs one at a time, so that only one is in memory.
func loadAll(dirs []string) iter.Seq2[*history.Run, error] {
	return func(yield func(*history.Run, error) bool) {
		for _, dir := range dirs {
			run, err := command.LoadRun(dir)
			if !yield(run, err) || err != nil {
				return
			}
		}
	}
}
