// Package bughunt verifies that every bug planted in a system is found. A [Test] does that on real
// nodes, where the healthy system must pass the same test, and a [Hunt] in the simulation.
package bughunt

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"rift/checker"
	"rift/checker/verdict"
	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/lists"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runspec"
)

// Test is one run of a hunt: the test for one bug, on a system with that bug or on a healthy one.
type Test struct {
	bug     harness.Bug
	healthy bool
	seed    int64
}

// Tests returns the runs of a hunt: each bug with n seeds starting at o.Seed, and then the healthy
// system under each distinct test. If only is not empty, other bugs are left out.
func Tests(o runspec.Options, n int, only []string) ([]Test, error) {
	s, err := runspec.FindSystem(o.System, o.Program)
	if err != nil {
		return nil, err
	}
	bugs, err := runspec.FindBugs(s, only)
	if err != nil {
		return nil, err
	}
	var broken, healthy []Test
	seen := make(map[string]bool)
	for _, b := range bugs {
		test := fmt.Sprint(b.Workload, b.Nemesis, b.Plan, b.Options)
		for i := range n {
			seed := o.Seed + int64(i)
			broken = append(broken, Test{bug: b, seed: seed})
			if !seen[test] {
				healthy = append(healthy, Test{bug: b, healthy: true, seed: seed})
			}
		}
		seen[test] = true
	}
	return append(broken, healthy...), nil
}

// Result is the outcome of a test.
type Result struct {
	Test
	verdict checker.Verdict
	checker string // that found the violation
	// from the start of the load to the first violation's last operation; negative: none
	witness time.Duration
	ok      bool // the verdict is the expected one
	why     string
}

// Run runs the test, and prints its verdict. o holds the options that all runs share.
func (t Test) Run(ctx context.Context, p *trial.Pool, o runspec.Options) Result {
	made, err := t.run(ctx, p, o)
	if err != nil {
		return Result{Test: t, witness: -1, why: "the test could not run: " + err.Error()}
	}
	fmt.Fprintf(p.Out, "%s, seed %d: %s; %s\n", made.Run.Test.Name, t.seed, made.Report.Verdict, made.Dir)
	return t.result(made)
}

func (t Test) run(ctx context.Context, p *trial.Pool, o runspec.Options) (trial.Outcome, error) {
	o.Workload, o.Nemesis, o.Plan, o.Set, o.Seed = t.bug.Workload, t.bug.Nemesis, t.bug.Plan, t.bug.Options, t.seed
	o.Name = "healthy-" + t.bug.Name
	if !t.healthy {
		o.Bugs, o.Name = []string{t.bug.Name}, t.bug.Name
	}
	spec, err := runspec.New(o)
	if err != nil {
		return trial.Outcome{}, err
	}
	spec.Test.Cluster = p.Cluster
	made, err := p.Keep(ctx, trial.Trial{Test: spec.Test, Build: trial.BuildOf(spec)})
	if err == nil {
		err = history.PointLatest(p.Store, made.Dir)
	}
	return made, err
}

// result compares the outcome with what is expected: a violation found by the checker that the bug
// names, or a valid verdict if the system is healthy.
func (t Test) result(made trial.Outcome) Result {
	r := Result{Test: t, verdict: made.Report.Verdict, witness: -1}
	found, expected := t.finder(made.Report.Results)
	if found.Verdict == checker.Invalid {
		r.checker, r.witness = found.Checker, firstWitness(made.Run, found)
	}
	if t.healthy {
		r.ok = r.verdict == checker.Valid
	} else {
		r.ok = r.verdict == checker.Invalid && expected
	}
	if !r.ok {
		r.why = made.Report.Reason
	}
	return r
}

// finder returns the result that has a violation, if any, and whether the bug should cause it.
//
// A bug that overwrites committed entries may leave the cluster unable to serve. The bug's checker
// then has no final read and no verdict, so diverged replicas count instead.
func (t Test) finder(results []checker.Result) (found checker.Result, expected bool) {
	violations := lists.Filter(results, func(r checker.Result) bool { return r.Verdict == checker.Invalid })
	own, checked := lists.Find(results, func(r checker.Result) bool { return r.Checker == t.bug.Checker })
	diverged, ok := lists.Find(violations, func(r checker.Result) bool { return r.Category == verdict.Replicas })
	switch {
	case own.Verdict == checker.Invalid:
		return own, true
	case checked && own.Verdict == checker.Unknown && ok:
		return diverged, true
	case len(violations) > 0:
		return violations[0], false
	}
	return checker.Result{}, false
}

// firstWitness returns the time from the start of the main phase to the end of the first violation
// in r, or a negative duration if there is none.
func firstWitness(run *history.Run, r checker.Result) time.Duration {
	var start, first time.Duration = 0, -1
	for _, p := range run.Phases {
		if p.Name == history.MainPhase {
			start = p.Start
		}
	}
	for _, anomaly := range r.Anomalies {
		var last time.Duration
		for _, i := range anomaly.Ops {
			if i < len(run.History) {
				last = max(last, run.History[i].Time)
			}
		}
		if at := last - start; last > 0 && (first < 0 || at < first) {
			first = at
		}
	}
	return first
}

// Print prints a table of the results, followed by those that were not as expected. It reports
// whether all were.
func Print(out io.Writer, results []Result) (ok bool) {
	t := terminal.Table{Head: []string{"bug", "seed", "verdict", "checker", "found after", "workload", "faults"}}
	var wrong []string
	for _, r := range results {
		bug, witness := r.bug.Name, "-"
		if r.healthy {
			bug = "(healthy)"
		}
		if r.witness >= 0 {
			witness = fmt.Sprintf("%.1f s", r.witness.Seconds())
		}
		t.Rows = append(t.Rows, []string{
			bug, fmt.Sprint(r.seed), r.verdict.String(), cmp.Or(r.checker, "-"), witness, r.bug.Workload, runspec.BugFaults(r.bug),
		})
		if !r.ok {
			wrong = append(wrong, fmt.Sprintf("✗ %s, seed %d: %s. %s", bug, r.seed, r.wanted(), r.why))
		}
	}
	fmt.Fprintln(out)
	_ = t.Write(out) // the exit code does not depend on the output
	if len(wrong) == 0 {
		fmt.Fprintf(out, "\n✓ %s gave the expected result.\n", plural.Count(len(results), "run"))
		return true
	}
	fmt.Fprintf(out, "\n%s\n✗ %d of %s did not give the expected result.\n", strings.Join(wrong, "\n"), len(wrong), plural.Count(len(results), "run"))
	return false
}

// wanted contrasts the verdict with the expected one.
func (r Result) wanted() string {
	if r.healthy {
		return fmt.Sprintf("%s under the test for %s, but should be valid", r.verdict, r.bug.Name)
	}
	return fmt.Sprintf("%s, but the %s checker should find the bug", r.verdict, r.bug.Checker)
}
