package replay

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"rift/checker"
	"rift/harness/history"
	"rift/harness/sim"
	"rift/internal/cli/shell"
	"rift/internal/cli/terminal"
	"rift/internal/cli/usage"
	"rift/internal/harness/finding"
	"rift/internal/harness/judge"
	"rift/internal/harness/runner"
	"rift/internal/harness/runspec"
)

// maxSeeds is how many seeds the simulation tries in order to reproduce a run on real nodes.
const maxSeeds = 5

// InSimulation repeats a run from real nodes in the simulation, with the faults as recorded, to see
// whether it reproduces the same violation. If the run had no rate limit, o.Rate is used. The
// verdict covers all seeds tried.
func InSimulation(ctx context.Context, r runner.Runner, dir string, o runspec.Options) (checker.Verdict, error) {
	run, s, err := runspec.Load(dir, o.Program)
	if err != nil {
		return checker.Unknown, err
	}
	if run.Test.Cluster == history.Simulated {
		return checker.Unknown, usage.Errorf("--from: %s is already a simulated run; repeat it with `rift replay %s`", dir, shell.Quote(dir))
	}
	wanted := finding.Symptoms(judge.Run(ctx, run, s.Workload))
	o.System, o.Workload = cmp.Or(run.Test.SystemFile, run.Test.System), run.Test.Workload
	if err := o.FillForSimulation(); err != nil {
		return checker.Unknown, err
	}
	if o.Engine != history.Native {
		r.NoteOtherProgram(run, o.Program, "node.wasm")
	} else if _, s, err = runspec.LoadSame(dir, o.Program); err != nil {
		return checker.Unknown, err
	}
	if s, err = runspec.FromTest(simulable(r, run, o), s.Program); err != nil {
		return checker.Unknown, usage.Errorf("--from: %s: %w", dir, err)
	}
	program, err := runner.LoadProgram(ctx, o.Engine, o.Program)
	if err != nil {
		return checker.Unknown, err
	}
	defer program.Close(context.WithoutCancel(ctx))
	var verdicts []checker.Verdict
	for range maxSeeds {
		made, err := r.Quiet().Simulate(ctx, s, program, sim.Early{})
		if err != nil {
			return checker.Unknown, err
		}
		one := compare(made, wanted)
		if ctx.Err() != nil && !one.Reproduced {
			fmt.Fprintf(r.Out, "seed %d: interrupted\n", s.Test.Seed)
			return checker.Unknown, nil
		}
		fmt.Fprintf(r.Out, "seed %d: %s\n", s.Test.Seed, describe(one))
		verdicts = append(verdicts, made.Report.Verdict)
		if one.Reproduced {
			fmt.Fprintf(r.Out, "the simulation reproduced the violation in %s\n", dir)
			for _, command := range []string{"replay", "shrink"} {
				_ = terminal.PrintCommand(r.Out, "  ", shell.Rift(command, made.Dir))
			}
			return checker.Merge(verdicts...), nil
		}
		if made.Report.Verdict != checker.Invalid && len(wanted) == 0 {
			fmt.Fprintf(r.Out, "neither %s nor the simulation has a violation\n", dir)
			return checker.Merge(verdicts...), nil
		}
		s.Test.Seed++
	}
	fmt.Fprintf(r.Out, "the simulation did not reproduce %s in %d seeds\n", dir, maxSeeds)
	return checker.Merge(verdicts...), nil
}

// byTime returns a run whose faults did not wait for events, since WebAssembly nodes have no file
// calls or log lines to wait for. Faults that mean nothing without their call are left out.
func byTime(run *history.Run) *history.Run {
	timed := *run
	timed.Evidence = slices.Clone(run.Evidence)
	for i := range timed.Evidence {
		timed.Evidence[i].Event = nil
	}
	timed.Plan.Faults = slices.DeleteFunc(slices.Clone(run.Plan.Faults), func(f history.PlannedFault) bool {
		return f.Trigger.AtStart() || f.Args["op"] == "call" || f.Args["mode"] == "call"
	})
	return &timed
}

// simulable adapts the test of a run on real nodes to the simulation. It drops the kinds of fault
// that the simulation lacks, and prints which.
func simulable(r runner.Runner, run *history.Run, o runspec.Options) history.Test {
	ran := runspec.RanPlan(run)
	if o.Engine != history.Native {
		ran = runspec.RanPlan(byTime(run))
	}
	plan, missing := runspec.SimulablePlan(ran, o.Engine)
	if len(missing) > 0 {
		fmt.Fprintf(r.Err, "rift: skipping faults that the simulation does not support: %s\n", strings.Join(missing, ", "))
	}
	t := run.Test
	t.Nemesis, t.Swarm, t.Plan, t.Engine = nil, false, plan, o.Engine
	t.Liveness = 0 // the simulation has no liveness phase
	if t.Rate == 0 {
		t.Rate = o.Rate
	}
	return t
}
