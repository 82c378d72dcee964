package stores

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"rift/harness/history"
	"rift/internal/base/cli/shell"
	"rift/internal/base/lists"
	"rift/internal/prose"
	"rift/internal/search/change"
	"rift/internal/search/fix"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/regression"
	"rift/internal/search/soak"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runspec"
)

// rechecks returns those of the store's regression cases, and then those of its earlier findings.
// It leaves out the tests that the soak's flags or the system file rule out.
func (s *Subject) rechecks(own trial.Build) (all []soak.Recheck, err error) {
	if s.series.Cluster != history.Simulated {
		return nil, nil
	}
	if s.part.Has(1) {
		if all, err = s.recheckCases(own); err != nil {
			return nil, err
		}
	}
	isOpen := func(e ledger.EarlierFinding) bool { return e.FixedIn == "" }
	for _, e := range append(lists.Filter(s.record.Earlier, isOpen), slices.DeleteFunc(slices.Clone(s.record.Earlier), isOpen)...) {
		if e.Reproducer == nil || e.Settings != ledger.Settings(s.record) {
			continue
		}
		if r := s.renewed(e); s.allows(r.Test, own) {
			all = append(all, recheckFinding(e, r, own))
		}
	}
	return all, nil
}

// recheckCases returns the rechecks of the store's regression cases, and records which cases the
// soak leaves out.
func (s *Subject) recheckCases(own trial.Build) (all []soak.Recheck, err error) {
	cases, others, err := regression.CasesOf(own.SystemFile)
	if err != nil {
		return nil, err
	}
	r, o := s.record, s.series.Options
	settings := ledger.Settings(r, "nodes", "op-timeout", "pace") // a case has its own values of these
	var skipped []string
	for _, path := range slices.Sorted(maps.Keys(cases)) {
		t := cases[path].Test
		sameStore := settings == "" && (!o.Fixed.Nodes || o.Nodes == t.Nodes)
		if sameStore && (!r.Scope.NamedKinds && !r.Scope.NamedWorkloads || s.allows(t, own)) {
			all = append(all, recheckCase(path, cases[path], own))
		} else {
			skipped = append(skipped, path)
		}
	}
	s.leaveOutCases("that this soak's flags rule out", skipped)
	s.leaveOutCases("of other system files", others)
	return all, nil
}

// leaveOutCases records that the soak does not run the cases at some paths.
func (s *Subject) leaveOutCases(which string, paths []string) {
	if len(paths) == 0 {
		return
	}
	dirs := slices.Compact(slices.Sorted(slices.Values(lists.Map(paths, filepath.Dir))))
	s.record.LeftOut = lists.AddOnce(s.record.LeftOut, fmt.Sprintf("Regression cases %s: %s. `%s` runs them.",
		which, prose.FirstFew(paths, ledger.MaxShown), shell.Rift(append([]string{"regress"}, dirs...)...)))
}

// renewed returns an earlier finding's reproducer with what the system file says today. An option
// loses its value if the file has changed its range.
func (s *Subject) renewed(e ledger.EarlierFinding) ledger.Reproducer {
	r, o := *e.Reproducer, s.series.Options
	r.Test.Options = maps.Clone(r.Test.Options)
	maps.DeleteFunc(r.Test.Options, func(name, _ string) bool {
		return e.Options != nil && e.Options[name] != s.record.Options[name] && o.Set[name] == ""
	})
	one := s.series
	if one.Workloads = []string{r.Test.Workload}; slices.Contains(s.series.Workloads, r.Test.Workload) {
		if today, err := one.Run(1); err == nil {
			r.Test.Promises, r.Test.Model = today.Test.Promises, today.Test.Model
		}
	}
	return r
}

// allows reports whether the soak itself could have a test's workload and faults.
func (s *Subject) allows(t history.Test, own trial.Build) bool {
	run, err := s.series.runOf(t, own)
	scope := s.record.Scope
	kinds := slices.Concat(scope.Kinds, lists.Map(scope.Kinds, milderOf)) // shrinking may have chosen those
	return err == nil && slices.Contains(scope.Workloads, t.Workload) && t.Nodes <= scope.Nodes && (t.KeepQuorum || !scope.KeepsQuorum) &&
		(!scope.NamedKinds && len(scope.Survives) == 0 || includes(kinds, run.Faults)) && classesOf(run.Faults)&run.Unpromised == 0
}

// runOf returns the soak's run of a recorded test.
func (s Series) runOf(t history.Test, own trial.Build) (Run, error) {
	t.Name, t.Date = s.Options.Name, runspec.DateForOtherBuild(t, own.SystemFile)
	spec, err := trial.Trial{Test: t, Build: own}.Spec()
	if err != nil {
		return Run{}, err
	}
	return s.runOfSpec(spec), nil
}

func recheckFinding(e ledger.EarlierFinding, r ledger.Reproducer, own trial.Build) soak.Recheck {
	need := change.Open
	if e.FixedIn != "" {
		need = change.Closed
	}
	return soak.Recheck{Recheck: ledger.Recheck{Name: e.Key}, Failure: r.Failure, Do: func(ctx context.Context, p *trial.Pool) (fix.Result, error) {
		return change.Check(ctx, p, r, own, need)
	}}
}

func recheckCase(path string, c regression.Case, own trial.Build) soak.Recheck {
	guards := lists.Map(c.Fixed, func(w finding.Want) finding.Symptom { return w.Symptom })
	return soak.Recheck{Recheck: ledger.Recheck{Name: path, IsCase: true, Guards: guards}, Do: func(ctx context.Context, p *trial.Pool) (fix.Result, error) {
		result, err := regression.Check(ctx, p, c, own.Program)
		if result.Failing != nil && result.Dir != "" { // the soak gets its own copy
			discard(result.Dir)
		}
		return result, err
	}}
}

// includes reports whether a list has all of some names.
func includes(list, names []string) bool {
	return !slices.ContainsFunc(names, func(name string) bool { return !slices.Contains(list, name) })
}
