// Package replay repeats recorded runs, to see whether they reproduce the same violation.
package replay

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/harness/shrink"
	"rift/harness/sim"
	"rift/harness/sim/native"
	"rift/internal/base/build"
	"rift/internal/cli/interrupt"
	"rift/internal/cli/plural"
	"rift/internal/cli/shell"
	"rift/internal/cli/terminal"
	"rift/internal/cli/usage"
	"rift/internal/harness/finding"
	"rift/internal/harness/judge"
	"rift/internal/harness/runner"
	"rift/internal/harness/runspec"
	"rift/nemesis"
	"rift/reports/store"
)

// The faults that a replay injects.
const (
	AsPlanned = "plan" // as planned: "leader" is the leader at that time; see also ByEvents
	AsRan     = "ran"  // as recorded: on the same nodes, at the same times
)

// Name is the name of the tests that repeat another.
const Name = store.ReplayName

// Replay repeats a run several times.
type Replay struct {
	Runner runner.Runner // on the run's kind of cluster; the replays themselves are quiet
	Times  int
	As     string // AsPlanned or AsRan
}

// OnNodes repeats a run on real nodes, on the same kind of cluster. The verdict is invalid if a
// replay reproduces the violation, and unknown otherwise.
func (r Replay) OnNodes(ctx context.Context, run *history.Run, s runspec.Spec) (checker.Verdict, error) {
	report := judge.Run(ctx, run, s.Workload)
	wanted := finding.Symptoms(report)
	if len(wanted) == 0 {
		return checker.Unknown, usage.Errorf("%s: the run has no violation to reproduce", run.Dir)
	}
	s, err := withFaults(s, run, r.As)
	if err != nil {
		return checker.Unknown, err
	}
	r.noteOtherBuild(run)
	r.warnOfOtherOperations(run, s)
	defer r.announceProgram(run)()
	fmt.Fprintf(r.Runner.Out, "replaying %s %s on %s (--as %s), looking for %s\n",
		run.Dir, plural.Count(r.Times, "time"), run.Test.Cluster, r.As, wanted[0].Violation)
	all := history.Replays{As: r.As, Cluster: run.Test.Cluster, Wanted: store.Violations(report)}
	s.Test.Name = Name
	p := newProgress(r, run)
	defer p.end()
	for i := 1; i <= r.Times && ctx.Err() == nil; i++ {
		p.begin(i)
		quiet := quiet(r.Runner)
		quiet.OnStatus = p.observe
		made, err := quiet.Make(ctx, s)
		if err != nil {
			return checker.Unknown, fmt.Errorf("replay %d of %d: %w", i, r.Times, err)
		}
		if ctx.Err() != nil {
			break // an interrupted replay does not count
		}
		one := compare(made, wanted)
		all.Replays = append(all.Replays, one)
		p.ended(one, r.line(i, one, made.Run))
	}
	p.end()
	return r.write(context.WithoutCancel(ctx), run, all)
}

