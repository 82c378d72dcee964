package runcmd

import (
	"maps"
	"strings"

	"github.com/spf13/cobra"

	"rift/cmd/internal/program/reexec"
	"rift/harness"
	"rift/harness/history"
	"rift/internal/cli/shell"
	"rift/internal/cli/terminal"
	"rift/internal/harness/runspec"
	"rift/internal/harness/trial"
)

// chooseCluster moves a soak into the simulation if no cluster is given and its system runs there.
// There it uses every core, and every failure repeats. It returns a line that says where the soak
// runs, or "" if there was no choice.
func (a app) chooseCluster(c *cobra.Command, o *soakFlags) string {
	s, err := runspec.FindSystem(o.test.System, o.test.Program)
	_, reference := s.(harness.Simulated)
	switch {
	case err != nil || c.Flags().Changed("cluster") || harness.TraitsOf(s).Cluster == history.Kubernetes:
		return ""
	case reference && !reexec.Nowhere(c.Context()):
		return ""
	case reference:
		_ = c.Flags().Set("cluster", history.Simulated) // as below
		return shell.Advice("running in the simulation, because this machine cannot run real nodes (`rift doctor` explains why)")
	}
	simulated := *o
	simulated.cluster, simulated.test.Set = history.Simulated, maps.Clone(o.test.Set)
	if err = simulated.check(c.Flags()); err == nil {
		pool := a.Pool(history.Simulated, o.store, trial.Limits{})
		defer pool.Close()
		err = simulated.series.Starts(c.Context(), pool)
	}
	if err != nil {
		reason, _, _ := strings.Cut(err.Error(), "\n")
		return "running on real nodes, because the simulation cannot run this soak: " + terminal.Escape(reason)
	}
	_ = c.Flags().Set("cluster", history.Simulated) // so that it is recorded for --resume
	return "running in the simulation (--cluster auto uses real nodes)"
}
