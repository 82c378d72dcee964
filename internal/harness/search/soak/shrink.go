package soak

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/harness/finding"
	"rift/internal/harness/repro/shrinker"
	"rift/internal/harness/runspec"
	"rift/internal/harness/search/record"
	"rift/reports"
)

// A soak shrinks failures to learn which of them are the same bug. That takes a limited share of
// its time. A failure that no finding explains may use that time in advance, and the others may
// not.
const (
	minShrinkTime = 30 * time.Second // for a whole soak, however short
	// One failure gets as long as this many of its runs, within some limits.
	shrinkRuns               = 30
	minBudget, maxBudget     = 30 * time.Second, 10 * time.Minute
	uselessBudget            = 5 * time.Second
	maxAttempts, sampleRatio = 3, 4
	// Until the last run has begun, one failure gets at most a quarter of the time for shrinking,
	// and waits if that is too short for four of its runs.
	failureShare, minShrinkRuns = 4, 4
)

// shrinking is the shrinking of a failure.
type shrinking struct {
	record.Place
	budget time.Duration
	began  time.Time
}

// How much shrinking a failure is likely to show.
const (
	nothingNew = iota
	anotherSample
	newFaults   // its run had a kind of fault that no shrunk run with its violation had
	unexplained // it belongs to no finding that has been shrunk
)

// nextShrink returns the failure that should be shrunk now, if a job is free. Usually only one is
// shrunk at a time, since the result may explain the others.
func (s *Soak) nextShrink(free bool) (next shrinking, ok bool) {
	r := s.Record
	if !free || r.IsSearch() || r.Counts.Invalid == 0 {
		return next, false
	}
	if place, ok := s.nextDoubtful(); ok {
		return shrinking{place, budgetFor(s.run(place.Run), maxBudget), time.Now()}, true
	}
	if len(s.shrinking) > 0 || s.Wanted() && s.Enumeration.narrowing() {
		return next, false
	}
	longest := s.longestShrink()
	place, promise := s.mostPromising(longest / minShrinkRuns)
	if promise == nothingNew || promise != unexplained && !s.Wanted() {
		return next, false
	}
	left, budget := s.shrinkTime(promise == unexplained), budgetFor(s.run(place.Run), longest)
	if left < uselessBudget || promise != unexplained && left < budget/2 {
		return next, false
	}
	return shrinking{place, min(budget, left), time.Now()}, true
}

// budgetFor returns how long a failure of a run may be shrunk.
func budgetFor(run *record.Run, longest time.Duration) time.Duration {
	return min(max(shrinkRuns*time.Duration(run.Took), minBudget), longest)
}

// nextDoubtful returns a failure that may be one of those listed as known. The exit code depends on
// that, so it gets its time beyond the share for shrinking. Most take a single run, without the
// cause of the finding that they look like, and those may be tried side by side.
func (s *Soak) nextDoubtful() (next record.Place, ok bool) {
	doubtful := s.Record.Doubtful()
	if len(doubtful) == 0 {
		return next, false
	}
	_, places := s.Record.AllFailures()
	explained := make(map[int]bool)
	for _, g := range s.Record.Failures {
		for _, i := range g.Members {
			explained[i] = g.Example.Minimal
		}
	}
	unsettled := 0
	for _, i := range doubtful {
		run := s.run(places[i].Run)
		tries := len(slices.DeleteFunc(slices.Clone(run.Tried), func(index int) bool { return index != places[i].Index }))
		switch {
		case s.shrinkingOf(run.Number) >= 0:
		case tries > 1, tries == 1 && !explained[i], run.Thinned, run.Dir == "", len(run.Failures) == 0:
			unsettled++
		case (explained[i] || len(s.shrinking) == 0) && (!ok || cheaper(run, s.run(next.Run))):
			next, ok = places[i], true
		}
	}
	return next, ok && unsettled < maxAttempts
}

// shrinkingOf returns the index of a run's failure in s.shrinking, or -1.
func (s *Soak) shrinkingOf(run int) int {
	return slices.IndexFunc(s.shrinking, func(one shrinking) bool { return one.Run == run })
}

// shrinkShare returns how much of some time is for shrinking: a sixth, since the search needs the
// rest, but a third of a short time, in which a sixth would explain nothing.
func shrinkShare(total time.Duration) time.Duration {
	const short = 9 * time.Minute
	return max(total/6, min(total, short)/3)
}

// longestShrink returns the most time that one failure may get now. The limit keeps time for
// failures that are yet to come, and keeps a slow one from holding up the search.
func (s *Soak) longestShrink() time.Duration {
	limit := time.Duration(s.Record.Time)
	if limit == 0 || !s.Wanted() {
		return maxBudget
	}
	return min(max(shrinkShare(time.Duration(s.Pool.Jobs)*limit)/failureShare, minBudget), maxBudget)
}

