package runcmd

import (
	"context"
	"maps"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/cli/terminal"
	"rift/internal/harness/runspec"
)

// chooseCluster moves a soak into the simulation if no cluster is given and its system runs there.
// There it uses every core, and every failure repeats. It returns a line that says where the soak
// runs, or "" if there was no choice.
func (a app) chooseCluster(c *cobra.Command, o *soakFlags) string {
	s, err := runspec.FindSystem(o.test.System, o.test.Program)
	if _, reference := s.(harness.Simulated); err != nil || reference || c.Flags().Changed("cluster") || harness.TraitsOf(s).Cluster == history.Kubernetes {
		return ""
	}
	trial := *o
	trial.cluster, trial.test.Set = history.Simulated, maps.Clone(o.test.Set)
	if err = trial.check(c.Flags()); err == nil {
		err = a.trySimulation(c.Context(), trial)
	}
	if err != nil {
		reason, _, _ := strings.Cut(err.Error(), "\n")
		return "running on real nodes, because the simulation cannot run this soak: " + terminal.Escape(reason)
	}
	_ = c.Flags().Set("cluster", history.Simulated) // so that it is recorded for --resume
	return "running in the simulation (--cluster auto uses real nodes)"
}

// trySimulation returns an error unless the soak's system starts in the simulation.
func (a app) trySimulation(ctx context.Context, o soakFlags) error {
	if err := native.Able(ctx); err != nil {
		return err
	}
	test := o.test.Options
	test.Workload, test.Nemesis, test.Time, test.Rate = o.workloads[0], nil, time.Second, 20
	test.Promises, test.Model, test.Clump, test.Liveness = "", nil, 0, 0
	if err := test.FillForSimulation(); err != nil {
		return err
	}
	spec, err := runspec.New(test)
	if err != nil {
		return err
	}
	live := terminal.NewLive(a.Err, terminal.PlainEvery, func() string { return "checking that the store runs in the simulation" })
	defer live.End()
	_, _, err = a.Runner("", o.store).TrySimulated(ctx, spec, nil)
	return err
}
