// Command clusterctl starts, inspects, uses and stops a cluster of reference nodes on this machine.
// A YAML file describes the cluster. The manual is docs/node/clusterctl.md.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"rift/cmd/internal/program/manual"
	"rift/internal/base/cli/interrupt"
	"rift/internal/base/cli/nearest"
)

func main() {
	// The nodes keep running after a signal, since they have their own sessions.
	interrupt.Program{Name: "clusterctl", Signals: []os.Signal{os.Interrupt, syscall.SIGTERM}, Forced: exitUnknown}.
		Run(func(ctx context.Context) int { return run(ctx, os.Args[1:], os.Stdout, os.Stderr) })
}

// The exit codes of every command.
const (
	exitDone    = 0  // success; for status: all nodes respond, and one is the leader
	exitFailed  = 1  // failure, definitely with no effect on the data
	exitUnknown = 2  // a change may or may not have happened
	exitUsage   = 64 // invalid arguments or configuration
)

// app has the data that all commands use.
type app struct {
	in       io.Reader
	out, err io.Writer
	config   string // path of the configuration
	cluster  string // name of the cluster, in a configuration with several
	json     bool   // whether to print JSON
	// The flags of all commands that send requests to the cluster.
	node    string
	timeout time.Duration
	// onSignal calls f if the command is interrupted before stop is called.
	onSignal func(f func()) (stop func() bool)
}

// codedError is an error with an exit code.
type codedError struct {
	error
	code int
}

func (e codedError) Unwrap() error { return e.error }

// usagef returns an error about arguments or the configuration.
func usagef(format string, args ...any) error {
	return codedError{fmt.Errorf(format, args...), exitUsage}
}

// run runs a command line, and returns the exit code.
func run(ctx context.Context, args []string, out, errOut io.Writer) int {
	a := &app{in: os.Stdin, out: out, err: errOut}
	return a.run(ctx, args)
}

func (a *app) run(ctx context.Context, args []string) int {
	a.onSignal = func(f func()) func() bool { return context.AfterFunc(ctx, f) }
	root := a.root()
	root.SetArgs(args)
	root.SetOut(a.out)
	root.SetErr(a.err)
	err := root.ExecuteContext(ctx)
	if err != nil {
		fmt.Fprintln(a.err, "clusterctl:", err)
	}
	return exitCode(err)
}

func exitCode(err error) int {
	if err == nil {
		return exitDone
	}
	if coded, ok := errors.AsType[codedError](err); ok {
		return coded.code
	}
	return exitFailed
}

func (a *app) root() *cobra.Command {
	root := &cobra.Command{
		Use:   "clusterctl",
		Short: "Start, inspect, use and stop a cluster of reference nodes on this machine",
		Long: `Clusterctl runs a replicated key-value store on this machine, with one process for each node in a YAML file.

Exit codes: 0 success; 1 failure, with no effect on the data; 2 a change may or may not have happened; 64 invalid
arguments or configuration. "clusterctl status" exits with 0 only if all nodes respond as one cluster with a leader.`,
		Example: `  clusterctl start -c config.yaml
  clusterctl put greeting "good morning"
  clusterctl get greeting --node node3
  clusterctl list
  clusterctl top
  clusterctl backup kv.backup
  clusterctl stop`,
		Args: subcommand, SilenceUsage: true, SilenceErrors: true,
		RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	root.PersistentFlags().StringVarP(&a.config, "config", "c", "config.yaml", "path of the configuration file")
	root.PersistentFlags().StringVar(&a.cluster, "cluster", "", "name of the cluster, if the configuration has several")
	root.SetFlagErrorFunc(func(c *cobra.Command, err error) error {
		return codedError{nearest.Flag(err, c.Flags()), exitUsage}
	})
	root.AddCommand(a.startCommand(), a.statusCommand(), a.stopCommand(),
		a.getCommand(), a.putCommand(), a.deleteCommand(), a.listCommand(), a.txnCommand(), a.watchCommand(), a.leaseCommand(),
		a.membersCommand(), a.leaderCommand(), a.compactCommand(), a.backupCommand(), a.restoreCommand(), a.topCommand(),
		a.loginCommand(), a.logoutCommand(), a.authCommand(), a.userCommand(), a.roleCommand(),
		a.syncCommand(), a.shardsCommand(), manual.Command("clusterctl"))
	return root
}

// subcommand is the argument check of a command that only has subcommands. For an unknown one, the
// error suggests the nearest.
func subcommand(parent *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	var names []string
	for _, c := range parent.Commands() {
		if c.IsAvailableCommand() {
			names = append(names, c.Name())
		}
	}
	return usagef("unknown command %q%s", args[0], nearest.Hint(args[0], names))
}

// exactly returns an argument check that requires one argument for each name.
func exactly(names ...string) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		switch {
		case len(args) < len(names):
			return usagef("missing argument %s", names[len(args)])
		case len(args) > len(names):
			return usagef("unexpected argument %q", args[len(names)])
		}
		return nil
	}
}

// timeoutFlag adds the flag --timeout to a command.
func timeoutFlag(c *cobra.Command, timeout *time.Duration, value time.Duration, usage string) {
	c.Flags().DurationVar(timeout, "timeout", value, usage)
	c.PreRunE = func(*cobra.Command, []string) error {
		if *timeout <= 0 || *timeout > time.Hour {
			return usagef("invalid --timeout %s: must be positive and at most 1h", *timeout)
		}
		return nil
	}
}

// aliases completes arguments with the aliases in the configuration, except those already given.
func (a *app) aliases(_ *cobra.Command, given []string, _ string) ([]string, cobra.ShellCompDirective) {
	c, err := a.load()
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	rest := slices.DeleteFunc(c.whole().aliases(), func(alias string) bool { return slices.Contains(given, alias) })
	return rest, cobra.ShellCompDirectiveNoFileComp
}
