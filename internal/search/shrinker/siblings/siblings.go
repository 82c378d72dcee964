// Package siblings explains a simulated failure by comparing it with runs that pass.
//
// A sibling repeats the run up to a time, usually from a snapshot, and continues with other timing.
// If nearly all such siblings fail, further ones have one fault changed, as little as it takes.
// Package difference ranks what only the failing ones do.
package siblings

import (
	"context"
	"fmt"
	"slices"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/difference"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/ledger/tally"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runner"
	"rift/reports/store"
)

// How many siblings are run.
const (
	probes         = 3  // at each time that is tried
	maxTimes       = 5  // that are tried
	maxRuns        = 48 // in all
	maxWithoutPass = 16 // if none passes
)

// fewFaults is how many of the last faults before the violation the siblings run into.
const fewFaults = 3

// lead is how long before a fault the siblings leave the run.
const lead = 20 * time.Millisecond

// A Failure is what [Compare] and [NeededOptions] explain.
type Failure struct {
	Run    *history.Run
	Report checker.Report
	Build  trial.Build
	// A run fails like this one if it has one of the Symptoms.
	Symptoms []finding.Symptom
}

// Possible reports whether a run can have siblings: it must have simulated unmodified programs.
func Possible(t history.Test) bool {
	return t.Cluster == history.Simulated && t.Engine == history.Native && t.Exec == nil
}

// A search runs the siblings of one failure.
type search struct {
	Failure
	pool *trial.Pool
	left time.Duration // of its budget
	runs int
}

// Compare runs siblings of a failure until it has enough that fail and that pass, or they have cost
// a budget; see [trial.Cost].
func Compare(ctx context.Context, pool *trial.Pool, failure Failure, budget time.Duration) (*difference.Comparison, error) {
	s := &search{Failure: failure, pool: pool, left: budget}
	f, err := s.findFamily(ctx, budget/2)
	if err == nil {
		err = s.fill(ctx, f)
	}
	if err != nil {
		return nil, fmt.Errorf("compare %s with runs that pass: %w", failure.Run.Dir, err)
	}
	return f.comparison(), nil
}

func (s *search) exhausted() bool { return s.runs >= maxRuns || s.left <= 0 }

// spend counts a run, which has begun at its last snapshot unless it is the first of its kind.
func (s *search) spend(run *history.Run, first bool) {
	if s.runs, s.left = s.runs+1, s.left-trial.Cost(run); !first {
		s.left += trial.SharedCost(run)
	}
}

// findFamily looks for a time from which some siblings fail and others pass. It leaves a part of
// the budget. If the failure is decided within too short a time for that, the family begins before
// that time, and its failing siblings leave the run after it.
func (s *search) findFamily(ctx context.Context, reserve time.Duration) (*family, error) {
	var early *family // the latest in which hardly any has failed
	start, _ := store.MainPhase(s.Run)
	at, decided := s.period()
	for n := 0; early == nil || n < maxTimes && s.left > reserve; n++ {
		f, err := s.probe(ctx, at)
		switch {
		case err != nil || f.failing() > 1 && len(f.passed) > 1:
			return f, err
		case f.failing() < len(f.passed):
			early = f
		case early != nil:
			decided = at
		default:
			if err := s.findChanges(ctx, f, decided); err != nil || len(f.toPass) > 0 || at == start || s.exhausted() {
				return f, err
			}
			at, decided = start, at
			continue
		}
		at = (early.at + decided) / 2
	}
	early.toFail.after = decided - early.at
	return early, nil
}

// probe begins a family with a few siblings that have other timing, and a few more if those differ.
func (s *search) probe(ctx context.Context, at time.Duration) (*family, error) {
	f := &family{at: at, toFail: otherTiming, toPass: []variant{otherTiming}}
	few := slices.Repeat([]variant{otherTiming}, probes)
	err := s.add(ctx, f, few...)
	if err == nil && !s.exhausted() && f.failing() < probes && len(f.passed) < probes {
		err = s.add(ctx, f, few...)
	}
	return f, err
}

