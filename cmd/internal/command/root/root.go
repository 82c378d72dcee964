// Package root assembles the rift command from its subcommands and runs it. It also provides what
// applies to all of them: the layout of help, shell completion, and the reporting of errors.
package root

import (
	"context"
	"errors"
	"io"
	"slices"
	"syscall"

	"github.com/spf13/cobra"

	"rift/cmd/internal/command"
	"rift/cmd/internal/command/benchcmd"
	"rift/cmd/internal/command/reprocmd"
	"rift/cmd/internal/command/resultcmd"
	"rift/cmd/internal/command/runcmd"
	"rift/cmd/internal/command/setupcmd"
	"rift/cmd/internal/program/manual"
	"rift/internal/base/cli/usage"
)

// Run runs a command line, given without the program's name, and returns its exit code.
func Run(ctx context.Context, args []string, out, errOut io.Writer) int {
	a := &command.App{
		Args: args, Out: out, Err: errOut,
		Run: func(ctx context.Context, args []string) int { return Run(ctx, args, out, errOut) },
	}
	root := New(a)
	root.SetArgs(args)
	root.SetOut(out)
	root.SetErr(errOut)
	if err := checkDashes(root, args); err != nil {
		c, _, _ := root.Find(args) // checkDashes found it
		return fail(c, err)
	}
	c, err := root.ExecuteContextC(ctx)
	if err == nil || errors.Is(err, command.ErrEmulated) || errors.Is(err, syscall.EPIPE) { // the reader may have seen enough
		return a.Exit
	}
	return fail(c, err)
}

// New returns the rift command with all its subcommands.
func New(a *command.App) *cobra.Command {
	root := &cobra.Command{
		Use:   "rift",
		Short: "Test whether a distributed store keeps its guarantees under faults",
		Long: `Rift is a Jepsen-style chaos harness. It runs clients against a store, injects
crashes, partitions and other faults, and checks the recorded history.

With the included Raft store, in Rift's source directory:
  make chaos                         test a change in two minutes, as in CI
  make soak                          run random tests for a night
  xdg-open store/latest/report.html  read the last run's report
  make chaos CHAOS_SEED=42           reproduce a failure from its seed

Exit codes:
  0   valid: no violation was found
  1   invalid: a violation was found
  2   unknown: the run was inconclusive
  3   the test could not be run
  64  usage error`,
		Example: `  rift init
  rift soak kv.yaml --time 10m
  rift replay store/latest --bin ./fixed
  rift soak -- go test ./...`,
		SilenceUsage:  true,
		SilenceErrors: true,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return nil
			}
			return usage.Errorf("unknown command %q%s", args[0], suggestCommand(c, args[0]))
		},
		RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	root.PersistentFlags().BoolVarP(&a.Verbose, "verbose", "v", false, "log each step to standard error")
	root.SetFlagErrorFunc(flagError)
	root.AddCommand(slices.Concat(
		runcmd.Commands(a), resultcmd.Commands(a), reprocmd.Commands(a), setupcmd.Commands(a), benchcmd.Commands(a),
		[]*cobra.Command{versionCommand(a), docsCommand(), manual.Command("rift")},
	)...)
	a.AddHostsFlags(root)
	completeArguments(root)
	arrangeHelp(root)
	fitHelp(root)
	return root
}
