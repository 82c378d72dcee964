package reprocmd

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"rift/cmd/internal/command"
	"rift/harness/history"
	"rift/internal/base/cli/usage"
	"rift/internal/search/commands"
	"rift/internal/search/shrinker"
)

// shrinkFlags are the flags of rift shrink.
type shrinkFlags struct {
	repeatFlags
	shrinker.Options
	budgetGiven bool
	seeds       int // replaces Trials in the simulation
}

func (a app) shrinkCommand() *cobra.Command {
	var o shrinkFlags
	c := &cobra.Command{
		Use:   "shrink DIR",
		Short: "Reduce a failing run to the fewest faults and operations",
		Long: `Searches for a smaller test in which the same checker finds the same kind of
anomaly. It removes faults, operations, keys, clients and nodes, and moves what
remains earlier. It also tries milder faults, such as a kill for a power failure.
Histories are never edited: every candidate is actually run.

A simulated run is shrunk in the simulation, where a candidate that fails once
always fails. Removing a step changes later random choices, so a part stays only
if the run passes without it under several seeds (--tries).

A run on real nodes is shrunk on real nodes. A candidate is accepted if more
than half of its tries (--tries) show the violation. Those are slow, so
individual operations are not removed. The result's failure rate is reported
with a confidence interval.

The result is an ordinary run in its own directory, with a plan and a list of
operations that are short enough for a bug report. It becomes store/latest.

For a simulated program, Rift then finds the options that the violation needs,
and lists the functions, log lines and file calls that only failing runs have.`,
		Example: "  rift shrink store/latest\n  rift shrink store/latest --budget 10m --tries 3",
		Args:    command.OneRun,
		RunE: func(c *cobra.Command, args []string) error {
			if o.budgetGiven = c.Flags().Changed("budget"); !c.Flags().Changed("seeds") {
				o.seeds = max(1, o.Trials)
			}
			return a.shrink(c.Context(), args[0], o)
		},
	}
	f := c.Flags()
	f.DurationVar(&o.Budget, "budget", time.Minute, "stop after this long and keep the smallest run so far (default: 10m, or 1m for WebAssembly nodes)")
	command.HideDefault(c, "budget")
	f.IntVar(&o.Trials, "tries", shrinker.DefaultTrials, "the most tries per candidate; on real nodes, more than half must show the violation")
	f.IntVar(&o.seeds, "seeds", 0, "for a simulated run, another name for --tries")
	f.IntVar(&o.Failure, "failure", 1, "which failure to shrink, if the run's report lists several")
	command.Alias(c, "trials", "tries")
	o.repeatFlags.add(c)
	command.HostsFlag(c, &a.Hosts)
	command.NamespaceFlags(c, &a.Namespace)
	return c
}

func (o shrinkFlags) check() error {
	switch {
	case o.Budget <= 0:
		return usage.Errorf("invalid --budget %s: must be positive", o.Budget)
	case o.seeds < 1:
		return usage.Errorf("invalid --seeds %d: must be at least 1", o.seeds)
	case o.Failure < 1:
		return usage.Errorf("invalid --failure %d: must be at least 1", o.Failure)
	case o.Trials < 1:
		return usage.Errorf("invalid --tries %d: must be at least 1", o.Trials)
	}
	return nil
}

func (a app) shrink(ctx context.Context, dir string, o shrinkFlags) error {
	if err := o.check(); err != nil {
		return err
	}
	run, spec, err := a.load(ctx, dir, o.repeatFlags)
	if err != nil {
		return err
	}
	if run.Test.Cluster == history.Simulated {
		o.Trials = o.seeds
	}
	if !run.Test.OnWasm() && !o.budgetGiven {
		o.Budget = shrinker.NodesBudget
	}
	if o.Pool, err = a.poolFor(ctx, run, o.store); err != nil {
		return err
	}
	defer o.Pool.Close()
	if run.Test.Exec != nil {
		o.Smaller = commands.Smaller
	}
	s, err := shrinker.New(ctx, run, spec, o.Options)
	if err != nil {
		return err
	}
	return a.conclude(s.Run(ctx))
}