// period returns the times between which the failure was probably decided. It begins before the
// last few faults, since code that goes wrong under one fault may do harm only after another.
func (s *search) period() (from, to time.Duration) {
	from, to = store.MainPhase(s.Run)
	if _, ended, ok := runner.FirstViolation(s.Run, s.Report); ok {
		to = max(from, min(to, ended))
	}
	all := s.Run.Branches
	if i := all.Decided(); 0 < i && i < len(all) {
		to = time.Duration(all[i].At)
		if !slices.ContainsFunc(injections(s.Run), func(e history.Evidence) bool { return e.Time < to }) {
			return time.Duration(all[i-1].At), to
		}
	}
	before := slices.DeleteFunc(injections(s.Run), func(e history.Evidence) bool { return e.Time > to })
	if len(before) > 0 {
		from = max(from, due(s.Run, before[max(0, len(before)-fewFaults)])-lead)
	}
	return from, to
}

// findChanges looks for the smallest changes that let a sibling pass: to the holds, and to the
// faults that begin before some time.
func (s *search) findChanges(ctx context.Context, f *family, until time.Duration) error {
	f.toPass = nil
	for _, series := range s.variants(f.at, until) {
		for _, v := range series {
			if s.exhausted() || v.lastResort && len(f.toPass) > 0 {
				return nil
			}
			if err := s.add(ctx, f, v); err != nil {
				return err
			}
			if slices.Contains(f.passed, v.what) { // and not because it has missed a fault
				f.toPass = append(f.toPass, v)
				break
			}
		}
	}
	return nil
}

// fill adds the run itself to a family, and then siblings until there are enough.
func (s *search) fill(ctx context.Context, f *family) error {
	if len(f.toPass) == 0 {
		f.toPass = []variant{otherTiming}
	}
	var err error
	if !s.exhausted() {
		err = s.add(ctx, f, variant{what: "only a later end", sameTiming: true})
	}
	for turn := 0; err == nil && !s.exhausted() && !difference.Enough(f.samples); {
		switch {
		case len(f.passed) == 0 && f.failing() >= maxWithoutPass:
			return nil
		case f.failing() <= len(f.passed):
			err = s.add(ctx, f, f.toFail, f.toFail)
		default:
			err = s.add(ctx, f, f.toPass[turn%len(f.toPass)], f.toPass[(turn+1)%len(f.toPass)])
			turn += 2
		}
	}
	return err
}

// add runs a sibling for each variant. It leaves out those that fail in another way, or show
// nothing.
func (s *search) add(ctx context.Context, f *family, variants ...variant) error {
	s.pool.Showf("comparing with runs that pass: %d fail, %d pass", f.failing(), len(f.passed))
	first := s.runs
	sibling := func(i int) trial.Trial {
		v := variants[i]
		v.Since, v.Until = history.Duration(f.at), v.until(s.Run)
		b := &history.Branch{At: history.Duration(f.at + v.after), Sibling: &v.Sibling}
		if !v.sameTiming {
			b.Seed = history.Rand(s.Run.Test.Seed, fmt.Sprint("sibling/", first+i)).Int64()
		}
		t := trial.Trial{Test: s.Run.Test, Build: s.Build}
		t.Test.Branch = b
		return t
	}
	for made, err := range s.pool.All(ctx, len(variants), sibling) {
		if err != nil {
			return err
		}
		v, result := variants[s.runs-first], s.judge(made)
		if s.spend(made.Run, len(f.samples) == 0); result == tally.Passed {
			f.passed = append(f.passed, v.describe(s.Run, made.Run))
		}
		if result == tally.Passed || result == tally.Failed {
			_, violation, _ := runner.FirstViolation(made.Run, made.Report)
			f.samples = append(f.samples, difference.Sample{Failed: result == tally.Failed, Violation: violation, Activities: made.Run.Activities})
		}
		if s.exhausted() {
			break
		}
	}
	return nil
}

// judge returns what a run shows. One whose writes have all failed is a useful contrast too.
func (f Failure) judge(made trial.Outcome) tally.Result {
	switch result, _ := finding.Judge(made.Run, made.Report, lists.Map(f.Symptoms, func(s finding.Symptom) finding.Want { return finding.Want{Symptom: s} })...); {
	case result != tally.Failed && made.Report.Verdict == checker.Invalid:
		return tally.Hidden
	case result == tally.Untested:
		return tally.Passed
	default:
		return result
	}
}
