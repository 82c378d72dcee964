package soak

import (
	"cmp"
	"context"
	"math"
	"path/filepath"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/ledger/guarantee"
	"rift/internal/search/shrinker"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runspec"
)

// A soak shrinks failures to learn which of them are the same bug. It measures that in costs, as it
// does runs, and only the end of its time depends on the clock.
const (
	// A failure is shrunk only while all shrinking so far has cost less than a fraction of all
	// runs: a fifth for one that no finding explains, and a tenth for any other. That includes
	// the comparisons with runs that pass.
	newShare, knownShare = 5, 10
	// One failure gets the cost of this many of its runs, within some limits. Each further attempt
	// at a finding gets twice as much.
	shrinkRuns               = 20
	minBudget, maxBudget     = 30 * time.Second, 10 * time.Minute
	maxAttempts, sampleRatio = 3, 4
	// It stops early once this fraction of its budget has brought no smaller run.
	stallShare = 3
	// Shrinking usually takes as long as this many of the failure's runs.
	usualShrinkRuns = 8
)

// shrinking is the shrinking of a failure.
type shrinking struct {
	ledger.Place
	budget   time.Duration // of its cost
	decides  bool          // the soak's exit code depends on it, so it must finish
	first    bool          // see lacksID
	compares bool          // its result is for the comparison with the base build
	repeats  bool          // the run is only being repeated so far, or tried on the base
}

// How much shrinking a failure is likely to show.
const (
	nothingNew = iota
	anotherSample
	newFaults   // its run had a kind of fault that no shrunk run with its violation had
	unfinished  // earlier attempts at its finding have run out of time
	unexplained // nothing like it has been tried
)

// nextShrink returns the failure that should be shrunk now. Up to half of the workers shrink, each
// a different finding.
func (s *Soak) nextShrink() (next shrinking, ok bool) {
	r := s.Record
	if r.IsSearch() || r.IsGate() || r.Counts.Invalid == 0 {
		return next, false
	}
	if place, ok := s.nextDoubtful(); ok {
		return shrinking{Place: place, budget: budgetFor(s.run(place.Run), maxAttempts-1), decides: true}, true
	}
	if len(s.shrinking) >= max(1, s.Pool.Jobs/2) || s.overtime() {
		return next, false
	}
	best := s.mostPromising()
	if best.promise == nothingNew || !s.affords(best) {
		return next, false
	}
	budget := budgetFor(s.run(best.Run), best.attempts)
	first := s.lacksID() && best.promise >= unfinished && !s.onRealNodes(*s.run(best.Run))
	if s.blamed() { // someone is waiting for the verdict
		budget = minBudget
	} else if !first && s.wanted() && s.Pool.Jobs < newShare { // or the other jobs pay for it meanwhile
		budget = min(budget, max(ledger.Allowance(r), minBudget))
	}
	return shrinking{Place: best.Place, budget: budget, first: first}, true
}

// lacksID reports whether the soak of a store has no finding yet that a later one could call fixed.
func (s *Soak) lacksID() bool {
	return s.plan.Builds != nil && s.plan.Builds.Base == nil && !slices.ContainsFunc(s.Record.Failures, func(g ledger.Group) bool { return g.Example.Minimal })
}

// budgetFor returns what shrinking a failure of a run may cost, after some attempts at its finding.
func budgetFor(run *ledger.Run, attempts int) time.Duration {
	runs := time.Duration(shrinkRuns)
	if len(run.Failures) > 0 && run.Failures[0].IsTest() { // its delays are bisected three times
		runs *= 3
	}
	return min(max(runs*costOf(*run), minBudget)<<min(attempts, maxAttempts), maxBudget)
}

// costOf returns the cost of a run. Earlier releases recorded only its time.
func costOf(run ledger.Run) time.Duration { return time.Duration(cmp.Or(run.Cost, run.Took)) }

