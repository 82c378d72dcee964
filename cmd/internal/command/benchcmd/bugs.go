package benchcmd

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"rift/cmd/internal/command"
	"rift/internal/base/cli/usage"
	"rift/internal/search/bughunt"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runner"
	"rift/internal/search/trial/runspec"
)

// bugsFlags are the flags of rift bugs.
type bugsFlags struct {
	test           runspec.Options
	cluster, store string
	seeds          int
	only           []string
}

func (a app) bugsCommand() *cobra.Command {
	o := bugsFlags{test: runspec.Options{Concurrency: "2n", OpTimeout: time.Second, DefaultOpTimeout: true}}
	c := &cobra.Command{
		Use:   "bugs",
		Short: "Verify that Rift finds every bug planted in the reference node",
		Long: `Runs each planted bug with several seeds, using the workload and faults that
should expose it, and runs the same tests without the bug. It prints a table,
and exits with 0 only if the expected checker found every bug and every run
without a bug was valid. If that checker has no verdict, diverged replicas
count instead.`,
		Example: `  rift bugs
  rift bugs --only stale-read,lost-ack --runs 1 --run-time 20s`,
		Args: command.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			o.test.Fixed.Nodes = c.Flags().Changed("nodes")
			if err := o.test.FillForSystem(); err != nil {
				return err
			}
			return a.bugs(c.Context(), o)
		},
	}
	f := c.Flags()
	f.StringVar(&o.test.System, "system", "node", "system under test")
	f.StringVar(&o.test.Program, "bin", "", "node program to use instead of the system's own")
	f.IntVar(&o.seeds, "runs", 3, "runs per bug, with consecutive seeds starting at --seed")
	f.Int64Var(&o.test.Seed, "seed", 1, "first seed")
	f.DurationVarP(&o.test.Time, "run-time", "t", 45*time.Second, "duration of each run's main phase")
	f.IntVarP(&o.test.Nodes, "nodes", "n", 5, "number of nodes, unless the system has a fixed size")
	f.Float64Var(&o.test.Rate, "rate", 0, "total operations per second (0: unlimited)")
	f.StringSliceVar(&o.only, "only", nil, "run only these bugs")
	command.Alias(c, "seeds", "runs")
	command.Alias(c, "trials", "runs")
	command.Alias(c, "time", "run-time")
	command.ClusterFlag(c, &o.cluster)
	command.NamespaceFlags(c, &a.Namespace)
	command.StoreFlag(c, &o.store)
	return c
}

func (a app) bugs(ctx context.Context, o bugsFlags) error {
	if o.seeds < 1 {
		return usage.Errorf("invalid --runs %d: must be at least 1", o.seeds)
	}
	if err := command.CheckCluster(o.cluster); err != nil {
		return err
	}
	tests, err := bughunt.Tests(o.test, o.seeds, o.only)
	if err != nil {
		return err
	}
	system, err := runspec.FindSystem(o.test.System, o.test.Program)
	if err != nil {
		return err
	}
	pool := a.Pool(runner.ClusterFor(o.cluster, system), o.store, trial.Limits{})
	defer pool.Close()
	var results []bughunt.Result
	for i, test := range tests {
		pool.Showf("run %d of %d", i+1, len(tests))
		result := test.Run(ctx, pool, o.test)
		if ctx.Err() != nil {
			break
		}
		results = append(results, result)
	}
	switch {
	case !bughunt.Print(a.Out, results):
		a.Exit = command.ExitInvalid
	case len(results) < len(tests):
		fmt.Fprintf(a.Out, "stopped after %d of %d runs\n", len(results), len(tests))
		a.Exit = command.ExitUnknown
	}
	return nil
}
