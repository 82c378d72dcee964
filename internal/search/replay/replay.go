// Package replay repeats recorded runs, to see whether they reproduce the same violation.
package replay

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/harness/shrink"
	"rift/harness/sim"
	"rift/harness/sim/native"
	"rift/internal/base/build"
	"rift/internal/base/cli/interrupt"
	"rift/internal/base/cli/plural"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/cli/usage"
	"rift/internal/base/lists"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/trial"
	"rift/internal/search/trial/judge"
	"rift/internal/search/trial/runspec"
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

// Of returns the trial of a test that repeats another, on a build.
func Of(t history.Test, b trial.Build) trial.Trial {
	if t.Name = Name; !b.Origin.Files.Exact {
		t.Date = runspec.DateForOtherBuild(t, b.SystemFile)
	}
	return trial.Trial{Test: t, Build: b}
}

// Repetition returns the trial that repeats a run on a build. On real nodes, as is [AsPlanned] or
// [AsRan].
func Repetition(run *history.Run, b trial.Build, as string) (trial.Trial, error) {
	t := Of(run.Test, b)
	plan, length := runspec.RanPlan(run), runspec.RanLength(run)
	switch {
	case run.Test.Cluster == history.Simulated:
		return t, nil
	case as == AsRan:
	case len(run.Plan.Streams) == 0:
		return t, usage.Errorf("%s: %s has no plan%s", run.Dir, history.PlanFile, runspec.FirstProblem(run))
	default:
		faults, err := ByEvents(run)
		if faults == nil {
			t.Faults = runspec.PlannedFaults(run)
			return t, err
		}
		c := inRounds(faults, run)
		t.Faults = c.AllFaults() // the text lacks their seeds
		plan, length = nemesis.Text(t.Faults), c.Time
	}
	t.Test.Nemesis, t.Test.Swarm, t.Test.Plan, t.Test.Time = nil, false, plan, history.Duration(length)
	return t, nil
}

// Replay repeats a run several times.
type Replay struct {
	Pool  *trial.Pool // on the run's kind of cluster
	Times int
	As    string // AsPlanned or AsRan
}

// Run repeats a run on the same kind of cluster. The verdict is invalid if a replay reproduces the
// violation, and unknown otherwise. A simulated run must repeat byte for byte, unless this
// machine's differences explain that it does not.
func (r Replay) Run(ctx context.Context, run *history.Run, s runspec.Spec) (checker.Verdict, error) {
	report, simulated := judge.Run(ctx, run, s.Workload), run.Test.Cluster == history.Simulated
	wanted := finding.Symptoms(report)
	if len(wanted) == 0 && !simulated {
		return checker.Unknown, usage.Errorf("%s: the run has no violation to reproduce", run.Dir)
	}
	t, err := Repetition(run, trial.BuildOf(s), r.As)
	if err != nil {
		return checker.Unknown, err
	}
	t.Store, t.EndEarly = r.Pool.Store, sim.EndedEarly(run.Phases) // as in a search
	noteOtherBuild(r.Pool.Err, run)
	defer r.announceProgram(run)()
	if simulated {
		r.noteUnsaved(run)
	} else {
		r.warnOfOtherOperations(run, t)
		fmt.Fprintf(r.Pool.Out, "replaying %s %s on %s (--as %s), looking for %s\n",
			run.Dir, plural.Count(r.Times, "time"), run.Test.Cluster, r.As, wanted[0].Violation)
	}
	began := time.Now()
	all := history.Replays{As: r.As, Cluster: run.Test.Cluster, Wanted: store.Violations(report)}
	different, err := r.repeat(ctx, run, t, wanted, &all)
	switch {
	case err != nil:
		return checker.Unknown, fmt.Errorf("replay %d of %d: %w", len(all.Replays)+1, r.Times, err)
	case different != nil:
		return r.elsewhere(ctx, run, t.Build, *different, report)
	case simulated:
		fmt.Fprintf(r.Pool.Out, "%s in %.1f s\n", plural.Count(len(all.Replays), "replay"), time.Since(began).Seconds())
	}
	return r.write(context.WithoutCancel(ctx), run, all)
}

