package reprocmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"rift/cmd/internal/command"
	"rift/cmd/internal/repro/regression"
)

func (a app) adoptCommand() *cobra.Command {
	var o regression.AdoptOptions
	c := &cobra.Command{
		Use:   "adopt DIR",
		Short: "Turn a simulated failure into a regression test",
		Long: `Saves a simulated run's options, seed, plan, operations and violation as a test
case for 'rift regress'. The run is repeated first, and is adopted only if it
reproduces the violation. Run 'rift shrink' beforehand to keep the case short
and fast.

The case of a system file refers to that file, so it tests the store as it is
then. It goes into ./regressions. In a checkout of Rift, cases go where
'go test ./cmd/rift -run Regressions' finds them.

A case with a planted bug must show its violation with the bug, and none without
it. After fixing a real bug, adopt the run again with --mended. From then on,
the case must show no violation.`,
		Example: "  rift adopt store/latest\n  rift adopt store/latest --as lost-ack-at-isolated-leader",
		Args:    command.OneRun,
		RunE: func(c *cobra.Command, args []string) error {
			return regression.Adopt(c.Context(), a.Runner("", ""), args[0], o)
		},
	}
	f := c.Flags()
	f.StringVar(&o.Name, "as", "", "name of the test case (default: the bugs or the workload, plus the seed)")
	f.StringVar(&o.Into, "into", regression.Dir, "directory of the test cases")
	f.StringVar(&o.Program, "bin", "", programHelp)
	f.BoolVar(&o.Mended, "mended", false, "the bug is fixed: require that the case shows no violation")
	f.BoolVar(&o.Force, "force", false, "overwrite a test case with the same name")
	return c
}

const programHelp = "node program to use; for WebAssembly nodes, instead of node.wasm"

func (a app) regressCommand() *cobra.Command {
	var program string
	c := &cobra.Command{
		Use:   "regress CASE",
		Short: "Run a test case that 'rift adopt' has saved",
		Long: `Simulates the case, and fails unless it has the result that was saved: the same
violation, or none if it was adopted with --mended. A case with a planted bug
also runs without the bug.`,
		Example: "  rift regress regressions/set-7.json",
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			wanted, err := regression.Read(args[0])
			if err != nil {
				return err
			}
			shown, err := regression.Check(c.Context(), a.Runner("", ""), wanted, program)
			if shown != "" {
				fmt.Fprintln(a.Out, shown)
			}
			return err
		},
	}
	c.Flags().StringVar(&program, "bin", "", programHelp)
	return c
}
