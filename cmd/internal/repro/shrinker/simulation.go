package shrinker

import (
	"context"
	"fmt"

	"rift/checker"
	"rift/cmd/internal/check/judge"
	"rift/cmd/internal/run/runner"
	"rift/cmd/internal/run/runspec"
	"rift/harness/shrink"
	"rift/harness/sim"
	"rift/internal/cli/interrupt"
	"rift/internal/cli/shell"
	"rift/internal/cli/usage"
	"rift/reports/store"
)

// InSimulation shrinks a simulated run, down to individual operations, then saves the smallest run
// and returns its verdict. If the context is cancelled, it uses the smallest run so far.
func (s *Shrinker) InSimulation(ctx context.Context) (checker.Verdict, error) {
	program, err := runner.LoadProgram(ctx, s.spec.Test.Engine, s.spec.Program)
	if err != nil {
		return checker.Unknown, err
	}
	defer program.Close(context.WithoutCancel(ctx))
	planned, ran, err := s.starts()
	if err != nil {
		return checker.Unknown, err
	}
	if planned.Ops, err = s.run.Invoked(); err != nil {
		return checker.Unknown, usage.Wrap(err)
	}
	ran.Ops = planned.Ops
	result, err := s.search(ctx, shrink.Search{Seeds: s.Seeds}, func(ctx context.Context, candidate runspec.Spec) (judge.Outcome, error) {
		run, report, err := s.Runner.TrySimulated(ctx, candidate, program)
		return judge.Outcome{Run: run, Report: report}, err
	}, planned, ran)
	if err != nil {
		return checker.Unknown, err
	}
	defer interrupt.Allow(ctx, interrupt.SaveTime)()
	smallest, err := s.specOf(result.Case)
	if err != nil {
		return checker.Unknown, err
	}
	made, err := s.Runner.Quiet().Simulate(context.WithoutCancel(ctx), smallest, program, sim.Early{})
	if err != nil {
		return checker.Unknown, err
	}
	if !s.shows(made) {
		return checker.Unknown, fmt.Errorf("the simulation is not deterministic: %s has %v, but the same trial had %s",
			made.Dir, store.Violations(made.Report), s.wanted)
	}
	s.print(result, made, shell.Rift("adopt", made.Dir))
	return made.Report.Verdict, nil
}
