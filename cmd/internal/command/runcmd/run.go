package runcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"rift/cmd/internal/command"
	"rift/cmd/internal/program/reexec"
	"rift/harness/history"
	"rift/harness/sim"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/cli/usage"
	"rift/internal/search/trial/rerun"
	"rift/internal/search/trial/runner"
	"rift/internal/search/trial/runspec"
	"rift/internal/systemfile"
	"rift/nemesis"
)

func (a app) runCommand() *cobra.Command {
	var o simFlags
	var cluster string
	c := &cobra.Command{
		Use:   "run [SYSTEM]",
		Short: "Run one test of your choice",
		Long: `Starts a cluster, runs a workload against it while injecting faults, and checks
the history. SYSTEM is a name from 'rift list' or a system file. The default is
Rift's reference node. 'rift soak' chooses the tests for you.

The plan, history, fault evidence, results, report and node logs are saved in
the run directory, store/<name>/<time>-<seed>. store/latest links to it.

The nodes run in Docker, or else in network namespaces. If this machine can do
neither, the reference node runs in the simulation. --cluster sim does that for
any store, with the defaults of 'rift sim'.`,
		Example: `  rift run kv.yaml --nemesis kill,partition
  rift run kv.yaml --nemesis power --cluster sim
  rift run --nemesis kill,partition,pause,clock --time 60s --seed 42
  rift run --workload set --nemesis kill:leader --nodes 3 --concurrency 10
  rift run --bug stale-read --time 20s`,
		Args: command.OptionalSystem,
		RunE: func(c *cobra.Command, _ []string) error {
			if rerun.IsGiven(c.Flags()) {
				return a.rerun(c, &o, cluster)
			}
			if cluster != history.Simulated {
				return a.run(c, &o, cluster)
			}
			useSimDefaults(c.Flags())
			return a.sim(c, &o)
		},
	}
	o.addTest(c)
	c.Flags().StringVar(&cluster, "cluster", "auto", clusterHelp)
	command.NamespaceFlags(c, &a.Namespace)
	return c
}

// clusterHelp describes --cluster for the commands that can also simulate.
const clusterHelp = "where to run the nodes: sim, docker, local, ssh, kubernetes, or auto for any real nodes"

// checkCluster validates --cluster for such a command, and rejects flags that need another one.
func checkCluster(flags *pflag.FlagSet, cluster string) error {
	for _, name := range []string{"engine", "schedule", "holds", "date", knownPointsFlag} {
		if f := flags.Lookup(name); f != nil && f.Value.String() != f.DefValue && cluster != history.Simulated {
			return usage.Errorf("--%s needs --cluster sim", name)
		}
	}
	return usage.OneOf("--cluster", cluster, append(slices.Clone(runner.Clusters), history.Simulated))
}

// run runs a test on real nodes.
func (a app) run(c *cobra.Command, o *simFlags, cluster string) error {
	ctx := c.Context()
	if err := checkCluster(c.Flags(), cluster); err != nil {
		return err
	}
	o.test.Engine = ""
	spec, err := o.test.Spec(c)
	if systemfile.Incomplete(err) && terminal.Is(os.Stdin) {
		return a.askForTheRest(ctx, o.test.System)
	}
	if err != nil {
		return err
	}
	cluster = runner.ClusterFor(cluster, spec.System)
	done, err := a.ReachNodes(ctx, cluster)
	switch {
	case errors.Is(err, reexec.ErrNowhere) && cluster == "auto":
		return a.simulateInstead(ctx, o, err)
	case done || err != nil:
		return err
	}
	made, err := a.Runner(cluster, o.store).Make(ctx, spec)
	if err == nil {
		a.Conclude(made.Report.Verdict)
	}
	return err
}

// simulateInstead runs the test in the simulation, because this machine cannot run real nodes.
func (a app) simulateInstead(ctx context.Context, o *simFlags, noNodes error) error {
	options, missing, err := o.test.Simulable()
	if err != nil {
		return fmt.Errorf("%w; the test cannot fall back to the simulation: %w", noNodes, err)
	}
	spec, err := runspec.New(options)
	if err != nil {
		return err
	}
	a.Logger().Info("cannot run nodes on this machine", "error", noNodes)
	fmt.Fprintln(a.Out, shell.Advice("cannot run nodes in Docker or network namespaces here (`rift doctor` explains why); using the simulation instead"))
	if len(missing) > 0 {
		fmt.Fprintf(a.Out, "skipping faults that the simulation does not support: %s\n", strings.Join(missing, ", "))
	}
	return a.simulate(ctx, a.Runner("", o.store), spec, sim.Early{})
}

// askForTheRest runs rift init to prompt for what a Compose file leaves open. It does not run the
// test, because the user must first adapt the generated client.
func (a app) askForTheRest(ctx context.Context, compose string) error {
	fmt.Fprintf(a.Out, "%s does not have everything that Rift needs to run a test.\n", compose)
	args := []string{"init", filepath.Dir(compose), "--compose", filepath.Base(compose)}
	a.Exit = cmp.Or(a.Run(ctx, args), command.ExitUsage) // 0 would mean a valid run
	return nil
}

func (a app) planCommand() *cobra.Command {
	var o command.TestFlags
	var asJSON bool
	c := &cobra.Command{
		Use:   "plan [SYSTEM]",
		Short: "Print the fault plan for a seed without running it",
		Long: `Prints the faults that 'rift run' would inject with the same flags and seed, in
the format that --plan reads. A plan has one line per fault or repeating fault:

  at 5s partition isolate-leader for 4s
  at 1s..3s kill leader for 500ms..2s
  at 2s every 10s times 3 clock leader skew=bump offset=-1m for 6s
  lane second at 3s pause n1,n3 for 1s

The seed picks a value from each range such as 1s..3s. A fault with "every" but
no "times" repeats until the main phase ends. Faults in the same lane never
overlap; by default, each kind of fault has its own lane.

After a run, ran.txt in the run directory lists the faults in the same format,
with the nodes that they actually hit.`,
		Example: "  rift plan --seed 42 --nemesis kill,partition --time 30s > my.plan\n  rift run --seed 42 --plan my.plan\n  rift plan --swarm --seed 7",
		Args:    command.OptionalSystem,
		RunE: func(c *cobra.Command, _ []string) error {
			spec, err := o.Spec(c)
			if err != nil {
				return err
			}
			plan := spec.Plan()
			if !asJSON {
				_, err := fmt.Fprintf(a.Stream(), "# seed %d\n%s", plan.Seed, nemesis.Text(plan.Faults))
				return err
			}
			b, err := json.MarshalIndent(plan, "", "  ")
			if err != nil {
				return fmt.Errorf("print the plan: %w", err)
			}
			_, err = fmt.Fprintf(a.Stream(), "%s\n", b)
			return err
		},
	}
	o.Add(c)
	c.Flags().BoolVar(&asJSON, "json", false, "print the whole plan as JSON, including the operation streams")
	return c
}
