package replay

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/cli/usage"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/trial"
	"rift/internal/search/trial/judge"
	"rift/internal/search/trial/runspec"
)

// maxSeeds is how many seeds the simulation tries in order to reproduce a run on real nodes.
const maxSeeds = 5

// InSimulation repeats a run from real nodes in the simulation, with the faults as recorded, to see
// whether it reproduces the same violation. If the run had no rate limit, o.Rate is used. The
// verdict covers all seeds tried.
func InSimulation(ctx context.Context, p *trial.Pool, dir string, o runspec.Options) (checker.Verdict, error) {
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
		NoteOtherProgram(p.Err, run, o.Program, "node.wasm")
	} else if _, s, err = runspec.LoadSame(dir, o.Program); err != nil {
		return checker.Unknown, err
	}
	first := trial.Trial{Test: simulable(p.Err, run, o), Build: trial.Build{Program: s.Program}, Store: p.Store, Repeat: trial.Repeat{IfNew: true}}
	if first.Test.Date, err = o.Date.For(first.Test, s.System); err != nil {
		return checker.Unknown, err
	}
	if _, err := first.Spec(); err != nil {
		return checker.Unknown, usage.Errorf("--from: %s: %w", dir, err)
	}
	verdict, found, err := trySeeds(ctx, p, first, wanted)
	switch {
	case err != nil && ctx.Err() != nil:
		fmt.Fprintln(p.Out, "interrupted")
		return checker.Unknown, nil
	case err != nil:
		return checker.Unknown, err
	case found != "":
		fmt.Fprintf(p.Out, "the simulation reproduced the violation in %s\n", dir)
		for _, command := range []string{"replay", "shrink"} {
			_ = terminal.PrintCommand(p.Out, "  ", shell.Rift(command, found))
		}
	case len(wanted) == 0 && verdict != checker.Invalid:
		fmt.Fprintf(p.Out, "neither %s nor the simulation has a violation\n", dir)
	case len(wanted) > 0:
		fmt.Fprintf(p.Out, "the simulation did not reproduce %s in %d seeds\n", dir, maxSeeds)
	}
	return verdict, nil
}

// trySeeds runs a trial with consecutive seeds, until it has one of some symptoms. It returns the
// verdict of all of them, and the directory of that run. Without symptoms, one seed is enough.
func trySeeds(ctx context.Context, p *trial.Pool, first trial.Trial, wanted []finding.Symptom) (_ checker.Verdict, found string, _ error) {
	var verdicts []checker.Verdict
	seeds := maxSeeds
	if len(wanted) == 0 {
		seeds = 1
	}
	for made, err := range p.All(ctx, seeds, first.WithLaterSeed) {
		if err == nil {
			err = history.PointLatest(p.Store, made.Dir)
		}
		if err != nil {
			return checker.Unknown, "", err
		}
		one := compare(made, wanted)
		p.Print(func() { fmt.Fprintf(p.Out, "seed %d: %s\n", made.Run.Test.Seed, describe(one)) })
		if verdicts = append(verdicts, made.Report.Verdict); one.Reproduced {
			return checker.Invalid, made.Dir, nil
		}
	}
	return checker.Merge(verdicts...), "", nil
}

// simulable adapts the test of a run on real nodes to the simulation. It drops the kinds of fault
// that the simulation lacks, and prints which.
func simulable(warnings io.Writer, run *history.Run, o runspec.Options) history.Test {
	ran := runspec.RanPlan(run)
	if o.Engine != history.Native {
		ran = runspec.TimedPlan(run) // WebAssembly nodes have no file calls or log lines to wait for
	}
	plan, missing := runspec.SimulablePlan(ran, o.Engine)
	if len(missing) > 0 {
		fmt.Fprintf(warnings, "rift: skipping faults that the simulation does not support: %s\n", strings.Join(missing, ", "))
	}
	t := run.Test
	t.Nemesis, t.Swarm, t.Plan, t.Cluster, t.Engine = nil, false, plan, history.Simulated, o.Engine
	t.Liveness = 0 // the simulation has no liveness phase
	t.Rate = cmp.Or(t.Rate, o.Rate)
	return t
}
