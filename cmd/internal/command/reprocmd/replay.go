package reprocmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"rift/checker"
	"rift/cmd/internal/command"
	"rift/harness/history"
	"rift/internal/base/cli/usage"
	"rift/internal/search/fix"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/regression"
	"rift/internal/search/replay"
	"rift/internal/search/trial"
	"rift/internal/search/trial/judge"
	"rift/internal/search/trial/runspec"
	"rift/internal/search/trial/suite"
)

// replayFlags are the flags of rift replay.
type replayFlags struct {
	repeatFlags
	debug      string
	gdbArgs    []string
	times      int
	timesGiven bool
	system     string
	as         string
	stopAt     string
	branches   int
	command    *suite.Command // the new build of one; may be nil
}

// maxBranches limits --branches.
const maxBranches = 1000

func (a app) replayCommand() *cobra.Command {
	var o replayFlags
	c := &cobra.Command{
		Use:   "replay DIR [-- COMMAND]",
		Short: "Rerun a failure, or find out whether a new build fixes it",
		Long: `Reruns the test in a run directory, with the programs that it tested and the same
faults, operations and options. It does not move the link store/latest.

A simulated run repeats byte for byte. If it does not, Rift names what differs on
this machine, or else the first system call that differs. On real nodes the
timing varies, so Rift reports how often the violation recurs.

--bin tests a fix. Rift runs the new program with the same seed, and with faults
around those of the run. Then it runs both programs with other timing, until the
old one has failed too often for chance to explain that the new one has not. A try
counts only if it reaches the work in which the old program failed. --system does
the same for a system file as it is now, which suits images and changed settings.

For the run of a command, a command after -- tests a fix. Rift builds it anew, and
compares it with the old build under many schedules, or tries all its crash states.

A replay executes the programs that are saved in DIR. If DIR was copied or
unpacked, Rift lists them, and asks first unless the simulation confines them.

Exit codes:
  0  with --bin, --system or a command: the violation is fixed
  1  the violation was reproduced, or the new build has any violation
  2  inconclusive: it was not reproduced, which may be chance, or the new build
     was not put to the same test
  3  a replay could not be run, or a simulated replay diverged`,
		Example: "  rift replay store/latest\n  rift replay store/latest --bin ./fixed\n  rift replay store/latest --times 10 --as ran\n  rift replay store/latest --stop-at violation\n  rift replay store/latest --debug\n  rift replay store/latest --branches 8",
		Args: func(c *cobra.Command, args []string) error {
			if before, _ := command.SplitAtDash(c); len(before) > 0 {
				args = before
			}
			return command.OneRun(c, args)
		},
		RunE: func(c *cobra.Command, args []string) (err error) {
			if o.timesGiven = c.Flags().Changed("times"); o.debug != "" {
				o.gdbArgs = args[1:]
			} else if c.ArgsLenAtDash() != 0 {
				if o.command, err = command.TakeCommand(c, o.store); err != nil {
					return err
				}
			}
			return a.replay(c.Context(), args[0], o)
		},
	}
	f := c.Flags()
	f.IntVar(&o.times, "times", 1, "number of replays (default: 1, or as many as it takes to test a fix)")
	command.HideDefault(c, "times")
	f.StringVar(&o.system, "system", "", "system file to test a fix with, instead of the copy that the run has saved")
	f.StringVar(&o.as, "as", replay.AsPlanned, "how to inject the faults: plan (as planned) or ran (on the nodes and at the times recorded)")
	f.StringVar(&o.stopAt, "stop-at", "", "stop a simulated replay at a time, such as 12.5s, or at the violation, and save each node's files and core files")
	f.StringVar(&o.debug, "debug", "", "open gdb on a `NODE` of a simulated replay, at the violation or at --stop-at; arguments after -- are for gdb")
	f.Lookup("debug").NoOptDefVal = replay.FailingNode
	f.IntVar(&o.branches, "branches", 0, "find when the violation of a simulated run became likely, with this many other seeds at each of up to 12 times, and compare it with runs that pass")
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
	if o.debug != "" {
		o.stopAt = cmp.Or(o.stopAt, replay.AtViolation)
	}
	if o.branches > 0 && (o.stopAt != "" || o.times > 1) {
		return usage.Errorf("--branches cannot be used together with --stop-at, --debug or --times")
	}
	if o.system != "" && (o.stopAt != "" || o.branches > 0) {
		return usage.Errorf("--system cannot be used together with --stop-at, --debug or --branches")
	}
	if err := usage.OneOf("--as", o.as, []string{replay.AsPlanned, replay.AsRan}); err != nil {
		return err
	}
	switch isCommand := history.LoadRecords(dir).Test.Exec != nil; {
	case !isCommand && o.command != nil:
		return usage.Errorf("%s is not the run of a command; test its fix with --bin, or with --system and its system file", dir)
	case isCommand && (o.branches > 0 || o.stopAt != "" && (o.command != nil || o.program != "")):
		return usage.Errorf("--branches does not apply to a command, nor --stop-at to its new build; `rift shrink` finds the delay that matters")
	case isCommand && o.command == nil && o.system != "":
		return usage.Errorf("invalid --system %s: must describe a command, as the run did", o.system)
	}
	run, spec, change, err := a.loadReplay(ctx, dir, o)
	if err != nil {
		return err
	}
	pool, err := a.poolFor(ctx, run, o.store)
	if err != nil {
		return err
	}
	defer pool.Close()
	r := replay.Replay{Pool: pool, Times: o.times, As: o.as}
	switch {
	case o.debug != "":
		return replay.Debug(ctx, a.Runner(run.Test.Cluster, o.store), run, spec, replay.Debugging{When: o.stopAt, Node: o.debug, Args: o.gdbArgs})
	case o.stopAt != "":
		return replay.Stop(ctx, a.Runner(run.Test.Cluster, o.store), run, spec, o.stopAt)
	case o.branches > 0:
		return a.conclude(checker.Invalid, r.Branch(ctx, run, spec, o.branches))
	case run.Test.Cluster == history.Simulated && o.as != replay.AsPlanned:
		return usage.Errorf("invalid --as %s: a simulated run can only be replayed as planned", o.as)
	case change == nil:
		return a.conclude(r.Run(ctx, run, spec))
	}
	if change.As, change.Adopt = o.as, regression.AdoptArgs(run, o.program); o.timesGiven {
		change.Tries = o.times
	}
	report := judge.Run(ctx, run, spec.Workload)
	change.Wanted = finding.ToFix(run, report)
	change.Shrunk = slices.ContainsFunc(finding.Of(run, report), func(f finding.Failure) bool { return f.Minimal && f.Shrunk == finding.Itself })
	pattern, err := replay.Pattern(run)
	if err != nil {
		return err
	}
	if change.Subject, err = regression.SubjectOf(ctx, pool, pattern, change.Wanted, o.command); err != nil {
		return err
	}
	return a.conclude(fix.Confirm(ctx, pool, *change))
}