// affords reports whether it is time to shrink a failure. A new one waits for the soak's opening
// runs, unless other jobs continue with those or the soak is about to end. It also waits until the
// share for shrinking can pay for it, since it would otherwise take most of a young soak's time.
func (s *Soak) affords(c candidate) bool {
	searched, used := ledger.Searched(s.Record), time.Duration(s.Record.Shrinking)
	expected := min(shrinkRuns*costOf(*s.run(c.Run)), minBudget)
	left, limited := s.timeLeft()
	meanwhile := expected * time.Duration(s.Pool.Jobs-1) // what the other jobs will have searched
	allowed := ledger.Allowance(s.Record) >= expected-meanwhile/newShare
	sources := s.Subject.Sources()
	opening := isOpening(sources)
	switch {
	case !s.wanted():
		return c.promise == unexplained && s.blamed() || c.promise >= unfinished && !s.blamed() && used < max(searched/newShare, minBudget)
	case c.promise != unexplained && !(c.promise == unfinished && s.lacksID()):
		return allowed && !opening && !slices.ContainsFunc(sources, isUrgent) && used < searched/knownShare
	case limited && left <= min(max(usualShrinkRuns*c.waiting, 2*expected), s.lastShrinkTime()):
		return true
	case slices.ContainsFunc(sources, isUrgent): // its result may be cheaper to shrink
		return false
	}
	return allowed && used+expected <= (searched+meanwhile)/newShare && (!opening || s.Pool.Jobs > 1)
}

// lastShrinkTime returns how much of a soak's end may go to shrinking new failures. While it has
// guarantees left to test, that is their usual share, or enough to shrink and measure one.
func (s *Soak) lastShrinkTime() time.Duration {
	whole := time.Duration(s.Record.Time)
	if slices.ContainsFunc(s.Record.Guarantees, guarantee.Cell.Open) {
		return min(whole/2, max(whole/(newShare+1), 2*minBudget))
	}
	return whole / 2
}

