package commands

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/prose"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/soak"
	"rift/internal/search/trial/judge"
)

// maxNamed is how many tests or calls a sentence names.
const maxNamed = 5

// sortOut decides what each failure in some samples means. A test that has also passed is flaky,
// and one that fails outside the simulation too is broken. Both get a run that shows it. Any other
// has no result, so the soak cannot pass, even if there is evidence against the simulation.
func (s *surveyor) sortOut(ctx context.Context, all samples, outside *outsideRun) (unexplained bool, _ error) {
	e, always := *all[0].test.Exec, all.neverPassed()
	for _, name := range always {
		one := all.showing(name)
		if slices.Contains(outside.failed, name) && one.Run.Executions[0].Stopped == "" {
			e.Broken = append(e.Broken, name)
			continue
		}
		others := slices.DeleteFunc(slices.Clone(always), func(other string) bool { return other == name || slices.Contains(outside.failed, other) })
		evidence, err := s.evidence(ctx, one, name, len(others) == 0)
		if err != nil {
			return false, err
		}
		test := judge.TestName(&e, name)
		switch e.Ignored = append(slices.Clip(e.Ignored), name); {
		case outside.unable != nil:
			s.untested = append(s.untested, fmt.Sprintf("%s always fails in the simulation, and could not be run outside it (%v).", test, outside.unable))
		case evidence != "":
			s.untested = append(s.untested, fmt.Sprintf("%s fails only in the simulation: %s. Skip it to test the others.", test, evidence))
		default:
			unexplained = true
			s.untested = append(s.untested, fmt.Sprintf("%s fails in the simulation, and passed once outside it. No refused call explains that, "+
				"so it may be flaky, assume that computing takes time, or need another --date. Fix it, or skip it.%s", test, lastLines(one, name)))
		}
		s.sighted = append(s.sighted, test)
	}
	for _, one := range all {
		if one.isWhole() && quitEarly(one.Outcome) {
			s.sighted = lists.AddOnce(s.sighted, wholeRun(e.Name))
		}
		// A test that has failed only by itself may just need the others.
		s.confirmLater(e, one, func(name string) bool {
			amongOthers := slices.ContainsFunc(all, func(other sample) bool { return other.isWhole() && slices.Contains(other.failed, name) })
			return amongOthers && all.showing(name).isWhole() == one.isWhole()
		})
	}
	if outside != nil {
		s.compare(all, outside)
	}
	return unexplained, ctx.Err()
}

// confirmLater makes the soak begin with a sample, if that has a new failure of a test that counts.
// e says which tests are broken or ignored.
func (s *surveyor) confirmLater(e history.Exec, one sample, counts func(name string) bool) {
	run := soak.Run{Test: one.test}
	for _, name := range one.failed {
		a := lists.First(one.Report.Results[0].Anomalies, func(a checker.Anomaly) bool { return a.Key == name })
		test := finding.Symptom{Detail: judge.TestName(&e, name), Ending: a.Ending}.FullDetail()
		if !slices.Contains(e.Ignored, name) && !slices.Contains(s.sighted, test) && counts(name) {
			run.Confirms, s.sighted = append(run.Confirms, test), append(s.sighted, test)
		}
	}
	e.Passes, e.Only, e.Surroundings = true, one.test.Exec.Only, one.test.Exec.Surroundings
	if run.Test.Exec = &e; len(run.Confirms) > 0 {
		s.first = append(s.first, run)
	}
}

// evidence says how the simulation has kept a test from passing in a sample, or returns "". Most
// programs try calls that they can do without, so a refusal counts only if the test reports its
// error. A denied permission counts too if it can be no other test's: if the test has run alone, or
// is the only suspect in a suite whose runner cannot do that.
func (s *surveyor) evidence(ctx context.Context, one sample, name string, only bool) (_ string, err error) {
	if e := *one.test.Exec; e.Runner != "" && e.Only == name && name != "" {
		only = true
	} else if e.Runner != "" && one.canSelect([]string{name}) {
		e.Only, one.test.Exec, only = name, &e, true
		if one.Outcome, err = s.try(ctx, one.test); err != nil {
			return "", err
		}
	}
	output := strings.ToLower(strings.Join(outputOf(one, name), "\n"))
	if stopped := one.Run.Executions[0].Stopped; stopped != "" && output == "" {
		return stopped, nil
	}
	calls := lists.Filter(one.Run.Simulation.Refused, func(call string) bool {
		message := one.Run.Simulation.RefusedWith[call]
		return message != "" && strings.Contains(output, message) || only && message == syscall.EPERM.Error() && !showsErrors(one)
	})
	if len(calls) == 0 {
		return "", nil
	}
	return "it refused " + prose.FirstFew(calls, maxNamed), nil
}

// showsErrors reports whether a sample's runner is one of Python's. They print the error of a call
// that has failed a test.
func showsErrors(one sample) bool {
	return slices.ContainsFunc(one.test.Exec.Args, func(arg string) bool { return strings.HasPrefix(filepath.Base(arg), "py") })
}

// outputOf returns an excerpt of what a failed test has printed.
func outputOf(one sample, name string) []string {
	for _, a := range one.Report.Results[0].Anomalies {
		if a.Key == name {
			return append([]string{a.Summary}, a.Steps...)
		}
	}
	return nil
}

// lastLines returns a sentence with the end of a failed test's output.
func lastLines(one sample, name string) string {
	const lines, width = 2, 300
	output := outputOf(one, name)
	last := strings.Fields(strings.Join(output[max(0, len(output)-lines):], " "))
	return fmt.Sprintf(" Its failure ends with %q.", prose.Clip(strings.Join(last, " "), width))
}
