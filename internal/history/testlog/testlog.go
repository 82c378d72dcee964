// Package testlog reads the results of single tests from what a test runner has written.
//
// It knows the JUnit report of any runner, and the output of Go, Rust, CTest, TAP, the default
// reporter of Node.js, and Python's unittest.
package testlog

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// An Outcome is how a test has ended.
type Outcome int

// The outcomes.
const (
	Unfinished Outcome = iota // it had begun when the output ended
	Passed
	Failed
	Skipped
)

// A Test is the result of one test. If it ran several times, one failure counts. A subtest of Go
// that has not passed takes the blame from its parent.
type Test struct {
	Name    string
	Outcome Outcome
	Output  []string
	// Occasional means that its runner names it only when it fails. Within is then the test that
	// stands for it and for others, if there is one.
	Occasional bool
	Within     string
	// Namesakes counts the tests with its name that have passed or failed, if its runner allows
	// several. Files then has those in which they have failed.
	Namesakes int
	Files     []string
	// Others counts further tests for which it stands.
	Others int
}

// A Log is what a runner has reported.
type Log struct {
	Tests []Test
	// Unnamed counts further tests, which have passed.
	Unnamed int
	// Partial means that the runner ended before it had run all tests. GaveUp means that it did so
	// because one had failed.
	Partial, GaveUp bool
	// Unreadable means that a report is damaged, and Empty that the runner has found no test. Such
	// a log is also partial.
	Unreadable, Empty bool
	// Cached means that it has repeated earlier results instead of running some tests.
	Cached bool
	// Pytest and TAP say what it was read from.
	Pytest, TAP bool
}

// join returns the log of two runners that have run one after the other.
func (l Log) join(next Log) Log {
	gaveUp := (l.GaveUp || next.GaveUp) && (l.GaveUp || !l.Partial) && (next.GaveUp || !next.Partial)
	return Log{
		Tests: append(l.Tests, next.Tests...), Unnamed: l.Unnamed + next.Unnamed, Partial: l.Partial || next.Partial, GaveUp: gaveUp,
		Unreadable: l.Unreadable || next.Unreadable, Empty: l.Empty || next.Empty, Pytest: l.Pytest || next.Pytest, TAP: l.TAP || next.TAP,
	}
}

var (
	// cached matches how Go, gotestsum, Bazel and Gradle report such a result.
	cached = regexp.MustCompile(`(?m)(^ok |^✓ |^PASS|"Output":"ok|^@?//\S+) .*\(cached\)|^> Task \S*[tT]est (UP-TO-DATE|FROM-CACHE)`)
	// failFast matches the flags that make Go and unittest stop at a failure without saying so.
	failFast = regexp.MustCompile(` --?(test\.)?failfast(=true)? |( unittest|\.py) (.* )?-[bcqv]*f[bcqv]* `)
	// python matches the command line of a runner that reports only at its end, and pytestEnd that
	// report.
	python, pytestEnd = regexp.MustCompile(`(^\S*| -m )(pytest|unittest) `), regexp.MustCompile(`\d+ (passed|failed)`)
	pytestStop        = regexp.MustCompile(`(?m)^!+ .*(stopping after \d+ failures|during collection|Interrupt|Exit).* !+$`)
)

var (
	// runner matches the command line of a test runner, as opposed to that of a script or a build
	// tool, which may run several.
	runner = regexp.MustCompile(`^(\S*/)?(pytest(-3)?|ctest|prove|java|python[\d.]* (\S+ )*-m (pytest|unittest)|node (\S+ )*--test) |^\S+ (\S+ )*-test\.v=test2json |^\S+/deps/`)
	// decoration matches colours and other codes for a terminal, and the marks around Go's errors.
	decoration = regexp.MustCompile(`\x1b(\[[0-?]*[ -/]*[@-~]|\(B)|[\x0e\x0f]`)
)

// IsRunner reports whether a command is known to be a single test runner. Any other may have steps
// that it leaves out once one has failed.
func IsRunner(command []string) bool { return runner.MatchString(strings.Join(command, " ") + " ") }

// IsBuildTool reports whether a command runs its steps in one process, and stops at a failure.
func IsBuildTool(command []string) bool {
	return len(command) > 0 && slices.Contains([]string{"mvn", "mvnw", "gradle", "gradlew", "ant", "sbt"}, filepath.Base(command[0]))
}

