// Package command holds what the subcommands of rift share: the state of an invocation, the exit
// codes, and common flags and argument checks.
//
// The subcommands are in the packages below this one, one package for each area,
// and package root assembles them. They only parse flags and print. Most of the work is done below
// internal/search.
package command

import (
	"context"
	"io"
	"log/slog"

	"rift/checker"
	"rift/cmd/internal/program/reexec"
	"rift/harness/history"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runner"
)

// The exit codes of every command.
const (
	ExitValid   = 0  // no violation was found, or the command succeeded
	ExitInvalid = 1  // a violation was found
	ExitUnknown = 2  // the run was inconclusive
	ExitFailed  = 3  // the command could not do its work
	ExitUsage   = 64 // the command line is invalid
)

// Aborts is the annotation of a command that exits with ExitAborted on any error. It runs under git
// bisect, which would blame a commit for the usual codes.
const (
	Aborts      = "aborts"
	ExitAborted = 255
)

// An App is the state of one invocation of rift.
type App struct {
	Args     []string // the command line, without the program
	Out, Err io.Writer
	// Run runs another rift command line in this process, with the same output, and returns its
	// exit code.
	Run func(ctx context.Context, args []string) int

	Hosts     []string          // --hosts
	Namespace history.Namespace // --namespace, --context and --image
	Verbose   bool              // --verbose

	Exit int // the exit code, unless the command returns an error
}

// Logger returns a logger for standard error. It logs only warnings and errors, unless --verbose
// is set.
func (a *App) Logger() *slog.Logger {
	level := slog.LevelWarn
	if a.Verbose {
		level = slog.LevelDebug
	}
	return slog.New(slog.NewTextHandler(a.Err, &slog.HandlerOptions{Level: level}))
}

// Runner returns a runner for the given kind of cluster and results directory.
func (a *App) Runner(cluster, store string) runner.Runner {
	return runner.Runner{
		Cluster: cluster, Hosts: a.Hosts, Namespace: a.Namespace, Store: store,
		Out: a.Out, Err: a.Err, Progress: a.Err, Log: a.Logger(),
	}
}

// Pool returns a pool for trials on a kind of cluster, which the caller must close.
func (a *App) Pool(cluster, store string, l trial.Limits) *trial.Pool {
	return trial.NewPool(a.Runner(cluster, store), l)
}

// Reexec returns this invocation as a command that another rift process can run.
func (a *App) Reexec() reexec.Command {
	return reexec.Command{Args: a.Args, Out: a.Out, Err: a.Err, Run: a.Run}
}

// ReachNodes runs the whole command in another process if this one cannot reach the cluster's
// nodes. It reports whether it did, in which case the caller has nothing left to do.
func (a *App) ReachNodes(ctx context.Context, cluster string) (done bool, err error) {
	a.Exit, done, err = a.Reexec().Do(ctx, cluster)
	return done, err
}

// Conclude sets the exit code from a verdict. If it is called more than once, the worst verdict
// wins.
func (a *App) Conclude(v checker.Verdict) {
	switch v {
	case checker.Valid:
	case checker.Invalid:
		a.Exit = ExitInvalid
	default:
		if a.Exit != ExitInvalid {
			a.Exit = ExitUnknown
		}
	}
}