// Simulated repeats a simulated run, and compares the records byte for byte. A difference is an
// error, unless this machine's differences explain it. The verdict is as for OnNodes.
func (r Replay) Simulated(ctx context.Context, run *history.Run, s runspec.Spec) (checker.Verdict, error) {
	program, err := runner.LoadProgram(ctx, s.Test.Engine, s.Program)
	if err != nil {
		return checker.Unknown, err
	}
	defer program.Close(context.WithoutCancel(ctx))
	r.noteOtherBuild(run)
	r.noteUnsaved(run)
	defer r.announceProgram(run)()
	began := time.Now()
	report := judge.Run(ctx, run, s.Workload)
	all := history.Replays{As: r.As, Cluster: run.Test.Cluster, Wanted: store.Violations(report)}
	s.Test.Name = Name
	s.Replayed = true
	p := newProgress(r, run)
	defer p.end()
	for i := 1; i <= r.Times && ctx.Err() == nil; i++ {
		p.begin(i)
		var early sim.Early
		if sim.EndedEarly(run.Phases) { // the run was part of a search
			early = runner.EarlyEnd(s)
		}
		made, err := quiet(r.Runner).Simulate(ctx, s, program, early)
		if err != nil {
			return checker.Unknown, fmt.Errorf("replay %d of %d: %w", i, r.Times, err)
		}
		if ctx.Err() != nil {
			break // an interrupted replay cannot be compared
		}
		one := compare(made, finding.Symptoms(report))
		all.Replays = append(all.Replays, one)
		changed := native.Changed(run.Simulation.Depends, history.LoadSimulation(made.Dir).Depends)
		if err := checkIdentical(run, one, build.Version()); err != nil {
			harmless := run.Test.Engine == history.Native && runner.SameRecords(run, made.Dir)
			if changed == "" && !harmless || len(all.Wanted) == 0 || len(run.Problems) > 0 {
				return checker.Unknown, fmt.Errorf("replay %d of %d: %w", i, r.Times, err)
			}
			p.end()
			return r.elsewhere(ctx, run, s, made, changed)
		}
		p.ended(one, fmt.Sprintf("replay %d of %d: byte-identical; %s", i, r.Times, describe(one)))
	}
	p.end()
	fmt.Fprintf(r.Runner.Out, "%s in %.1f s\n", plural.Count(len(all.Replays), "replay"), time.Since(began).Seconds())
	return r.write(context.WithoutCancel(ctx), run, all)
}

// quiet returns the runner for the replays. The "latest" link stays on the run that they repeat.
func quiet(r runner.Runner) runner.Runner {
	r.KeepLatest = true
	return r.Quiet()
}

// line describes the replay with the given number, which was recorded as made.
func (r Replay) line(number int, one history.Replay, made *history.Run) string {
	line := fmt.Sprintf("replay %d of %d: %s", number, r.Times, describe(one))
	if n := unfired(made); n > 0 && !one.Reproduced {
		line += fmt.Sprintf(" (%s never fired)", plural.Count(n, "trigger"))
	}
	return line
}

// AtViolation is the value of --stop-at that stands for the moment just before the first violation.
const AtViolation = "violation"

// Stop repeats a run of unmodified programs up to a time or [AtViolation], and saves the state of
// its nodes.
func (r Replay) Stop(ctx context.Context, run *history.Run, s runspec.Spec, when string) error {
	if run.Test.Engine != history.Native {
		return usage.Errorf("--stop-at needs a run of `rift sim` with a system file or with --engine native; for this one, try `%s`",
			shell.Rift("sim", "--engine", history.Native, "--from", run.Dir))
	}
	at, err := time.ParseDuration(when)
	if when == AtViolation {
		var found bool
		if at, _, found = runner.FirstViolation(run, judge.Run(ctx, run, s.Workload)); !found {
			return usage.Errorf("--stop-at %s: the run has no violation that names an operation; give a time instead, such as 12.5s", when)
		}
	} else if err != nil || at <= 0 {
		return usage.Errorf("invalid --stop-at %q: must be %s, or a time of the run such as 12.5s", when, AtViolation)
	}
	r.noteOtherBuild(run)
	return r.Runner.Stop(ctx, s, run, at)
}

// withFaults returns the spec with the faults of a run, as they were planned or as they ran.
func withFaults(s runspec.Spec, run *history.Run, as string) (runspec.Spec, error) {
	if as == AsPlanned {
		if len(run.Plan.Streams) == 0 {
			return s, usage.Errorf("%s: %s has no plan%s", run.Dir, history.PlanFile, runspec.FirstProblem(run))
		}
		faults, err := ByEvents(run)
		if faults == nil {
			s.Recorded = runspec.PlannedFaults(run)
			return s, err
		}
		c := inRounds(faults, run)
		faults = c.AllFaults()
		s, err = withPlan(s, run, nemesis.Text(faults), c.Time)
		s.Recorded = faults // the text lacks their seeds
		return s, err
	}
	return withPlan(s, run, runspec.RanPlan(run), Length(run))
}

