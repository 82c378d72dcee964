package stores

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/history/injection"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/guarantee"
	"rift/internal/search/replay"
	"rift/internal/search/soak"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
	"rift/reports/store"
)

// A violation belongs to the mildest class of faults that shows it. So a soak repeats an invalid
// run without faults, and then with one class of its faults at a time. These retries are ordinary
// runs: one that passes is evidence, and one that fails is cheaper to shrink than the original.

// retrySource is the name of the retries among a soak's sources.
const retrySource = "retries"

// retries returns the source of the next retry, if it is time for one.
func (s *Subject) retries() soak.Source {
	if s.record.Counts.Invalid+len(s.record.Misbehaviour) == 0 || s.series.OnWasm() {
		return soak.Source{}
	}
	opening := s.stage() == opening
	// An excuse gets its first retry at once, and the rest of its proof after the opening.
	run, ok := s.firstPrepared(lists.Filter(ledger.NextToSettle(s.record), func(r ledger.Retry) bool { return !opening || !r.Control && r.Attempt == 0 }))
	// An enumeration tries the milder faults anyway, and so does the comparison with a base.
	if !ok && !s.series.OnlyStates && (s.series.Base == "" || !opening) {
		run, ok = s.nextRetry(opening)
	}
	if !ok {
		return soak.Source{}
	}
	return soak.Source{Name: retrySource, Urgent: true, Next: func(int) (Run, error) { return run, nil }}
}

// firstPrepared returns the run of the first of some retries that can begin.
func (s *Subject) firstPrepared(retries []ledger.Retry) (Run, bool) {
	for _, retry := range retries {
		if run, ok := s.prepared(retry); ok {
			return run, true
		}
	}
	return Run{}, false
}

// nextRetry returns the retry for the most harmful violation that has untried classes. The result
// of one decides the next, so they do not overlap.
func (s *Subject) nextRetry(opening bool) (Run, bool) {
	if slices.ContainsFunc(s.record.Runs, func(r ledger.Run) bool { return r.Source == retrySource && !r.Ended() }) {
		return Run{}, false
	}
	cost := func(c guarantee.Case) history.Duration { return ledger.RunOf(s.record, c.Run).Cost }
	cases := lists.Filter(ledger.Cases(s.record), func(c guarantee.Case) bool {
		return len(c.Untried) > 0 && ledger.AffordsRetry(s.record, cost(c)) && (!opening || c.Tentative)
	})
	slices.SortStableFunc(cases, func(a, b guarantee.Case) int {
		return cmp.Or(guarantee.CompareHarm(a, b), cmp.Compare(cost(a), cost(b)))
	})
	for _, c := range cases {
		for _, class := range c.Untried {
			if run, ok := s.prepared(ledger.Retry{Run: c.Run, Faults: c.Faults.Only(class)}); ok {
				return run, true
			}
		}
	}
	return Run{}, false
}

// prepared returns the run of a retry, unless that has begun already or is impossible.
func (s *Subject) prepared(retry ledger.Retry) (Run, bool) {
	if s.impossible[retry] || slices.ContainsFunc(s.record.Runs, func(r ledger.Run) bool { return r.Retry == retry && r.Outcome != ledger.OutcomeInterrupted }) {
		return Run{}, false
	}
	if s.lastRetry.Retry != retry {
		run, err := s.retry(retry)
		if err != nil {
			s.log.Info("cannot repeat a run with fewer faults", "run", retry.Run, "error", err)
			s.impossible[retry] = true
			return Run{}, false
		}
		s.lastRetry = run
	}
	return s.lastRetry, true
}

// retry returns a run like an earlier one, with only some classes of its faults.
func (s *Subject) retry(retry ledger.Retry) (Run, error) {
	was := ledger.RunOf(s.record, retry.Run)
	run := history.LoadRecords(filepath.Join(s.dir, was.Dir))
	if was.Dir == "" || len(run.Phases) == 0 {
		return Run{}, errors.New("its directory was not kept")
	}
	if was.Source == roundsSource {
		return Run{}, errors.New("it is not a run on this soak's cluster")
	}
	if retry.Promised && (classesOf(was.Faults) & was.Unpromised).Has(faultclass.DiskErrors) {
		if whole, err := history.Load(filepath.Join(s.dir, was.Dir)); err == nil {
			run.Exits = whole.Exits // see formWithin
		}
	}
	classes, style := retry.Faults, fmt.Sprintf("run %d with %s", retry.Run, retry.Faults.Class().Noun())
	if all := faultclass.SetOf(faultclass.Single...); retry.Control {
		classes, style = all, fmt.Sprintf("run %d with other timing", retry.Run)
	} else if retry.Promised {
		classes, style = all&^was.Unpromised, fmt.Sprintf("run %d without %s", retry.Run, (classesOf(was.Faults)&was.Unpromised).Nouns())
	}
	faults, err := faultsWithin(run, classes)
	if err != nil {
		return Run{}, err
	}
	t := withLengthOf(run, len(faults) > 0)
	if !retry.Control && !retry.Promised {
		t.Time = max(t.Time, loosenTriggers(faults))
	}
	if t.Nemesis, t.Swarm, t.Plan, t.Liveness = nil, false, "", 0; len(faults) > 0 {
		t.Plan = nemesis.Text(faults)
	} else {
		t.UpgradeFrom = ""
	}
	if retry.Control || retry.Attempt > 0 {
		t.Seed = runspec.WithSameBoot(runspec.BootSeed(t.Seed), 1+history.Rand(t.Seed, fmt.Sprint("soak/retry/", retry)).IntN(1<<20))
	}
	if t.SystemFile != "" {
		t.SystemFile = s.series.Options.System
	}
	spec, err := runspec.FromTest(t, s.series.Options.Program)
	if err != nil {
		return Run{}, err
	}
	next := s.series.runOfSpec(spec)
	next.Retry, next.Source, next.Style = retry, retrySource, style
	next.RepeatsLater, next.HasSiblings = t.Engine == history.Native, s.boots.slow
	return next, nil
}

