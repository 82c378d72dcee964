package runcmd

import (
	"cmp"
	"errors"
	"maps"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"rift/cmd/internal/program/reexec"
	"rift/harness"
	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/terminal"
	"rift/internal/search/stores"
	"rift/internal/search/trial/runner"
	"rift/internal/search/trial/runspec"
)

// fallbackCost is what a soak loses outside the simulation.
const fallbackCost = "On real nodes, tests run one at a time and in real time, so the soak tries fewer. " +
	"It also finds fewer races, and a failure may not repeat."

// chooseCluster moves a soak into the simulation if no cluster is given and its system runs there.
// There it uses every core, and every failure repeats. It returns a note that says where the soak
// runs, or "" if there was no choice. It returns an error if the soak cannot run here at all.
func (a app) chooseCluster(c *cobra.Command, o *soakFlags) (string, error) {
	s, err := runspec.FindSystem(o.test.System, o.test.Program)
	_, reference := s.(harness.Simulated)
	switch {
	case err != nil || c.Flags().Changed("cluster") || harness.TraitsOf(s).Cluster == history.Kubernetes:
		return "", nil
	case reference && !reexec.Nowhere(c.Context()):
		return "", nil
	case reference:
		_ = c.Flags().Set("cluster", history.Simulated) // as below
		return shell.Advice("running in the simulation, because this machine cannot run real nodes (`rift doctor` explains why)"), nil
	}
	if refused := native.Able(c.Context()); errors.Is(refused, native.ErrUnavailable) && reexec.Nowhere(c.Context()) {
		return "", cmp.Or(a.ReachSimulation(c.Context(), history.Native), refused)
	}
	simulated := *o
	simulated.cluster, simulated.test.Set = history.Simulated, maps.Clone(o.test.Set)
	if err = simulated.check(c.Context(), c.Flags()); err == nil {
		o.pool = a.soakPool(simulated)
		if err = simulated.series.Starts(c.Context(), o.pool); err != nil {
			o.pool.Close()
			o.pool = nil
		}
	}
	if errors.As(err, new(stores.StartError)) {
		o.failedStart = terminal.Escape(err.Error())
		return "running on real nodes, in case they start; in the simulation, the store did not: " + o.failedStart + "\n" + fallbackCost, nil
	} else if err != nil {
		return "running on real nodes, because the simulation cannot run this soak: " + terminal.Escape(err.Error()) + "\n" + fallbackCost, nil
	}
	_ = c.Flags().Set("cluster", history.Simulated) // so that it is recorded for --resume
	return "running in the simulation (--cluster auto uses real nodes)", nil
}

// chooseDisk leaves out the faults that need a lossy disk if a soak's nodes will be processes of a
// user who cannot mount one. Most of its first runs would fail otherwise. It returns a line that
// says so, or "".
func chooseDisk(c *cobra.Command, o *soakFlags) string {
	flags := c.Flags()
	if flags.Changed("disk") || flags.Changed("nemesis") || flags.Changed("durable-after") || o.onlyStates || unix.Access("/dev/fuse", unix.R_OK|unix.W_OK) == nil {
		return ""
	}
	s, err := runspec.FindSystem(o.test.System, o.test.Program)
	if err != nil {
		return ""
	}
	if cluster := runner.ClusterFor(o.cluster, s); cluster != "local" && (cluster != "auto" || reexec.HasDocker(c.Context())) {
		return ""
	}
	_ = flags.Set("disk", runspec.HostDisk) // so that it is recorded for --resume
	o.lacksDisk = true
	return shell.Advice("real nodes run without power failures and disk errors, because /dev/fuse cannot be opened (`rift doctor` explains why)")
}
