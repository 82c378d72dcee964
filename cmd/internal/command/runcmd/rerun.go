package runcmd

import (
	"cmp"
	"fmt"

	"github.com/spf13/cobra"

	"rift/cmd/internal/command"
	"rift/harness/history"
	"rift/harness/sim"
	"rift/internal/base/cli/usage"
	"rift/internal/search/trial"
	"rift/internal/search/trial/rerun"
	"rift/internal/search/trial/runner"
	"rift/internal/search/trial/runspec"
	"rift/internal/search/trial/suite"
)

// rerun runs the command line that a report has printed for a run, on a kind of cluster.
func (a app) rerun(c *cobra.Command, o *simFlags, cluster string) error {
	ctx := c.Context()
	line, spec, err := a.readLine(c, o, cluster)
	if err != nil {
		return err
	}
	if cluster == history.Simulated {
		r, early := a.Runner(cluster, o.store), sim.Early{}
		if r.Expected = line.Build; line.EndsEarly {
			early = runner.EarlyEnd(spec)
		}
		if err := a.reachEngine(ctx, spec.Test.Engine); err != nil {
			return err
		}
		return a.simulate(ctx, r, spec, early)
	}
	cluster = runner.ClusterFor(cluster, spec.System)
	if done, err := a.ReachNodes(ctx, cluster); done || err != nil {
		return err
	}
	fmt.Fprintln(a.Err, "rift: note: on real nodes the timing varies, so a failure may take several tries")
	r := a.Runner(cluster, o.store)
	r.Expected = line.Build
	made, err := r.Make(ctx, spec)
	if err == nil {
		a.Conclude(made.Report.Verdict)
	}
	return err
}

// readLine returns the line that the flags belong to, and its test with the user's current files.
func (a app) readLine(c *cobra.Command, o *simFlags, cluster string) (line rerun.Line, spec runspec.Spec, err error) {
	_, words := command.SplitAtDash(c)
	if line, err = rerun.Parse(c.Flags(), words); err != nil {
		return line, spec, err
	}
	if err := cmp.Or(checkCluster(c.Flags(), cluster), o.test.ReadFiles()); err != nil {
		return line, spec, err
	}
	t := line.Test
	switch simulated := t.Cluster == history.Simulated; {
	case simulated && cluster != history.Simulated:
		return line, spec, usage.Errorf("--%s describes a simulated run, which only `rift sim` can repeat", rerun.RestFlag)
	case !simulated && cluster == history.Simulated:
		return line, spec, usage.Errorf("--%s describes a run on real nodes, which only `rift run` can repeat", rerun.RestFlag)
	case t.Exec != nil:
		t, err = a.buildLine(c, o, line)
	default:
		err = command.TakeSystem(c, &o.test.System)
		t.System = o.test.System
	}
	if err != nil {
		return line, spec, err
	}
	if o.test.PlanFile != "" {
		t.Plan, t.Written, t.Nemesis, t.Swarm = o.test.Plan, o.test.Written, nil, false
	}
	if o.test.OpsFile != "" {
		t.Ops = o.test.Ops
	}
	if c.Flags().Changed("date") {
		t.Date = o.test.Date.Time
	}
	spec, err = trial.Trial{Test: t, Build: trial.Build{Program: o.test.Program}}.Spec()
	spec.PlanFile, spec.OpsFile = o.test.PlanFile, o.test.OpsFile
	return line, spec, err
}

// buildLine builds the command of a line, and returns the line's test with its program.
func (a app) buildLine(c *cobra.Command, o *simFlags, line rerun.Line) (history.Test, error) {
	given, err := command.TakeCommand(c, o.store)
	if err != nil {
		return line.Test, err
	}
	programs, err := a.build(c.Context(), line.Command(*cmp.Or(given, &suite.Command{Store: o.store})))
	if err != nil {
		return line.Test, err
	}
	return rerun.WithProgram(line.Test, programs)
}