// repeat runs the replays, and adds them to all. It stops at a simulated one that differs from the
// run, and returns that if there is an explanation.
func (r Replay) repeat(ctx context.Context, run *history.Run, t trial.Trial, wanted []finding.Symptom, all *history.Replays) (different *trial.Outcome, _ error) {
	r.Pool.Showf("replay 1 of %d", r.Times)
	for made, err := range r.Pool.All(ctx, r.Times, func(int) trial.Trial { return t }) {
		if ctx.Err() != nil {
			break // an interrupted replay does not count
		} else if err != nil {
			return nil, err
		}
		one := compare(made, wanted)
		line := describe(one)
		if n := unfired(made.Run); run.Test.Cluster == history.Simulated {
			if err := checkIdentical(run, one, build.Version()); err != nil {
				if len(wanted) > 0 && isExplained(run, made) {
					return &made, nil
				}
				return nil, withLacks(run, err)
			}
			line = "byte-identical; " + line
		} else if n > 0 && !one.Reproduced {
			line += fmt.Sprintf(" (%s never fired)", plural.Count(n, "trigger"))
		}
		if all.Replays = append(all.Replays, one); one.Reproduced {
			all.Hits++
		}
		done := len(all.Replays)
		r.Pool.Print(func() { fmt.Fprintf(r.Pool.Out, "replay %d of %d: %s\n", done, r.Times, line) })
		r.Pool.Showf("replay %d of %d; %d reproduced", done+1, r.Times, all.Hits)
	}
	return nil, nil
}

// noteOtherBuild prints a note if another build of rift recorded the run.
func noteOtherBuild(w io.Writer, run *history.Run) {
	if !build.Matches(run.Test.Version) {
		fmt.Fprintf(w, "rift: note: %s\n", otherBuild(run, build.Version()))
	}
}

// noteUnsaved prints a note if a run from elsewhere has read files that its directory lacks.
func (r Replay) noteUnsaved(run *history.Run) {
	const few = 6
	saved, _ := native.SavedFiles(run.Dir) // the simulation reports a damaged record
	if paths := saved.Unsaved(); len(paths) > 0 && !runspec.MadeHere(run) {
		fmt.Fprintf(r.Pool.Err, "rift: note: the run did not save %s because of secrets or size, so the replay uses this machine's, such as %s\n",
			plural.Count(len(paths), "file"), terminal.Escape(strings.Join(paths[:min(few, len(paths))], ", ")))
	}
}

// warnOfOtherOperations prints a warning if this build generates different operations from the
// run's seed.
func (r Replay) warnOfOtherOperations(run *history.Run, t trial.Trial) {
	s, err := t.Spec()
	if err != nil {
		return // the replay reports it
	}
	now := s.Plan().Streams
	for i, stream := range run.Plan.Streams {
		if i < len(now) && now[i].Digest != stream.Digest {
			fmt.Fprintf(r.Pool.Err, "rift: this build (%s) generates different operations for the %s phase than %s did\n",
				build.Version(), stream.Phase, cmp.Or(run.Test.Version, "an unknown build"))
		}
	}
}

// compare checks whether a run reproduced one of the wanted symptoms.
func compare(made trial.Outcome, wanted []finding.Symptom) history.Replay {
	return history.Replay{
		Dir: made.Dir, Verdict: made.Report.Verdict.String(), Violations: store.Violations(made.Report),
		Reproduced: finding.Recurs(made.Run, made.Report, finding.InSameBuild(wanted...)...),
	}
}

// describe is the outcome of a replay in a sentence.
func describe(r history.Replay) string {
	shown := lists.Map(r.Violations, history.Violation.String)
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
	all.RateLow, all.RateHigh = shrink.Wilson(all.Hits, len(all.Replays))
	err := history.WriteJSON(filepath.Join(run.Dir, history.ReplaysFile), all)
	if err == nil {
		_, err = judge.Folder(ctx, run.Dir, false)
	}
	if err != nil { // the run may be another user's, or on a read-only mount
		fmt.Fprintf(r.Pool.Err, "rift: warning: cannot add the result to the run's report: %v\n", err)
	}
	fmt.Fprintln(r.Pool.Out, all.Summary())
	fmt.Fprintln(r.Pool.Out, "report", filepath.Join(run.Dir, history.ReportFile))
	if all.Hits == 0 {
		return checker.Unknown, nil
	}
	return checker.Invalid, nil
}