// shrinkTime returns how much time is left for shrinking, with or without an advance.
func (s *Soak) shrinkTime(advance bool) time.Duration {
	r := s.Record
	used, limit := time.Duration(r.Shrinking), time.Duration(r.Time)
	spent := used
	for _, run := range r.Runs {
		spent += time.Duration(run.Took)
	}
	left := shrinkShare(spent) - used
	if limit > 0 && advance {
		overtime := limit + shrinkShare(limit) - time.Duration(r.Worked)
		left = min(shrinkShare(time.Duration(s.Pool.Jobs)*limit)-used, overtime)
	}
	if advance {
		return max(left, minShrinkTime-used)
	}
	return left
}

// mostPromising returns the failure that is most worth shrinking. Among equals, that is the one
// whose run was the quickest. While runs remain, it skips those that took longer than slowest.
func (s *Soak) mostPromising(slowest time.Duration) (best record.Place, promise int) {
	failures, places := s.Record.AllFailures()
	tried := func(i int) bool { return slices.Contains(s.run(places[i].Run).Tried, places[i].Index) }
	type pair struct {
		violation history.Violation
		kind      string
	}
	pairsOf := func(i int) (all []pair) {
		for _, kind := range append([]string{""}, s.run(places[i].Run).Faults...) {
			all = append(all, pair{failures[i].Violation, kind})
		}
		return all
	}
	seen := make(map[pair]bool)
	for i := range failures {
		for _, p := range pairsOf(i) {
			seen[p] = seen[p] || tried(i)
		}
	}
	for _, g := range s.Record.Failures {
		attempts, sampled := 0, 1 // a finding is sampled again whenever it has grown fourfold
		for _, i := range g.Members {
			if tried(i) {
				attempts, sampled = attempts+1, min(sampled*sampleRatio, len(failures)+1)
			}
		}
		for _, i := range g.Members {
			run, p := s.run(places[i].Run), nothingNew
			switch {
			case tried(i) || run.Thinned || run.Dir == "" || len(run.Failures) == 0:
			case time.Duration(run.Took) > slowest && s.Wanted() && s.Record.Time > 0:
			case !g.Example.Minimal && attempts < maxAttempts:
				p = unexplained
			case slices.ContainsFunc(pairsOf(i), func(p pair) bool { return !seen[p] }):
				p = newFaults
			case len(g.Members) >= sampled:
				p = anotherSample
			}
			if p != nothingNew && (p > promise || p == promise && cheaper(run, s.run(best.Run))) {
				best, promise = places[i], p
			}
		}
	}
	return best, promise
}

// cheaper reports whether a run is probably quicker to shrink than another.
func cheaper(a, b *record.Run) bool {
	return cmp.Or(cmp.Compare(a.Length, b.Length), cmp.Compare(a.Took, b.Took)) < 0
}

// shrinkOptions returns the options with which a failure is shrunk.
func (s *Soak) shrinkOptions(one shrinking) shrinker.Options {
	o := shrinker.Options{
		Pool: s.Pool.Share(), Budget: one.budget, Trials: shrinker.DefaultTrials, Failure: one.Index + 1,
		Soak: filepath.Base(s.Dir), Findings: s.Record.Findings(),
	}
	if s.Pool.Cluster == history.Simulated {
		o.Trials = 2 // further seeds seldom change which faults are needed
	}
	return o
}

// shrink shrinks a failure of the run in a directory, which then has the result.
func shrink(ctx context.Context, dir string, o shrinker.Options) error {
	run, spec, err := runspec.LoadSame(dir, "")
	if err != nil {
		return err
	}
	s, err := shrinker.New(ctx, run, spec, o)
	if err == nil {
		_, err = s.Run(ctx)
	}
	return err
}

// noteShrink records the result of shrinking a failure of a run.
func (s *Soak) noteShrink(ctx context.Context, run *record.Run, e exit) {
	one := s.shrinking[s.shrinkingOf(run.Number)]
	s.Record.Shrinking += history.Duration(time.Since(one.began))
	if ctx.Err() == nil { // or it is tried again when the soak is resumed
		run.Tried = append(run.Tried, one.Index)
	}
	if report, err := reports.ReadResults(s.folder(run)); err == nil {
		run.Failures = finding.Of(load(s.folder(run)), report)
	}
	if f := run.Failures[one.Index]; f.Shrunk == "" && len(f.GoneWithout) == 0 {
		s.Log.Info("could not shrink a failure", "run", run.Number, "error", e.err)
	}
}

// shrunk saves the record after a failure of a run was shrunk, and reports the result.
func (s *Soak) shrunk(run *record.Run) error {
	done := s.shrinkingOf(run.Number)
	place := s.shrinking[done].Place
	s.shrinking = slices.Delete(s.shrinking, done, done+1)
	if err := s.Save(); err != nil {
		return err
	}
	failures, places := s.Record.AllFailures()
	i := slices.Index(places, place)
	at := slices.IndexFunc(s.Record.Failures, func(g record.Group) bool { return slices.Contains(g.Members, i) })
	s.printShrunk(run, s.Record.Failures[at], failures[i].Minimal)
	return nil
}
