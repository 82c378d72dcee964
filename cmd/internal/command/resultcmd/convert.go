package resultcmd

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"rift/cmd/internal/check/historyfile"
	"rift/harness/history"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/cli/usage"
)

func (a app) convertCommand() *cobra.Command {
	s := historyfile.Source{FormatFlag: "--from"}
	var to, out string
	c := &cobra.Command{
		Use:   "convert FILE",
		Short: "Convert a history to JSON lines or Jepsen's EDN",
		Long: `Converts any history that 'rift check' can read to JSON lines, or to EDN that
Jepsen's tools accept. FILE can also be a directory in Jepsen's store, or - for
standard input. A damaged history is converted up to the damage, and what was
dropped is reported on standard error.`,
		Example: `  rift convert store/latest/history.jsonl -o history.edn
  rift convert --independent history.edn -o history.jsonl
  rift convert jepsen.log | rift check --workload register -`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return usage.Errorf("expected one history file, but got %d arguments", len(args))
			}
			return nil
		},
		RunE: func(_ *cobra.Command, args []string) error {
			s.Path = args[0]
			return a.convert(s, to, out)
		},
	}
	f := c.Flags()
	f.StringVar(&s.Format, "from", "", "input format: jsonl, edn or log (default: detected)")
	f.StringVar(&to, "to", "", "output format: edn or jsonl (default: edn for jsonl input, otherwise jsonl)")
	f.StringVarP(&out, "output", "o", "", "output file (default: standard output)")
	f.BoolVar(&s.Independent, "independent", false, "values are [key value] pairs, as written by jepsen.independent")
	f.BoolVar(&s.Observed, "failed-cas-observes", false, "treat a cas that failed without an error as having seen a different value")
	return c
}

func (a app) convert(s historyfile.Source, to, path string) error {
	if to != "" {
		if err := historyfile.CheckFormat("--to", to); err != nil {
			return err
		}
	}
	var events int
	var damage history.Damage
	err := a.WriteHistory(path, func(out io.Writer) (err error) {
		events, damage, err = historyfile.Convert(escaped(out, path), s, to)
		return err
	})
	if err != nil {
		return err
	}
	fmt.Fprintf(a.Err, "%d events written\n", events)
	if s := damage.String(); s != "" {
		fmt.Fprintln(terminal.EscapeControls(a.Err), "rift:", s)
	}
	return nil
}
