package finding

import (
	"cmp"
	"fmt"
	"regexp"
	"time"

	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/prose"
)

// This file has what differs for the failures of a command.

// The checkers of a command, without and with a check.
const (
	TestsChecker = "tests"
	CheckChecker = "check"
)

// The kinds of anomaly of a command.
const (
	FailedTest  = "failed-test" // it is not known whether other schedules let it pass
	FlakyTest   = "flaky-test"
	BrokenTest  = "broken-test" // it fails under any schedule, and outside the simulation
	FailedCheck = "failed-check"
	Hang        = "hang"
)

// IsTest reports whether the symptom is that one of a command's tests fails.
func (s Symptom) IsTest() bool { return s.Checker == TestsChecker && s.is(verdict.Command) }

// subtest matches the name of a subtest of Go.
var subtest = regexp.MustCompile(`^((?:Test|Fuzz)\w*)/\S*( in .*)?$`)

// Parent returns the symptom of the whole test for that of a subtest, and otherwise s itself.
func (s Symptom) Parent() Symptom {
	if s.IsTest() {
		s.Detail = subtest.ReplaceAllString(s.Detail, "$1$2")
	}
	return s
}

// ShortDelay is the longest delay that counts as a mere switch of threads. Computing takes no time
// in the simulation, so less would say nothing about a real machine.
const ShortDelay = 100 * time.Microsecond

// A Delay says how extreme a schedule must be for a test to fail.
type Delay struct {
	// Hold is the last delay that the failure needs. It is zero if it needs none.
	Hold history.Hold `json:"hold,omitzero"`
	// Others counts the delays before it, and Total sums them up. They may not be needed.
	Others int           `json:"others,omitempty"`
	Total  time.Duration `json:"total,omitempty"`
}

// delayOf returns the delay of a run whose holds have been shrunk.
func delayOf(run *history.Run) *Delay {
	var d Delay
	for i, h := range run.Holds {
		d.Hold, d.Others, d.Total = h, i, d.Total+d.Hold.For
	}
	return &d
}

// String describes the delay in a few sentences.
func (d *Delay) String() string {
	const busy, overloaded = 5 * time.Millisecond, 50 * time.Millisecond
	if d.Hold.For == 0 {
		return "It needs no delay, only a certain order of threads or certain random numbers. That can happen on any machine."
	}
	text := fmt.Sprintf("It takes a delay of %s; without it, or with half of it, the run passes.", prose.Seconds(d.Hold.For))
	if d.Hold.For <= ShortDelay {
		text = "It takes only a switch of threads at that place; without it, the run passes."
	}
	if d.Others > 0 {
		text += fmt.Sprintf(" Shrinking also left %s before it, of %s in all.", plural.Count(d.Others, "delay"), prose.Seconds(d.Total))
	}
	switch all := d.Hold.For + d.Total; {
	case all <= busy:
		return text + " Any busy machine causes that much."
	case all <= overloaded:
		return text + " A machine with more work than cores, as in CI, causes that much."
	}
	return text + " Only a badly overloaded machine causes that much."
}

// testTitle is the title of a failed test.
func (f Failure) testTitle() string {
	return map[string]string{FailedTest: "Failed test: ", FlakyTest: "Flaky test: ", BrokenTest: "Test that always fails: "}[f.Anomaly] + f.Detail
}

// testBasis is the basis of a failed test.
func (f Failure) testBasis() string {
	switch {
	case f.Anomaly == BrokenTest:
		return "It fails without any delay, and outside the simulation too, so the other runs leave it out."
	case f.Cause != nil && f.Cause.Delay != nil:
		return f.Cause.Delay.String()
	}
	return "It has not been shrunk, so it is not known which delay matters."
}

// execLeadUp is like [LeadUp] for a command.
func execLeadUp(run *history.Run) (sentences []string) {
	if n := len(run.Holds); run.Test.Exec.Delays != nil && n > 0 {
		return []string{run.Holds[n-1].String()}
	}
	if run.Test.Exec.Check == "" || len(run.Executions) == 0 {
		return nil
	}
	command := run.Executions[0]
	told := false
	tell := func() {
		text := "The command had printed nothing."
		if command.Printed != "" {
			text = fmt.Sprintf("The last line that the command had printed was %q.", command.Printed)
		}
		if !command.Crashed && command.Hang == "" {
			text = fmt.Sprintf("%s It exited with %s.", text, command.Status())
		}
		sentences, told = append(sentences, text), true
	}
	for _, e := range injected(run) {
		if !told && (cmp.Or(e.Event, new(history.Event)).Point.Stage != history.StageServing) {
			tell()
		}
		sentences = append(sentences, FaultStory(run, e)...)
	}
	if !told {
		tell()
	}
	return sentences
}