// faultsWithin returns those of a run's faults that belong to some classes, at the times at which
// they were injected. Any other fault is replaced by its milder form, if that belongs to them.
func faultsWithin(run *history.Run, classes faultclass.Set) ([]history.PlannedFault, error) {
	kept := make(map[int]bool)
	for _, e := range injection.Effective(run.Evidence) {
		kept[e.Fault] = formWithin(run, e.Kind, classes) != ""
	}
	fewer := *run
	fewer.Test.Time = history.Duration(runspec.RanLength(run))
	fewer.Plan.Faults = lists.Filter(run.Plan.Faults, func(f history.PlannedFault) bool { return kept[f.ID] })
	faults, err := replay.Injected(&fewer)
	for i, f := range faults {
		if form := formWithin(run, f.Kind, classes); form != f.Kind && form != "" {
			faults[i].Kind, faults[i].Args = form, nil
			if f.Trigger != nil && (history.CrashPoint{Call: f.Trigger.Call}).IsRead() { // only an error can wait for that
				faults[i].Trigger = nil
			}
		}
	}
	return faults, err
}

// loosenTriggers makes the faults that stop a node come even without their events, which may have
// been caused by faults that a retry leaves out. It returns how long the run must then be.
func loosenTriggers(faults []history.PlannedFault) (length history.Duration) {
	const recovery = history.Duration(2 * time.Second)
	for _, f := range faults {
		if kind, _ := nemesis.Find(f.Kind); kind.Exclusive && f.Trigger != nil && f.Trigger.Within > 0 && !f.Trigger.Optional {
			f.Trigger.Anyway, length = true, max(length, f.At+f.Trigger.Within+f.For+recovery)
		}
	}
	return length
}

// formWithin returns a kind of fault or its milder form, whichever belongs to some classes, or "".
// If a disk error has made a node of the run exit, the restart alone may have done the harm.
func formWithin(run *history.Run, name string, classes faultclass.Set) string {
	kind, _ := nemesis.Find(name) // it is that of a run
	if kind.Class == faultclass.DiskErrors && slices.ContainsFunc(run.Exits, func(e history.NodeExit) bool { return e.Signal() != "SIGKILL" }) {
		kind.Milder = "kill"
	}
	return lists.First([]string{name, kind.Milder}, func(form string) bool { return classes.Has(nemesis.ClassOf(form)) })
}

// withLengthOf returns a run's test with a main phase that is long enough for a verdict, and for
// the run's faults if it keeps any. Waits for failovers had few requests, so the rate may be lower.
func withLengthOf(run *history.Run, faults bool) history.Test {
	const shortest, leastOperations = 3 * time.Second, 3 * checker.DefaultLeastOperations
	t := run.Test
	start, end := store.MainPhase(run)
	planned, length := time.Duration(t.Time), (end - start + 2*time.Second).Truncate(time.Second)
	if slices.ContainsFunc(run.Plan.Faults, func(f history.PlannedFault) bool {
		return f.Trigger != nil && f.Trigger.Optional && f.Lane != history.ChainLane
	}) {
		length = min(length, activeFor(run, start)+shortest) // the rest was a wait for a verdict
	}
	if !faults {
		length = min(length, planned)
	}
	length = max(length, shortest)
	if t.Time = history.Duration(length); t.Rate > 0 {
		t.Rate = math.Ceil(max(t.Rate*min(1, 2*planned.Seconds()/length.Seconds()), leastOperations/length.Seconds()))
	}
	return t
}

// activeFor returns for how long after its start a run's main phase had faults.
func activeFor(run *history.Run, start time.Duration) time.Duration {
	last := start
	for _, e := range injection.Effective(run.Evidence) {
		last = max(last, min(injection.Healed(run.Evidence, e), run.Length()))
	}
	return (last - start).Truncate(time.Second)
}
