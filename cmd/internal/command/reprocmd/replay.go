package reprocmd

import (
	"context"

	"github.com/spf13/cobra"

	"rift/checker"
	"rift/cmd/internal/command"
	"rift/cmd/internal/repro/replay"
	"rift/harness/history"
	"rift/internal/cli/usage"
)

// replayFlags are the flags of rift replay.
type replayFlags struct {
	repeatFlags
	times    int
	as       string
	stopAt   string
	branches int
}

// maxBranches limits --branches.
const maxBranches = 1000

func (a app) replayCommand() *cobra.Command {
	var o replayFlags
	c := &cobra.Command{
		Use:   "replay DIR",
		Short: "Rerun a test and report how often the violation recurs",
		Long: `Reruns the test in a run directory on a fresh cluster of the same kind, with the
same faults, operations and options. A fault that fell on an event, such as a
file call, waits for that event again.

Real nodes are not deterministic, so a replay may or may not reproduce the
violation. It counts only if the same checker finds the same kind of anomaly.
The reproduction rate is printed with a confidence interval, and saved in the
run's replays.json and report. Rift also says how many valid replays in a row
would show that a fix works.

A simulated run must repeat byte for byte. If it does not, the error shows where
the two runs diverge. This only holds on the build that recorded the run, so
rift warns if the run came from another one. A simulated run of unmodified
programs can also be stopped at any time, to look at the nodes in a debugger.

--bin tests a fix: it runs another program, and reports whether the violation is
gone. In the simulation, that holds for the run's seed only.

A replay executes the programs that are saved in DIR. If DIR was copied or
unpacked, Rift lists them, and asks first unless the simulation confines them.
A replay does not move the link store/latest.

--branches finds when the violation of a simulated run became likely. It repeats
the run up to various times, and continues from there with other seeds. The
report then plots how often the violation recurs, and shows what happened there.

Exit codes:
  0  with --bin: the violation is gone
  1  the violation was reproduced; with --bin, any violation was found
  2  it was not reproduced, which may be chance
  3  a replay could not be run, or a simulated replay diverged`,
		Example: "  rift replay store/latest\n  rift replay store/latest --times 10 --as ran\n  rift replay store/latest --bin ./fixed\n  rift replay store/latest --stop-at violation\n  rift replay store/latest --branches 8",
		Args:    command.OneRun,
		RunE:    func(c *cobra.Command, args []string) error { return a.replay(c.Context(), args[0], o) },
	}
	f := c.Flags()
	f.IntVar(&o.times, "times", 1, "number of replays")
	f.StringVar(&o.as, "as", replay.AsPlanned, "how to inject the faults: plan (as planned) or ran (on the nodes and at the times recorded)")
	f.StringVar(&o.stopAt, "stop-at", "", "stop a simulated replay at a time, such as 12.5s, or at the violation, and save each node's files and core files")
	f.IntVar(&o.branches, "branches", 0, "find when the violation of a simulated run became likely, with this many other seeds at each of up to 12 times")
	o.repeatFlags.add(c)
	command.HostsFlag(c, &a.Hosts)
	command.NamespaceFlags(c, &a.Namespace)
	return c
}

func (a app) replay(ctx context.Context, dir string, o replayFlags) error {
	if o.times < 1 {
		return usage.Errorf("invalid --times %d: must be at least 1", o.times)
	}
	if o.branches < 0 || o.branches > maxBranches {
		return usage.Errorf("invalid --branches %d: must be 1 to %d", o.branches, maxBranches)
	}
	if o.branches > 0 && (o.stopAt != "" || o.times > 1) {
		return usage.Errorf("--branches cannot be used together with --stop-at or --times")
	}
	if err := usage.OneOf("--as", o.as, []string{replay.AsPlanned, replay.AsRan}); err != nil {
		return err
	}
	run, spec, err := a.load(ctx, dir, o.repeatFlags)
	if err != nil {
		return err
	}
	if err := a.CheckNamespaceFor(run.Test); err != nil {
		return err
	}
	if err := a.CheckHostsFor(run.Test); err != nil {
		return err
	}
	r := replay.Replay{Runner: a.Runner(run.Test.Cluster, o.store), Times: o.times, As: o.as, Program: o.program}
	if o.stopAt != "" {
		return r.Stop(ctx, run, spec, o.stopAt)
	}
	if o.branches > 0 {
		if err = r.Branch(ctx, run, spec, o.branches); err == nil {
			a.Conclude(checker.Invalid)
		}
		return err
	}
	again := r.OnNodes
	if run.Test.Cluster == history.Simulated {
		if o.as != replay.AsPlanned {
			return usage.Errorf("invalid --as %s: a simulated run can only be replayed as planned", o.as)
		}
		again = r.Simulated
	} else if done, err := a.ReachNodes(ctx, run.Test.Cluster); done || err != nil {
		return err
	}
	verdict, err := again(ctx, run, spec)
	if err != nil {
		return err
	}
	a.Conclude(verdict)
	return nil
}