// nextDoubtful returns a failure that may be one of those listed as known. The exit code depends on
// that, so it gets its time beyond the share for shrinking. Most take a single run, without the
// cause of the finding that they look like, and those may be tried side by side.
func (s *Soak) nextDoubtful() (next ledger.Place, ok bool) {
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

// A candidate is a failure that may be shrunk.
type candidate struct {
	ledger.Place
	promise  int
	attempts int           // at its finding, none of which has finished
	waiting  time.Duration // the time of one run for each unexplained finding
}

// mostPromising returns the failure that is most worth shrinking. Among equals, that is the one
// whose run was the cheapest.
func (s *Soak) mostPromising() (best candidate) {
	failures, places := s.Record.AllFailures()
	tried := func(i int) bool {
		return failures[i].Minimal || slices.Contains(s.run(places[i].Run).Tried, places[i].Index)
	}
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
	var waiting time.Duration
	for _, g := range s.Record.Failures {
		if g.Example.Anomaly == finding.BrokenTest || ledger.Base(s.Record) != "" && !ledger.Blames(g) || slices.ContainsFunc(g.Runs, func(run int) bool { return s.shrinkingOf(run) >= 0 }) {
			continue
		}
		attempts, sampled := 0, 1 // a finding is sampled again whenever it has grown fourfold
		for _, i := range g.Members {
			if tried(i) {
				attempts, sampled = attempts+1, min(sampled*sampleRatio, len(failures)+1)
			}
		}
		var own candidate
		for _, i := range g.Members {
			run, c := s.run(places[i].Run), candidate{Place: places[i]}
			switch {
			case tried(i) || run.Thinned || run.Dir == "" || len(run.Failures) == 0:
			case !g.Example.Minimal && attempts == 0:
				c.promise = unexplained
			case !g.Example.Minimal && attempts < maxAttempts:
				c.promise, c.attempts = unfinished, attempts
			case slices.ContainsFunc(pairsOf(i), func(p pair) bool { return !seen[p] }):
				c.promise = newFaults
			case len(g.Members) >= sampled:
				c.promise = anotherSample
			}
			if g.Status == ledger.NotPromised { // nobody is waiting for its cause
				c.promise = min(c.promise, anotherSample)
			}
			own = s.better(own, c)
		}
		if best = s.better(best, own); own.promise == unexplained {
			waiting += time.Duration(s.run(own.Run).Took)
		}
	}
	best.waiting = waiting
	return best
}

// better returns the candidate that should be shrunk first.
func (s *Soak) better(a, b candidate) candidate {
	if b.promise > a.promise || b.promise == a.promise && b.promise != nothingNew && cheaper(s.run(b.Run), s.run(a.Run)) {
		return b
	}
	return a
}

// cheaper reports whether a run is probably quicker to shrink than another.
func cheaper(a, b *ledger.Run) bool {
	return cmp.Or(cmp.Compare(a.Length, b.Length), cmp.Compare(costOf(*a), costOf(*b))) < 0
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

// shrinkJob returns the job that shrinks a failure.
func (s *Soak) shrinkJob(one shrinking) job {
	s.shrinking = append(s.shrinking, one)
	run := *s.run(one.Run)
	o := shrinker.Options{
		Budget: math.MaxInt64, Cost: one.budget, Trials: shrinker.DefaultTrials, Failure: one.Index + 1,
		Soak: filepath.Base(s.Dir), Findings: s.Record.Findings(), Smaller: s.plan.Smaller,
	}
	if o.ForBase = one.compares; ledger.Base(s.Record) != "" { // only the base can show that it is old
		o.Findings = nil
	}
	if run.Failures[one.Index].Baseline.Origin == finding.Introduced && s.plan.Builds != nil {
		o.IsOld = s.plan.Builds.BaseHas
	}
	if !one.decides || one.compares {
		o.Stall = one.budget / stallShare
	}
	if !s.onRealNodes(run) {
		o.Trials = 2 // further seeds seldom change which faults are needed
	}
	purpose, ends := map[bool]string{false: "shrink", true: "confirmation"}[one.decides], endIf(one.decides)
	if one.compares || one.first {
		ends = afterGrace
	}
	return job{purpose: purpose, of: run, ends: ends, do: func(ctx context.Context, pool *trial.Pool) func() error {
		o.Pool = pool
		err := shrink(ctx, s.folder(&run), o)
		if ctx.Err() == nil { // or it is tried again when the soak is resumed
			run.Tried = append(slices.Clip(run.Tried), one.Index)
		}
		made := salvage(ctx, s.folder(&run))
		if failures := finding.Of(made.Run, made.Report); len(failures) >= len(run.Failures) {
			for i, f := range run.Failures {
				failures[i].Baseline = f.Baseline
			}
			run.Failures = failures
		}
		if f := run.Failures[one.Index]; f.Shrunk == "" && len(f.GoneWithout) == 0 {
			s.Log.Info("could not shrink a failure", "run", run.Number, "error", err)
		}
		run.Size = s.size(&run)
		return func() error { return s.shrunk(&run, one.Place, pool.Spent()) }
	}}
}

// shrunk records a run after one of its failures was shrunk at some cost, and reports the result.
func (s *Soak) shrunk(run *ledger.Run, place ledger.Place, cost time.Duration) error {
	s.shrinking = slices.DeleteFunc(s.shrinking, func(one shrinking) bool { return one.Place == place })
	s.Record.Shrinking += history.Duration(cost)
	if err := s.ledger.Append(ledger.Entry{Run: run}); err != nil {
		return err
	}
	s.Record.Sum()
	failures, places := s.Record.AllFailures()
	i := slices.Index(places, place)
	at := slices.IndexFunc(s.Record.Failures, func(g ledger.Group) bool { return slices.Contains(g.Members, i) })
	s.printShrunk(run, s.Record.Failures[at], failures[i].Minimal)
	return nil
}