// loadReplay reads a run in order to replay it. If the flags name another build than the run
// tested, it also returns the test of that fix.
func (a app) loadReplay(ctx context.Context, dir string, o replayFlags) (*history.Run, runspec.Spec, *fix.Comparison, error) {
	if o.program == "" && o.system == "" && o.command == nil || o.stopAt != "" || o.branches > 0 {
		run, spec, err := a.load(ctx, dir, o.repeatFlags)
		return run, spec, nil, err
	}
	flags := o.repeatFlags
	_, _, gone := runspec.LoadSame(dir, "")
	if gone == nil { // it runs as a control, so it needs consent too
		flags.program = ""
	}
	run, spec, err := a.load(ctx, dir, flags)
	if err != nil || o.system == "" && o.command == nil && runspec.IsSameBuild(run, o.program) {
		return run, spec, nil, err
	}
	change := &fix.Comparison{Run: run, New: trial.Build{SystemFile: cmp.Or(o.system, run.Test.SystemFile), Program: o.program}}
	change.New.Origin = runspec.OriginOf(run).ForOtherBuild()
	if run.Test.Exec != nil { // it must not get a file that the fix has removed
		change.New, change.Command = trial.Build{Program: o.program}, cmp.Or(o.command, new(suite.Command)).Args
	}
	if _, err := replay.Of(run.Test, change.New).Spec(); err != nil {
		return nil, spec, nil, usage.Wrap(err)
	}
	if gone != nil {
		fmt.Fprintf(a.Err, "rift: warning: there is no old build to compare with: %v\n", gone)
	} else {
		change.Old = new(trial.BuildOf(spec))
	}
	return run, spec, change, nil
}
