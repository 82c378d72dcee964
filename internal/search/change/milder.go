package change

import (
	"context"
	"maps"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/internal/search/ledger/tally"
	"rift/internal/search/replay"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
	"rift/workloads"
)

// Two bugs with one symptom can show in the same test. A milder test may show only one of them.

// withoutHarmToFiles returns a test, whose faults are a plan, with kills in place of its power
// failures, and without disk errors. It reports whether that is another test.
func withoutHarmToFiles(t history.Test) (_ history.Test, differs bool) {
	faults, _ := nemesis.Expand(t.Plan, t.Seed, time.Duration(t.Time)) // it has run
	var kept []history.PlannedFault
	for _, f := range faults {
		if kind, _ := nemesis.Find(f.Kind); faultclass.OfFiles.Has(kind.Class) {
			f.Kind, f.Args, differs = kind.Milder, nil, true
		}
		if f.Kind != "" {
			kept = append(kept, f)
		}
	}
	mayMiss := func(f history.PlannedFault) bool { return f.Trigger.MayMiss() }
	if slices.ContainsFunc(faults, mayMiss) && len(kept) == 0 { // its time was only a limit
		t.Time = min(t.Time, faults[len(faults)-1].At+history.Duration(5*time.Second))
	}
	t.Plan, t.Brief = nemesis.Text(kept), history.Brief{}
	return t, differs
}

// plain returns a test without holds, with the store's default settings, and with small values.
func (b Builds) plain(t history.Test) history.Test {
	w, _ := runspec.FindWorkload(t.Workload) // it has run
	t.Holds, t.Options = []string{history.NoHolds}, without(t.Options, append([]string{workloads.MixOption}, b.Varied...))
	if slices.ContainsFunc(w.Options, func(o history.Option) bool { return o.Name == workloads.LargestOption }) {
		t.Options[workloads.LargestOption] = workloads.SmallValues
	}
	return t
}

// milder returns the tests that may show a new bug in a run that the base fails too. Bugs that stay
// open tend to need a race, unusual settings, large values or a disk fault, so they lack those.
func (b Builds) milder(pattern history.Test, held bool) (all []history.Test) {
	if intact, differs := withoutHarmToFiles(pattern); differs {
		all = append(all, intact)
	}
	if plain := b.plain(pattern); held || !maps.Equal(plain.Options, pattern.Options) {
		all = append(all, plain)
	}
	return all
}

// hasOtherCause reports whether a test that a build has failed still fails without the disk faults
// or the holds that a minimal failure needs.
func (t *tries) hasOtherCause(ctx context.Context, p *trial.Pool, test history.Test, b trial.Build) bool {
	milder, differs := withoutHarmToFiles(test)
	if !differs && len(t.failure.Held) > 0 {
		milder.Holds, differs = []string{history.NoHolds}, true
	}
	if !differs || !t.failure.Minimal {
		return false
	}
	made, err := p.Run(ctx, replay.Of(milder, b))
	if err != nil { // that shows no other cause
		return false
	}
	result, _ := t.Classify(made)
	return result == tally.Failed
}