// withPlan returns the spec of a run whose faults are replaced by a plan with their recorded times.
func withPlan(s runspec.Spec, run *history.Run, plan string, length time.Duration) (runspec.Spec, error) {
	t := run.Test
	t.Nemesis, t.Swarm, t.Plan, t.Time = nil, false, plan, history.Duration(length)
	return runspec.FromTest(t, s.Program)
}

// noteOtherBuild prints a note if another build of rift recorded the run.
func (r Replay) noteOtherBuild(run *history.Run) {
	if run.Test.Version != build.Version() {
		fmt.Fprintf(r.Runner.Err, "rift: note: %s\n", otherBuild(run, build.Version()))
	}
}

// noteUnsaved prints a note if a run from elsewhere has read files that its directory lacks.
func (r Replay) noteUnsaved(run *history.Run) {
	const few = 6
	saved, _ := native.SavedFiles(run.Dir) // the simulation reports a damaged record
	if paths := saved.Unsaved(); len(paths) > 0 && !runspec.MadeHere(run) {
		fmt.Fprintf(r.Runner.Err, "rift: note: the run did not save %s because of secrets or size, so the replay uses this machine's, such as %s\n",
			plural.Count(len(paths), "file"), terminal.Escape(strings.Join(paths[:min(few, len(paths))], ", ")))
	}
}

// warnOfOtherOperations prints a warning if this build generates different operations from the
// run's seed.
func (r Replay) warnOfOtherOperations(run *history.Run, s runspec.Spec) {
	version := run.Test.Version
	if version == "" {
		version = "an unknown build"
	}
	now := s.Plan().Streams
	for i, stream := range run.Plan.Streams {
		if i < len(now) && now[i].Digest != stream.Digest {
			fmt.Fprintf(r.Runner.Err, "rift: this build (%s) generates different operations for the %s phase than %s did\n",
				build.Version(), stream.Phase, version)
		}
	}
}

// compare checks whether a run reproduced one of the wanted symptoms.
func compare(made judge.Outcome, wanted []finding.Symptom) history.Replay {
	return history.Replay{
		Dir: made.Dir, Verdict: made.Report.Verdict.String(), Violations: store.Violations(made.Report),
		Reproduced: Classify(made.Report, wanted) == Failed,
	}
}

// describe is the outcome of a replay in a sentence.
func describe(r history.Replay) string {
	var shown []string
	for _, v := range r.Violations {
		shown = append(shown, v.String())
	}
	switch {
	case r.Reproduced:
		return fmt.Sprintf("reproduced: %s; %s", strings.Join(shown, ", "), r.Dir)
	case len(shown) > 0:
		return fmt.Sprintf("not reproduced, but found a different violation: %s; %s", strings.Join(shown, ", "), r.Dir)
	}
	return fmt.Sprintf("not reproduced: %s; %s", r.Verdict, r.Dir)
}

// write computes the reproduction rate, and saves it in the original run's directory and report.
func (r Replay) write(ctx context.Context, run *history.Run, all history.Replays) (checker.Verdict, error) {
	defer interrupt.Allow(ctx, interrupt.SaveTime)()
	for _, one := range all.Replays {
		if one.Reproduced {
			all.Hits++
		}
	}
	all.RateLow, all.RateHigh = shrink.Wilson(all.Hits, len(all.Replays))
	if err := history.WriteJSON(filepath.Join(run.Dir, history.ReplaysFile), all); err != nil {
		return checker.Unknown, err
	}
	if _, err := judge.Folder(ctx, run.Dir, false); err != nil {
		return checker.Unknown, err
	}
	fmt.Fprintln(r.Runner.Out, all.Summary())
	fmt.Fprintln(r.Runner.Out, "report", filepath.Join(run.Dir, history.ReportFile))
	if all.Hits == 0 {
		return checker.Unknown, nil
	}
	return checker.Invalid, nil
}
