package change

import (
	"context"
	"maps"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/internal/search/ledger/finding"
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
	options := make(map[string]string)
	maps.Copy(options, without(t.Options, append([]string{workloads.MixOption}, b.Varied...)))
	if slices.ContainsFunc(w.Options, func(o history.Option) bool { return o.Name == workloads.LargestOption }) {
		options[workloads.LargestOption] = workloads.SmallValues
	}
	t.Holds, t.Options = []string{history.NoHolds}, options
	return t
}

// behindOldBug looks for a new bug in a run that the base fails too.
// Bugs that stay open tend to need a race, unusual settings, large values or a disk fault, so it
// compares the builds without those. It returns old unless that shows a difference.
func (c *comparison) behindOldBug(ctx context.Context, run *history.Run, pattern history.Test, old finding.Baseline) (finding.Baseline, error) {
	var milder []history.Test
	plain := c.plain(pattern)
	if !c.identical && (len(run.Holds) > 0 || !maps.Equal(plain.Options, pattern.Options)) {
		later := plain // it has other operations anyway, so one seed may miss the bug
		later.Seed = runspec.LaterSeed(plain, 1)
		milder = append(milder, plain, later)
	}
	if intact, differs := withoutHarmToFiles(pattern); differs {
		milder = slices.Insert(milder, 0, intact)
	}
	for _, test := range milder {
		if _, own, _ := c.run(ctx, test, c.Own); own != trial.Failed || c.BaseHas(ctx, c.pool, test, c.failure.Symptom) {
			continue
		}
		t, err := newTries(c.pool, test, finding.Failure{Symptom: c.failure.Symptom})
		if err != nil {
			return old, err
		}
		other := comparison{tries: t, Builds: c.Builds, original: test}
		result, err := other.measure(ctx, false)
		if t.failure.Baseline = result; err == nil && result.Origin == finding.OriginUnknown && result.Own.Failed > 1 {
			result, err = other.measure(ctx, true)
		}
		if result.Blames() || err != nil {
			return result, err
		}
	}
	return old, nil
}

// hasOtherCause reports whether a test that a build has failed still fails without the disk faults
// or the holds that a minimal failure needs.
func (t *tries) hasOtherCause(ctx context.Context, test history.Test, b trial.Build) bool {
	milder, differs := withoutHarmToFiles(test)
	if !differs && len(t.failure.Held) > 0 {
		milder.Holds, differs = []string{history.NoHolds}, true
	}
	if !differs || !t.failure.Minimal {
		return false
	}
	_, result, _ := t.run(ctx, milder, b) // an error shows no other cause
	return result == trial.Failed
}
