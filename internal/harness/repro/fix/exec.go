package fix

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/cli/plural"
	"rift/internal/cli/shell"
	"rift/internal/cli/terminal"
	"rift/internal/cli/usage"
	"rift/internal/harness/repro/replay"
	"rift/internal/harness/runspec"
	"rift/internal/harness/search/commands"
	"rift/internal/harness/trial"
)

// maxExecTries limits the schedules with which the fix of a flaky test is tried by default.
const maxExecTries = 300

// ConfirmExec is like [Confirm] for the run of a command. programs are those of the new build, and
// c.Old must not be nil. A check must pass in all crash states of the new build, whose calls may
// differ. A test must pass under schedules that make the old build fail often enough.
func ConfirmExec(ctx context.Context, p *trial.Pool, c Comparison, programs []history.Exec) (checker.Verdict, error) {
	old := c.Run.Test.Exec
	at := slices.IndexFunc(programs, func(e history.Exec) bool { return e.Name == old.Name || len(programs) == 1 })
	switch {
	case len(c.Symptoms) == 0:
		return checker.Unknown, usage.Errorf("%s: the run has no violation, so there is nothing to fix", c.Run.Dir)
	case at < 0:
		return checker.Unknown, usage.Errorf("the command does not run the tests of %s, which is what failed in %s", old.Name, c.Run.Dir)
	}
	e := programs[at]
	e.Name, e.Check, e.Passes, e.Broken, e.Ignored = old.Name, cmp.Or(e.Check, old.Check), old.Passes, old.Broken, old.Ignored
	e.Only = old.Only
	test := c.testSchedules
	if e.Check != "" {
		test = c.testStates
	}
	result, err := test(ctx, p, e)
	if err != nil || ctx.Err() != nil {
		return checker.Unknown, err
	}
	p.Print(func() {
		if result.Dir != "" {
			_ = terminal.PrintCommand(p.Out, "the failing run: ", shell.Rift("report", result.Dir, "--format", "summary")) // like the other lines
		}
		fmt.Fprintf(p.Out, "%s  %s\n", result.Outcome.headline(), terminal.Escape(result.Reason))
	})
	return result.Outcome.Verdict(), nil
}

// failedWith keeps a failing run of the new build, and returns the result that it stands for.
func failedWith(ctx context.Context, p *trial.Pool, t trial.Trial, outcome Outcome, reason string) (Result, error) {
	made, err := p.Keep(ctx, t)
	return Result{Outcome: outcome, Reason: reason + " " + made.Report.Reason, Dir: made.Dir}, err
}

// testSchedules runs both builds with the run's seed and those after it. Every other try holds
// threads only where the run did, if it names such places.
func (c Comparison) testSchedules(ctx context.Context, p *trial.Pool, e history.Exec) (Result, error) {
	var tries, passed, oldFailed int
	for ; tries < cmp.Or(c.Tries, maxExecTries) && (c.Tries > 0 || passed < simulatedTries || oldFailed < simulatedProof); tries++ {
		p.Showf("try %d: the old build has failed %s", tries+1, plural.Count(oldFailed, "time"))
		was, old := replay.Of(c.Run.Test, *c.Old).WithLaterSeed(tries), *c.Run.Test.Exec
		if was.Test.Exec = &old; tries > 0 {
			old.Delays = nil
		}
		if tries%2 == 1 && was.Test.NamesHolds() {
			was.Test.Holds = nil
		}
		now := replay.Of(was.Test, c.New)
		e.Delays, now.Test.Exec = old.Delays, &e
		made, err := p.Run(ctx, now)
		if err != nil {
			return Result{}, err
		}
		switch trial.Classify(made.Report, c.Symptoms) {
		case trial.Failed:
			return failedWith(ctx, p, now, NotFixed, fmt.Sprintf("The new build fails in try %d.", tries+1))
		case trial.Inconclusive:
			continue
		}
		if made, err = p.Run(ctx, was); err != nil {
			return Result{}, err
		}
		if passed++; trial.Classify(made.Report, c.Symptoms) == trial.Failed {
			oldFailed++
		}
	}
	reason := fmt.Sprintf("The new build passed %d of %s, and the old one failed under %d of those.", passed, plural.Count(tries, "schedule"), oldFailed)
	if oldFailed < proof {
		return Result{Outcome: Unknown, Reason: reason + " That may be chance; shrink the run first, or raise --times."}, nil
	}
	return Result{Outcome: Fixed, Reason: reason}, nil
}

// testStates tries the crash states of the new build, until one has the run's violation.
func (c Comparison) testStates(ctx context.Context, p *trial.Pool, e history.Exec) (Result, error) {
	t := c.Run.Test
	plan, err := commands.Survey(ctx, p, runspec.Options{Name: replay.Name, Seed: t.Seed, Disk: t.Disk, Date: runspec.Date{Time: replay.Of(t, c.New).Test.Date}}, []history.Exec{e})
	if err != nil {
		return Result{}, err
	}
	var other *trial.Trial
	var tried, valid int
	for i, ok := plan.States.Next(0); ok; i, ok = plan.States.Next(i + 1) {
		p.Showf("crash state %d of %d", i+1, plan.States.Len())
		now := replay.Of(plan.States.Test(i), c.New)
		made, err := p.Run(ctx, now)
		if err != nil {
			return Result{}, err
		}
		switch tried++; trial.Classify(made.Report, c.Symptoms) {
		case trial.Failed:
			return failedWith(ctx, p, now, NotFixed, "The new build still fails.")
		case trial.FailedOtherwise:
			other = cmp.Or(other, &now)
		case trial.Passed:
			valid++
		}
		plan.States.Learn(i, made.Run, made.Report.Verdict == checker.Invalid)
	}
	reason := fmt.Sprintf("The new build passed %d of %s and disk errors.", valid, plural.Count(tried, "crash state"))
	switch {
	case other != nil:
		return failedWith(ctx, p, *other, OtherViolation, reason+" It fails in another way:")
	case valid < tried:
		return Result{Outcome: Unknown, Reason: reason + " The others have no verdict."}, nil
	}
	return Result{Outcome: Fixed, Reason: reason}, nil
}
