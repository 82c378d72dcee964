package finding

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/history/testlog"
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

// Parent returns the symptom of the whole test or suite for that of a subtest, and of any failure
// of a command for that of one ending. Otherwise it returns s itself.
func (s Symptom) Parent() Symptom {
	if s.IsTest() {
		suite, _, _ := strings.Cut(s.Detail, testlog.NestSeparator)
		s.Detail, s.Ending = subtest.ReplaceAllString(suite, "$1$2"), ""
	}
	return s
}

// FullDetail returns the Detail, with the Ending if there is one.
func (s Symptom) FullDetail() string {
	if s.Ending == "" {
		return s.Detail
	}
	return s.Detail + ", " + s.Ending
}

// isSameTest is like [Symptom.Like] for two tests. Earlier releases have recorded no endings.
func (s Symptom) isSameTest(other Symptom) bool {
	switch {
	case (s.Ending == "") != (other.Ending == ""):
		s.Ending, other.Ending = "", ""
	case s.UnmaskedID+other.UnmaskedID != "":
		return Failure{Symptom: s}.id() == Failure{Symptom: other}.id()
	}
	return s.family() == other.family()
}

// TestID returns the ID of the finding for an anomaly of [TestsChecker].
func TestID(a checker.Anomaly) string {
	return Failure{Symptom: symptomOf(checker.Result{Checker: TestsChecker, Category: verdict.Command}, a)}.id()
}

// ShortDelay is the longest delay that counts as a mere switch of threads. Computing takes no time
// in the simulation, so less would say nothing about a real machine.
const ShortDelay = 100 * time.Microsecond

// A Delay says how extreme a schedule must be for a test to fail.
type Delay struct {
	// Hold is the last delay that the failure needs. It is zero if it needs none.
	Hold history.Hold `json:"hold,omitzero"`
	// Others counts the delays before it, and Total is the time that they cover. They may not be
	// needed.
	Others int           `json:"others,omitempty"`
	Total  time.Duration `json:"total,omitempty"`
	// Outlasts is set if one of them ends in the second half of the last delay. The last is then
	// only so long because it waits for that thread.
	Outlasts bool `json:"outlasts,omitempty"`
}

// delayOf returns the delay of a run whose holds have been shrunk.
func delayOf(run *history.Run) *Delay {
	var d Delay
	var end time.Duration // of those before the last
	for i, h := range run.Holds {
		last := d.Hold
		d.Hold, d.Others, d.Total = h, i, d.Total+max(0, last.Time+last.For-max(last.Time, end))
		end = max(end, last.Time+last.For)
	}
	d.Outlasts = slices.ContainsFunc(run.Holds[:d.Others], func(h history.Hold) bool {
		after := h.Time + h.For - d.Hold.Time
		return d.Hold.For/2 <= after && after <= d.Hold.For
	})
	return &d
}

// The delays that a busy machine causes, and an overloaded one.
const busy, overloaded = 5 * time.Millisecond, 50 * time.Millisecond

// isRace reports whether the delay only lets another thread get in between. A longer one must
// outlast a sleep or a time limit, since computing takes no time.
func (d *Delay) isRace() bool {
	return d.Outlasts || d.Hold.For <= time.Millisecond || d.Hold.For+d.Total <= busy
}

// String describes the delay in a few sentences.
func (d *Delay) String() string {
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
	if d.Outlasts {
		return text + " The last delay only waits for one of those to end, so the order of threads matters, and not its length."
	}
	if !d.isRace() {
		text += " So it probably depends on a sleep or a time limit."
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
	title := map[string]string{FailedTest: "Failed test: ", FlakyTest: "Flaky test: ", BrokenTest: "Test that always fails: "}[f.Anomaly] + f.FullDetail()
	switch c := f.Cause; {
	case c == nil || c.Delay == nil:
	case c.Delay.Hold.For > 0 && c.Delay.isRace():
		title += " (race)"
	case c.Delay.Hold.For > 0:
		title += " (time limit)"
	case c.Surroundings != history.Surroundings{}:
		names, _ := partsOf(c.Surroundings)
		title += " (" + strings.Join(names, ", ") + ")"
	}
	return title
}

// TestRank orders the findings of a command: first races and others that need no long delay, then
// those of which that is not known, and last those that do.
func TestRank(g Finding) int {
	switch c := g.Example.Cause; {
	case c == nil || c.Delay == nil:
		return 1
	case c.Delay.isRace():
		return 0
	}
	return 2
}

// partsOf returns the name of each unusual part of some surroundings, and a clause that describes
// it.
func partsOf(s history.Surroundings) (names, clauses []string) {
	add := func(isSet bool, name, clause string) {
		if isSet {
			names, clauses = append(names, name), append(clauses, clause)
		}
	}
	add(s.Later != 0, "time of day", fmt.Sprintf("it begins %s after the soak's date", s.Later))
	add(s.Midnight != 0, "time of day", "midnight comes right after it has read the clock")
	add(s.Zone != "", "time zone", "it runs with TZ="+s.Zone)
	add(s.Directories != 0, "order of files", "directories list their files in another order")
	add(s.Tests != 0, "order of tests", fmt.Sprint("the tests are shuffled with the seed ", s.Tests))
	add(s.Ports, "reused port", "a socket gets a port that has just become free")
	return names, clauses
}

// testBasis is the basis of a failed test.
func (f Failure) testBasis() string {
	switch {
	case f.Anomaly == BrokenTest:
		return "It fails without any delay, and outside the simulation too, so the other runs leave it out."
	case f.Cause != nil && f.Cause.Delay != nil:
		_, clauses := partsOf(f.Cause.Surroundings)
		switch when := strings.Join(clauses, ", and "); {
		case when == "":
			return f.Cause.Delay.String()
		case f.Cause.Delay.Hold.For == 0:
			return "It needs no delay. It fails when " + when + ", and passes otherwise."
		default:
			return f.Cause.Delay.String() + " In this run " + when + ", which may matter too."
		}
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
