package runcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"rift/cmd/internal/command"
	"rift/cmd/internal/program/reexec"
	"rift/internal/cli/shell"
	"rift/internal/cli/terminal"
	"rift/internal/harness/runspec"
	"rift/internal/harness/search/soak"
	"rift/internal/systemfile"
	"rift/nemesis"
	"rift/reports"
)

// runFlags are the flags of rift run.
type runFlags struct {
	test           command.TestFlags
	cluster, store string
	soak           string // the directory of the soak that the run belongs to
}

func (a app) runCommand() *cobra.Command {
	var o runFlags
	c := &cobra.Command{
		Use:   "run [SYSTEM]",
		Short: "Run one test of your choice on real nodes",
		Long: `Starts a cluster, runs a workload against it while injecting faults, and checks
the history. SYSTEM is a name from 'rift list' or a system file. The default is
Rift's reference node. To look for bugs without choosing the test, use 'rift soak'.

The plan, history, fault evidence, results, report and node logs are saved in
the run directory, store/<name>/<time>-<seed>. store/latest links to it.

If this machine can run nodes neither in Docker nor in network namespaces, the
test runs in the simulation instead, unless --cluster is set.`,
		Example: `  rift run --nemesis kill,partition,pause,clock --time 60s --seed 42
  rift run --workload set --nemesis kill:leader --nodes 3 --concurrency 10
  rift run --bug stale-read --time 20s
  rift run kv.yaml --nemesis kill,partition`,
		Args: command.OptionalSystem,
		RunE: func(c *cobra.Command, _ []string) error {
			spec, err := o.test.Spec(c)
			if systemfile.Incomplete(err) && terminal.Is(os.Stdin) {
				return a.askForTheRest(c.Context(), o.test.System)
			}
			if err != nil {
				return err
			}
			if err := command.CheckCluster(o.cluster); err != nil {
				return err
			}
			o.cluster = command.ClusterFor(o.cluster, spec.System)
			done, err := a.ReachNodes(c.Context(), o.cluster)
			switch {
			case errors.Is(err, reexec.ErrNowhere) && o.cluster == "auto":
				return a.simulateInstead(c.Context(), o, err)
			case done || err != nil:
				return err
			}
			r := a.Runner(o.cluster, o.store)
			if o.soak != "" {
				record, err := reports.ReadSoak(o.soak)
				if err != nil {
					return err
				}
				r.Known = record.Points
			}
			made, err := r.Make(c.Context(), spec)
			if err != nil {
				return err
			}
			a.Conclude(made.Report.Verdict)
			return nil
		},
	}
	o.test.Add(c)
	command.ClusterFlag(c, &o.cluster)
	command.NamespaceFlags(c, &a.Namespace)
	command.StoreFlag(c, &o.store)
	c.Flags().StringVar(&o.soak, soak.RecordFlag, "", "directory of the soak whose crash points to continue with")
	_ = c.Flags().MarkHidden(soak.RecordFlag) // the flag exists
	return c
}

// simulateInstead runs the test in the simulation, because this machine cannot run real nodes.
func (a app) simulateInstead(ctx context.Context, o runFlags, noNodes error) error {
	options, missing, err := o.test.Simulable()
	if err != nil {
		return fmt.Errorf("%w; falling back to the simulation failed too: %w", noNodes, err)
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
	return a.simulate(ctx, a.Runner("", o.store), spec)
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
