package replay

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/usage"
	"rift/internal/history/difference"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/shrinker/siblings"
	"rift/internal/search/trial"
	"rift/internal/search/trial/judge"
	"rift/internal/search/trial/runner"
	"rift/internal/search/trial/runspec"
	"rift/reports/store"
)

// The times at which a run is branched: a few at even distances, and then bisections.
const (
	evenPoints = 5
	maxPoints  = 12
	finestStep = 20 * time.Millisecond
)

// Branch finds when the violation of a simulated run became likely. It repeats the run up to
// several times, and continues from each with tries other seeds, which change the timing and leave
// out half of the remaining faults. It saves how often the violation recurred in the run's report,
// with a comparison of failing and passing siblings.
func (r Replay) Branch(ctx context.Context, run *history.Run, s runspec.Spec, tries int) error {
	if run.Test.Cluster != history.Simulated {
		return usage.Errorf("--branches needs a simulated run; for this one, try `%s` first", shell.Rift("sim", "--from", run.Dir))
	}
	report := judge.Run(ctx, run, s.Workload)
	if report.Verdict != checker.Invalid {
		return usage.Errorf("%s: the run has no violation to reproduce", run.Dir)
	}
	noteOtherBuild(r.Pool.Err, run)
	b := brancher{pool: r.Pool, run: run, build: trial.BuildOf(s), tries: tries}
	for _, f := range finding.Of(run, report) {
		b.wanted = append(b.wanted, f.Symptom)
		for _, also := range f.Also { // a branch may end before the failure's main symptom
			b.wanted = append(b.wanted, finding.Symptom{Violation: also})
		}
	}
	start, _ := store.MainPhase(run)
	_, end, found := runner.FirstViolation(run, report)
	if !found {
		end = run.Length()
	}
	var all history.Branches
	for at, more := start, true; more; at, more = nextPoint(all, start, end) {
		p, err := b.try(ctx, at)
		if err != nil {
			return err
		}
		fmt.Fprintf(r.Pool.Out, "branched at %7.3f s: %d of %d show the violation\n", at.Seconds(), p.Hits, p.Tries)
		all = append(all, p)
		slices.SortFunc(all, func(a, b history.BranchPoint) int { return cmp.Compare(a.At, b.At) })
	}
	if err := history.WriteJSON(filepath.Join(run.Dir, history.BranchesFile), all); err != nil {
		return err
	}
	fmt.Fprintln(r.Pool.Out, all.Summary())
	run.Branches = all
	uncompared := b.compare(ctx, report)
	if _, err := judge.Folder(context.WithoutCancel(ctx), run.Dir, false); err != nil {
		return err
	}
	fmt.Fprintln(r.Pool.Out, "report", filepath.Join(run.Dir, history.ReportFile))
	return uncompared
}

// compare compares the run with siblings that pass, if it can have any, and saves the result.
func (b brancher) compare(ctx context.Context, report checker.Report) error {
	const budget = 10 * time.Minute
	if !siblings.Possible(b.run.Test) {
		return nil
	}
	c, err := siblings.Compare(ctx, b.pool, siblings.Failure{Run: b.run, Report: report, Build: b.build, Symptoms: b.wanted}, budget)
	if err != nil {
		return err
	}
	if earlier := difference.Load(b.run.Dir); earlier != nil {
		c.Options = earlier.Options
	}
	b.pool.Print(func() { c.Write(b.pool.Out) })
	return c.Save(b.run.Dir)
}

// nextPoint returns the next time to branch at, given the results so far.
func nextPoint(all history.Branches, start, end time.Duration) (at time.Duration, more bool) {
	if n := len(all); n < evenPoints { // the last is just after the end
		return start + (end+time.Millisecond-start)*time.Duration(n)/(evenPoints-1), end > start
	}
	i := all.Decided()
	if i == 0 || i == len(all) || len(all) == maxPoints {
		return 0, false
	}
	from, to := time.Duration(all[i-1].At), time.Duration(all[i].At)
	return (from + to) / 2, to-from > finestStep
}

// A brancher runs the branches of one run.
type brancher struct {
	pool   *trial.Pool
	run    *history.Run
	build  trial.Build
	wanted []finding.Symptom
	tries  int
}

// try runs the branches from one time. Each ends at its first violation.
func (b brancher) try(ctx context.Context, at time.Duration) (history.BranchPoint, error) {
	p := history.BranchPoint{At: history.Duration(at), Tries: b.tries}
	b.pool.Showf("branching at %.3f s", at.Seconds())
	branch := func(i int) trial.Trial {
		t := trial.Trial{Test: b.run.Test, Build: b.build, EndEarly: true}
		t.Test.Branch = &history.Branch{At: p.At, Seed: history.Rand(t.Test.Seed, fmt.Sprint("branch/", at, "/", i)).Int64()}
		return t
	}
	for made, err := range b.pool.All(ctx, b.tries, branch) {
		switch {
		case err != nil:
			return p, fmt.Errorf("branch at %s: %w", at, err)
		case !sameBefore(b.run.History, made.Run, at):
			return p, fmt.Errorf("a branch differs from the run before %s, where it should leave it; `%s` shows why", at, shell.Rift("replay", b.run.Dir))
		case finding.Recurs(made.Run, made.Report, finding.InSameBuild(b.wanted...)...):
			p.Hits++
		}
	}
	return p, nil
}

// sameBefore reports whether a branch has the events of its run before a time, or before it ended.
func sameBefore(run history.History, branch *history.Run, at time.Duration) bool {
	for _, p := range branch.Phases {
		if p.EndedEarly {
			at = min(at, p.End)
		}
	}
	for i, a := range run {
		if a.Time >= at {
			break
		}
		if i >= len(branch.History) || a.Time != branch.History[i].Time || a.Process != branch.History[i].Process {
			return false
		}
	}
	return true
}
