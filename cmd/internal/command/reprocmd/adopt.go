package reprocmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"rift/cmd/internal/command"
	"rift/harness/history"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/cli/usage"
	"rift/internal/prose"
	"rift/internal/search/regression"
	"rift/internal/search/trial"
)

func (a app) adoptCommand() *cobra.Command {
	var o regression.AdoptOptions
	var store string
	c := &cobra.Command{
		Use:   "adopt DIR",
		Short: "Keep a simulated failure as a regression test",
		Long: `Saves a simulated run as a test case for 'rift regress'. The case refers to the
system file or the command, so it tests your code as it is then. Shrink the run
first, to keep the case short.

Adopt the run after you have fixed the bug. The build must then pass the same test
as with 'rift replay --bin'. Rift tries the old build to see what the bug needs,
and how many tries it takes to notice it, so the case survives rebuilds. Rift sees
the fix by the changed program; for an image or a changed setting, pass --mended.

Before a fix, the case expects the violation. A case with a planted bug must show
it with the bug, and none without it.

Cases go into ./regressions. In a checkout of Rift, they go where
'go test ./cmd/rift -run Regressions' finds them.`,
		Example: "  rift adopt store/latest\n  rift adopt store/latest --as lost-ack-at-isolated-leader",
		Args:    command.OneRun,
		RunE: func(c *cobra.Command, args []string) error {
			if err := a.ReachSimulation(c.Context(), history.LoadRecords(args[0]).Test.Engine); err != nil {
				return err
			}
			pool := a.Pool(history.Simulated, store, trial.Limits{})
			defer pool.Close()
			return regression.Adopt(c.Context(), pool, args[0], o)
		},
	}
	f := c.Flags()
	f.StringVar(&o.Name, "as", "", "name of the test case (default: the bugs or the workload, plus the seed)")
	f.StringVar(&o.Into, "into", "", "directory of the test cases (default: regressions, except in a checkout of Rift)")
	f.StringVar(&o.Program, "bin", "", programHelp)
	f.BoolVar(&o.Mended, "mended", false, "the bug is fixed: require that the case shows no violation")
	f.BoolVar(&o.Force, "force", false, "overwrite a test case with the same name")
	command.StoreFlag(c, &store)
	return c
}

const programHelp = "node program to use; for WebAssembly nodes, instead of node.wasm"

func (a app) regressCommand() *cobra.Command {
	var program, store string
	c := &cobra.Command{
		Use:   "regress CASE...",
		Short: "Run the regression tests that 'rift adopt' has saved",
		Long: `Simulates each case, or each one in a directory and its subdirectories. The case
of a fixed bug puts the build to the same test as 'rift replay --bin'. If it
fails, Rift keeps that run under --store. A case with a planted bug also runs
without the bug.

Exit codes:
  0  all cases passed
  1  a fixed bug has come back, or the build has another violation
  2  inconclusive: the build did not reach the work that the bug was in
  3  a case could not be run, or lacks a violation that it expects`,
		Example: "  rift regress regressions\n  rift regress regressions/set-7.json",
		Args:    cobra.MinimumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			pool := a.Pool(history.Simulated, store, trial.Limits{})
			defer pool.Close()
			return a.regress(c.Context(), pool, args, program)
		},
	}
	c.Flags().StringVar(&program, "bin", "", programHelp)
	command.StoreFlag(c, &store)
	return c
}

// regress runs the cases at some paths. It continues after a failure.
func (a app) regress(ctx context.Context, pool *trial.Pool, paths []string, program string) error {
	var cases []string
	for _, path := range paths {
		if info, err := os.Stat(path); err != nil || !info.IsDir() {
			cases = append(cases, path)
			continue
		}
		found, err := regression.Find(path)
		if err != nil {
			return fmt.Errorf("cannot read the test cases in %s: %w", path, err)
		} else if len(found) == 0 {
			return usage.Errorf("%s has no test cases; save one with `rift adopt`", path)
		}
		cases = append(cases, found...)
	}
	isNative := func(path string) bool {
		c, _ := regression.Read(path) // the error is reported below
		return c.Test.Engine == history.Native
	}
	if slices.ContainsFunc(cases, isNative) {
		if err := a.ReachSimulation(ctx, history.Native); err != nil {
			return err
		}
	}
	var failed error
	var tested string
	for _, path := range cases {
		c, err := regression.Read(path)
		if err != nil {
			failed = errors.Join(failed, err)
			continue
		}
		if now := c.Program(program); now != tested && now != "" {
			tested = now
			fmt.Fprintln(a.Out, "program", terminal.Escape(now))
		}
		if result, err := regression.Check(ctx, pool, c, program); err != nil {
			failed = errors.Join(failed, fmt.Errorf("%s: %w", path, err))
		} else {
			a.Conclude(result.Outcome.Verdict())
			fmt.Fprintln(a.Out, prose.Mark(result.Outcome.Verdict()), terminal.Escape(path+": "+result.Reason))
			if result.Dir != "" {
				fmt.Fprintln(a.Out, "  directory", result.Dir)
				_ = terminal.PrintCommand(a.Out, "  ", shell.Rift("report", result.Dir, "--format", "summary"))
			}
		}
		if ctx.Err() != nil {
			break
		}
	}
	return failed
}
