package judge

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rift/checker"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/history/behaviour"
	"rift/internal/history/testlog"
	"rift/internal/prose"
	"rift/internal/search/ledger/finding"
)

// This file checks the run of a command. It has no history, only exit codes and output.

// CountTests is the number of tests that have run, among the counts of [finding.TestsChecker].
const CountTests = "tests"

// execResult checks the run of a command.
func execResult(r *history.Run) checker.Result {
	result := checker.Result{Checker: finding.TestsChecker, Summary: "The run was stopped before the command had ended."}
	switch last := len(r.Executions) - 1; {
	case last >= 0 && r.Test.Exec.Check == "":
		result = testsResult(r)
	case last >= 0:
		result = checkResult(r)
	}
	result.Category = verdict.Command
	return result
}

// readFile returns a file of a run. One that is missing is empty.
func readFile(r *history.Run, name string) []byte {
	if r.Files != nil {
		return r.Files[name]
	}
	content, _ := os.ReadFile(filepath.Join(r.Dir, name))
	return content
}

// readLog returns a log of a run from some offset.
func readLog(r *history.Run, name string, from int64) string {
	b := readFile(r, filepath.Join(history.NodesDir, name))
	return strings.ToValidUTF8(string(b[min(from, int64(len(b))):]), "?")
}

// Tests returns what the test runner of a command has reported in a run. It is empty for others.
func Tests(r *history.Run) testlog.Log {
	if r.Test.Exec == nil || r.Test.Exec.Check != "" {
		return testlog.Log{}
	}
	return readTests(r).Log
}

// IsOneStep reports whether a run shows that its command is itself the test runner. Any other, such
// as make, may leave out later steps after a failure. The run's directory must still exist.
func IsOneStep(r *history.Run, log testlog.Log) bool {
	switch e := r.Test.Exec; {
	case e.Runner != "" || testlog.IsRunner(e.Args):
		return true
	case testlog.IsBuildTool(e.Args) || log.Len() == 0 || !r.Executions[0].Failed():
		return false
	case !r.Simulation.ChildFailed:
		return true
	}
	// A script that prints TAP reports a test after its child has failed.
	output := readFile(r, filepath.Join(history.NodesDir, history.CommandLog))
	before := testlog.Parse(r.Test.Exec.Args, string(output[:min(int64(len(output)), max(0, r.Simulation.ChildLogged))]), nil)
	return log.TAP && before.Len() < log.Len()
}

// Blamed returns the tests that did not pass in the run of a command, even if they are ignored.
func Blamed(r *history.Run, log testlog.Log) []testlog.Test {
	e := r.Executions[0]
	return log.Blamed(e.Code, e.Hang != "" || e.Stopped != "")
}

// testsResult checks a command that has no check: it must run all its tests, and each must pass.
// The table of the result names those that did not.
func testsResult(r *history.Run) checker.Result {
	exec, e, read := r.Test.Exec, r.Executions[0], readTests(r)
	log := read.Log
	blamed, passed := Blamed(r, log), len(log.With(testlog.Passed))+log.Unnamed
	result := checker.Result{Checker: finding.TestsChecker, Counts: map[string]int{CountTests: log.Len() - len(log.With(testlog.Skipped))}}
	ignored := func(t testlog.Test) bool { return t.Outcome == testlog.Failed && slices.Contains(exec.Ignored, t.Name) }
	if e.Code != 0 && exec.IgnoredCode != nil && e.Code != *exec.IgnoredCode && len(slices.DeleteFunc(slices.Clone(blamed), ignored)) == 0 && len(blamed) == len(exec.Ignored) {
		blamed = append(blamed, testlog.Test{}) // something else has failed too
	}
	for _, t := range blamed {
		a := testAnomaly(r, t)
		if id := read.IDs[t.Name]; id != finding.TestID(a) {
			a.ID = id
		}
		if result.Table = cmp.Or(result.Table, &checker.Table{Columns: []string{"test", "outcome"}}); t.Outcome == testlog.Unfinished && e.Stopped != "" {
			a.Summary = e.Stopped
		} else if !slices.Contains(exec.Ignored, t.Name) {
			result.Anomalies = append(result.Anomalies, a)
		}
		result.Table.Rows = append(result.Table.Rows, []string{t.Name, a.Summary})
	}
	switch more := len(result.Anomalies) - 1; {
	case more == 0:
		result.Verdict, result.Summary = checker.Invalid, result.Anomalies[0].Summary
	case more > 0:
		result.Verdict, result.Summary = checker.Invalid, fmt.Sprintf("%s So did %s.", result.Anomalies[0].Summary, plural.Count(more, "more test"))
	case e.Stopped != "":
		result.Summary = prose.Capitalize(e.Stopped) + "."
	case log.Cached:
		result.Summary = "The runner took results from its cache instead of running the tests. Turn that off; for Go, set GOFLAGS=-count=1."
	case log.Unreadable:
		result.Summary = "A JUnit report of the command is empty or damaged, so it may hide a failure."
	case log.Empty:
		result.Summary = "The command's test runner found no test."
	case log.Partial || len(slices.DeleteFunc(blamed, ignored)) > 0:
		result.Summary = "The command exited before it had run all its tests."
	case passed > 0:
		result.Verdict, result.Summary = checker.Valid, plural.Count(passed, "test")+" passed."
	case log.Len() == 0 && exec.Runner == "":
		result.Verdict, result.Summary = checker.Valid, "The command succeeded."
	default:
		result.Summary = "No test passed, so nothing was tested."
	}
	return result
}