// Plain returns some output without colours and carriage returns.
func Plain(output string) string {
	if strings.ContainsAny(output, "\x1b\x0e\x0f") {
		output = decoration.ReplaceAllString(output, "")
	}
	return strings.ReplaceAll(output, "\r\n", "\n")
}

// parseOutput returns the tests in the output of one runner, or of several. What a single runner
// prints in another's format is the output of its tests.
func parseOutput(lines []string, single bool) (l Log) {
	if l = parseCTest(lines); l.Len() > 0 { // it shows the output of other runners
		return l
	}
	for _, parse := range []func([]string) Log{parseGo, parseRust, parseTAP, parseSpec, parseUnittest, parseGoCommand} {
		if !single || l.Len() == 0 && !l.Partial {
			l = l.join(parse(lines))
		}
	}
	return l
}

// Parse returns the tests in the JUnit reports of a command, and in its output, which may be such a
// report too. It returns none if it knows no format of either.
func Parse(command []string, output string, junit []byte) Log {
	output = Plain(output)
	l, line, single := parseJUnit(string(junit)), strings.Join(command, " ")+" ", IsRunner(command)
	if stop := pytestStop.FindString(output); stop != "" && len(junit) > 0 {
		l.Partial, l.GaveUp = true, strings.Contains(stop, "failures") || strings.Contains(stop, "collection")
	}
	switch lines := strings.Split(strings.TrimRight(output, "\n"), "\n"); {
	case l.Len() == 0 && !l.Partial:
		if printed := parseOutput(lines, single); printed.Len() > 0 { // the file may be a test's data
			l = printed
		} else {
			l = l.join(printed)
		}
	case single:
	case l.Pytest:
		l = l.join(parseEarlierPytests(lines)).join(parseOutput(lines, false))
	case len(l.With(Failed)) == 0: // or the output probably has the same failures
		for _, t := range parseOutput(lines, false).With(Failed) {
			t.Occasional = true
			l.Tests = append(l.Tests, t)
		}
	}
	if l.Len() == 0 && !l.Partial && printedReport.MatchString(output) {
		l = parseJUnit(output)
	}
	for i, t := range l.Tests {
		if t.Outcome == Failed && t.Namesakes > 0 {
			l.Tests[i].Files = filesIn(t.Output)
		}
	}
	if l.Empty = l.Empty && l.Len() == 0 && !l.Partial; l.Empty || l.Unreadable {
		l.Partial, l.GaveUp = true, len(l.With(Failed)) > 0
	}
	if !l.Partial && failFast.MatchString(line) && len(l.With(Failed)) > 0 {
		l.Partial, l.GaveUp = true, true
	}
	l.Partial = l.Partial || l.Len() == 0 && python.MatchString(line) && !pytestEnd.MatchString(output)
	l.Cached = cached.MatchString(output)
	return l
}

// Len returns the number of tests.
func (l Log) Len() int { return len(l.Tests) + l.Unnamed }

// Skipped returns the number of skipped tests.
func (l Log) Skipped() (n int) {
	for _, t := range l.With(Skipped) {
		n += 1 + t.Others
	}
	return n
}

// Namesakes returns the sum of [Test.Namesakes] for a name.
func (l Log) Namesakes(name string) (n int) {
	for _, t := range l.Tests {
		if t.Name == name {
			n += t.Namesakes
		}
	}
	return n
}

// Has reports whether a test has an outcome.
func (l Log) Has(name string, o Outcome) bool {
	return slices.ContainsFunc(l.Tests, func(t Test) bool { return t.Name == name && t.Outcome == o })
}

// With returns the tests with some outcomes.
func (l Log) With(outcomes ...Outcome) []Test {
	return slices.DeleteFunc(slices.Clone(l.Tests), func(t Test) bool { return !slices.Contains(outcomes, t.Outcome) })
}

// Blamed returns the tests to blame for a runner's exit code, in which 128 plus a number stands for
// a signal. Failed tests explain only an orderly exit. Any other is blamed on the tests that were
// running too, or else on the whole command, which has no name.
func (l Log) Blamed(code int, hung bool) []Test {
	failed, running := l.With(Failed), l.With(Unfinished)
	switch {
	case !hung && (code == 0 || code < 126 && len(failed) > 0 && (!l.Partial || l.GaveUp)):
		return failed
	case len(running) > 0:
		return append(failed, running...)
	}
	return append(failed, Test{})
}
