package reprocmd

import (
	"context"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"rift/cmd/internal/command"
	"rift/harness/history"
	"rift/internal/cli/usage"
	"rift/internal/harness/repro/shrinker"
	"rift/internal/harness/search/soak"
	"rift/reports"
)

// shrinkFlags are the flags of rift shrink.
type shrinkFlags struct {
	repeatFlags
	shrinker.Options
	budgetGiven bool
	soak        string // the directory of the soak that the run belongs to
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
if the run passes without it under several seeds (--seeds).

A run on real nodes is shrunk on real nodes. A candidate is accepted if more
than half of its trials (--trials) show the violation. Trials are slow, so
individual operations are not removed. The result's failure rate is reported
with a confidence interval.

The result is an ordinary run in its own directory, with a plan and a list of
operations that are short enough for a bug report. It becomes store/latest.`,
		Example: "  rift shrink store/latest\n  rift shrink store/latest --budget 10m --trials 3",
		Args:    command.OneRun,
		RunE: func(c *cobra.Command, args []string) error {
			o.budgetGiven = c.Flags().Changed("budget")
			return a.shrink(c.Context(), args[0], o)
		},
	}
	f := c.Flags()
	f.DurationVar(&o.Budget, "budget", time.Minute, "stop after this long and keep the smallest run so far (default: 10m, or 1m for WebAssembly nodes)")
	command.HideDefault(c, "budget")
	f.IntVar(&o.Seeds, "seeds", 3, "the most seeds to try per candidate in the simulation")
	f.IntVar(&o.Trials, "trials", 3, "runs per candidate on real nodes; more than half must show the violation")
	f.IntVar(&o.Failure, "failure", 1, "which failure to shrink, if the run's report lists several")
	f.StringVar(&o.soak, soak.RecordFlag, "", "directory of the soak that wants to know what the failure needs")
	_ = f.MarkHidden(soak.RecordFlag) // the flag exists
	o.repeatFlags.add(c)
	command.HostsFlag(c, &a.Hosts)
	command.NamespaceFlags(c, &a.Namespace)
	return c
}

func (o shrinkFlags) check() error {
	switch {
	case o.Budget <= 0:
		return usage.Errorf("invalid --budget %s: must be positive", o.Budget)
	case o.Seeds < 1:
		return usage.Errorf("invalid --seeds %d: must be at least 1", o.Seeds)
	case o.Failure < 1:
		return usage.Errorf("invalid --failure %d: must be at least 1", o.Failure)
	case o.Trials < 1:
		return usage.Errorf("invalid --trials %d: must be at least 1", o.Trials)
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
	simulated := run.Test.Cluster == history.Simulated
	if !run.Test.OnWasm() && !o.budgetGiven {
		o.Budget = shrinker.NodesBudget
	}
	if err := a.CheckNamespaceFor(run.Test); err != nil {
		return err
	}
	if err := a.CheckHostsFor(run.Test); err != nil {
		return err
	}
	o.Runner = a.Runner(run.Test.Cluster, o.store)
	if o.soak != "" {
		if o.Soak, err = reports.ReadSoak(o.soak); err != nil {
			return err
		}
		o.Soak.Name, o.Runner.KeepLatest = filepath.Base(o.soak), true // it may have been moved
	}
	s, err := shrinker.New(ctx, run, spec, o.Options)
	if err != nil {
		return err
	}
	smallest := s.InSimulation
	if !simulated {
		if done, err := a.ReachNodes(ctx, run.Test.Cluster); done || err != nil {
			return err
		}
		smallest = s.OnNodes
	}
	verdict, err := smallest(ctx)
	if err != nil {
		return err
	}
	a.Conclude(verdict)
	return nil
}
