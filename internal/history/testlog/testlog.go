// Package testlog reads the results of single tests from what a test runner has written.
//
// It knows the JUnit report of any runner, the framed output of a Go test, Rust's test harness,
// TAP, the default reporter of Node.js, and Python's unittest.
package testlog

import (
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
}

// A Log is what a runner has reported.
type Log struct {
	Tests []Test
	// Unnamed counts further tests, which have passed.
	Unnamed int
	// Partial means that the runner ended before it had run all tests. GaveUp means that it did so
	// because one had failed.
	Partial, GaveUp bool
	// Cached means that it has repeated earlier results instead of running some tests.
	Cached bool
	// Pytest means that the runner is pytest.
	Pytest bool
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

// Parse returns the tests in the JUnit reports of a command, or else in its output, which may be
// such a report too. It returns none if it knows no format of either.
func Parse(command []string, output string, junit []byte) Log {
	l, line := parseJUnit(string(junit)), strings.Join(command, " ")+" "
	if stop := pytestStop.FindString(output); stop != "" && len(junit) > 0 {
		l.Partial, l.GaveUp = true, strings.Contains(stop, "failures") || strings.Contains(stop, "collection")
	}
	lines := strings.Split(strings.TrimRight(output, "\n"), "\n")
	for _, parse := range []func([]string) Log{parseGo, parseRust, parseTAP, parseSpec, parseUnittest} {
		if l.Len() == 0 && !l.Partial {
			l = parse(lines)
		}
	}
	if l.Len() == 0 && !l.Partial {
		l = parseJUnit(output)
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