// TestName returns the name by which findings know a test of a program, or the program itself.
func TestName(exec *history.Exec, test string) string {
	if test != "" && exec.Runner != "" {
		return test + " in " + exec.Name
	}
	return cmp.Or(test, exec.Name)
}

// testAnomaly describes the failure of a test. One without a name stands for the whole command.
func testAnomaly(r *history.Run, t testlog.Test) checker.Anomaly {
	exec, e := r.Test.Exec, r.Executions[0]
	a := checker.Anomaly{Kind: kindOf(exec, t.Name), Key: t.Name, Rule: "A test passes under every schedule."}
	if t.Name == "" {
		t.Output = strings.Split(testlog.Plain(readLog(r, history.CommandLog, 0)), "\n")
		a.Ending = finding.Ending(r, t.Output)
	} else if len(t.Files) > 0 {
		a.Ending = "in " + strings.Join(t.Files, " and ")
	}
	if a.Steps = excerpt(t.Output); t.Outcome != testlog.Failed {
		a.Steps = append(finding.Waits(e, t.Output), a.Steps...)
	}
	switch a.Quote = TestName(exec, t.Name); {
	case t.Outcome == testlog.Failed:
		a.Summary = a.Quote + " failed."
	case e.Hang != "":
		a.Summary = fmt.Sprintf("%s hung: %s.", a.Quote, e.Hang)
	case t.Name != "":
		a.Summary = fmt.Sprintf("%s was running when its program exited with %s.", a.Quote, e.Status())
	default:
		a.Summary = fmt.Sprintf("%s exited with %s.", a.Quote, e.Status())
	}
	return a
}

// kindOf returns the kind of anomaly for a test that has failed.
func kindOf(exec *history.Exec, test string) string {
	switch {
	case slices.Contains(exec.Broken, test):
		return finding.BrokenTest
	case exec.Passes:
		return finding.FlakyTest
	}
	return finding.FailedTest
}

// excerpt returns the first and the last lines of some output, without empty ones.
func excerpt(lines []string) (some []string) {
	const first, last, width = 12, 12, 240
	for _, line := range lines {
		if line = strings.TrimRight(strings.ReplaceAll(line, "\t", "    "), " \r"); line != "" {
			some = append(some, prose.Clip(strings.TrimPrefix(line, "\x16"), width))
		}
	}
	if n := len(some); n > first+last+1 {
		return slices.Concat(some[:first], []string{fmt.Sprintf("… (%s)", plural.Count(n-first-last, "line"))}, some[n-last:])
	}
	return some
}

// checkResult checks a command that has a check, which must succeed whatever the faults have left.
func checkResult(r *history.Run) checker.Result {
	result := checker.Result{Checker: finding.CheckChecker}
	last := r.Executions[len(r.Executions)-1]
	who, log, rule := "The check", history.CheckLog, "The check passes after any crash or disk error."
	if !last.Check {
		who, log, rule = "The command", history.CommandLog, "The command ends after a disk error."
	}
	output := excerpt(strings.Split(readLog(r, log, last.Logged), "\n"))
	faulted := slices.ContainsFunc(r.Evidence, func(e history.Evidence) bool { return e.Proven })
	missed := slices.IndexFunc(r.Evidence, func(e history.Evidence) bool { return !e.Proven })
	switch command := r.Executions[0]; {
	case last.Stopped != "":
		result.Summary = prose.Capitalize(last.Stopped) + "."
	case !faulted && command.Failed():
		printed := excerpt(strings.Split(readLog(r, history.CommandLog, 0), "\n"))
		result.Summary = "The command fails without any fault: it " + failure(command, printed)
	case !faulted && last.Failed():
		result.Summary = "The check fails without any fault: it " + failure(last, output)
	case !last.Check && last.Hang == "", last.Crashed: // a command may fail after a fault
		result.Summary = "The run was stopped before the check had ended."
	case last.Failed():
		a := checker.Anomaly{Kind: finding.FailedCheck, Rule: rule, Summary: who + " " + failure(last, output), Steps: output, Quote: last.Status()}
		if last.Hang != "" {
			a.Kind, a.Quote = finding.Hang, strings.ToLower(who)+" does not end"
		} else if len(output) > 0 {
			a.Quote = cmp.Or(behaviour.Template(output[len(output)-1]), a.Quote)
		}
		result.Verdict, result.Summary, result.Anomalies = checker.Invalid, a.Summary, []checker.Anomaly{a}
	case missed >= 0:
		result.Summary = fmt.Sprintf("The check passed, but a fault had no effect: %s.", r.Evidence[missed].Summary)
	case faulted:
		result.Verdict, result.Summary = checker.Valid, fmt.Sprintf("The check passed, although %s.", r.Evidence[0].Summary)
	default:
		result.Verdict, result.Summary = checker.Valid, "The check passed, without any fault."
	}
	return result
}

// failure says how an execution has failed, with the last line of its output.
func failure(e history.Execution, output []string) string {
	switch {
	case e.Hang != "":
		return fmt.Sprintf("hung: %s.", e.Hang)
	case len(output) == 0:
		return fmt.Sprintf("exited with %s, and printed nothing.", e.Status())
	}
	return fmt.Sprintf("exited with %s: %s", e.Status(), strings.TrimSpace(output[len(output)-1]))
}
