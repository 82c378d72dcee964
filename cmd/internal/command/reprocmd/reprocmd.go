// Package reprocmd implements the commands that reproduce a failure, such as replay and shrink.
package reprocmd

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"

	"rift/checker"
	"rift/cmd/internal/command"
	"rift/harness/history"
	"rift/internal/search/trial"
)

type app struct{ *command.App }

// Commands returns this package's commands, in the order in which help lists them.
func Commands(shared *command.App) []*cobra.Command {
	a := app{shared}
	return []*cobra.Command{a.replayCommand(), a.shrinkCommand(), a.bisectCommand(), a.adoptCommand(), a.regressCommand()}
}

// repeatFlags are the flags of the commands that rerun a recorded run.
type repeatFlags struct {
	program, store string
	trust          bool
}

func (r *repeatFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&r.program, "bin", "", "node program to use instead of the one that the run tested")
	c.Flags().BoolVar(&r.trust, "trust", false, "run the programs of a copied or unpacked run without asking")
	command.StoreFlag(c, &r.store)
}

// poolFor returns the pool that repeats a run, on the machines that the flags name.
func (a app) poolFor(ctx context.Context, run *history.Run, store string) (*trial.Pool, error) {
	if err := cmp.Or(a.CheckNamespaceFor(run.Test), a.CheckHostsFor(run.Test)); err != nil {
		return nil, err
	}
	if err := a.ReachSimulation(ctx, run.Test.Engine); err != nil {
		return nil, err
	}
	return a.Pool(run.Test.Cluster, store, trial.Limits{}), nil
}

// conclude sets the exit code from a verdict, unless there is an error.
func (a app) conclude(v checker.Verdict, err error) error {
	if err == nil {
		a.Conclude(v)
	}
	return err
}
