package commands

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"rift/internal/base/cli/plural"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/lists"
	"rift/internal/prose"
	"rift/internal/search/soak"
	"rift/internal/search/trial/judge"
	"rift/internal/search/trial/suite"
)

// maxNamed is how many tests or calls a sentence names.
const maxNamed = 5

// sortOut decides what each failure in some samples means. A test that has also passed is flaky,
// and one that fails outside the simulation too is broken. Both get a run that shows it. Any other
// is excused only if there is evidence against the simulation.
func (s *surveyor) sortOut(ctx context.Context, samples []sample, always []string) (unexplained bool, _ error) {
	e := *samples[0].test.Exec
	outside, unable := s.outside(ctx, samples[0], always)
	for _, name := range always {
		one := samples[slices.IndexFunc(samples, func(one sample) bool { return slices.Contains(one.failed, name) })]
		if slices.Contains(outside, name) && one.Run.Executions[0].Stopped == "" {
			e.Broken = append(e.Broken, name)
			continue
		}
		others := slices.DeleteFunc(slices.Clone(always), func(other string) bool { return other == name || slices.Contains(outside, other) })
		evidence, err := s.evidence(ctx, one, name, len(others) == 0)
		if err != nil {
			return false, err
		}
		test := judge.TestName(&e, name)
		switch e.Ignored = append(slices.Clip(e.Ignored), name); {
		case unable != nil:
			s.untested = append(s.untested, fmt.Sprintf("%s always fails in the simulation, and could not be run outside it (%v).", test, unable))
		case evidence != "":
			s.untested = append(s.untested, fmt.Sprintf("%s fails only in the simulation: %s.", test, evidence))
			continue
		default:
			unexplained = true
			s.untested = append(s.untested, fmt.Sprintf("%s fails in the simulation, and passed once outside it. No refused call explains that, "+
				"so it may be flaky, or assume that computing takes time. Fix it, or skip it.%s", test, lastLines(one, name)))
		}
		s.sighted = append(s.sighted, test)
	}
	e.Passes = true
	for _, one := range samples {
		run := soak.Run{Test: one.test}
		for _, name := range one.failed {
			if test := judge.TestName(&e, name); !slices.Contains(e.Ignored, name) && !slices.Contains(s.sighted, test) {
				run.Confirms, s.sighted = append(run.Confirms, test), append(s.sighted, test)
			}
		}
		if run.Test.Exec = &e; len(run.Confirms) > 0 {
			s.first = append(s.first, run)
		}
	}
	return unexplained, ctx.Err()
}

// outside returns the tests that fail on the real kernel, if any have always failed in the
// simulation. One that hangs has far more time there than it took in a sample.
func (s *surveyor) outside(ctx context.Context, like sample, always []string) ([]string, error) {
	const factor, least, most = 10, 10 * time.Second, 2 * time.Minute
	if len(always) == 0 {
		return nil, nil
	}
	s.pool.Showf("running %s outside the simulation, since %s failed in it", terminal.Escape(s.Name), plural.Count(len(always), "test"))
	if like.Run.Executions[0].Hang != "" {
		return suite.Outside(ctx, *like.test.Exec, min(least+like.Run.Length()+factor*time.Duration(like.Run.Simulation.Work), most))
	}
	began := time.Now()
	failed, err := suite.Outside(ctx, *like.test.Exec, most)
	if time.Since(began) >= most && like.Run.Length() < most { // it may only be slow
		return nil, fmt.Errorf("it did not end within %s", most)
	}
	return failed, err
}

// evidence says how the simulation has kept a test from passing in a sample, or returns "". Most
// programs try calls that they can do without, so a refusal counts only if the test reports its
// error. A denied permission counts too if it can be no other test's: if the test has run alone, or
// is the only suspect in a suite whose runner cannot do that.
func (s *surveyor) evidence(ctx context.Context, one sample, name string, only bool) (_ string, err error) {
	if e := *one.test.Exec; e.Runner != "" && name != "" {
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
