package testlog

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var (
	unittestEnd     = regexp.MustCompile(`^Ran (\d+) tests? in `)
	unittestFailure = regexp.MustCompile(`^(?:FAIL|ERROR): (\w+) \(([\w.]+)\)`)
	unittestSkipped = regexp.MustCompile(`^(?:OK|FAILED) \(.*skipped=(\d+)`)
	unittestRule    = regexp.MustCompile(`^(-{70}|={70})$`)
)

// parseUnittest names only the tests that have failed, since the runner seldom names the others.
func parseUnittest(lines []string) Log {
	if !slices.ContainsFunc(lines, unittestEnd.MatchString) {
		return Log{}
	}
	var l list
	current := ""
	for _, line := range lines {
		if m := unittestFailure.FindStringSubmatch(line); m != nil {
			current = strings.TrimSuffix(m[2], "."+m[1]) + "." + m[1]
			l.get(current).set(Failed)
		} else if unittestEnd.MatchString(line) {
			current = ""
		} else if current != "" && !unittestRule.MatchString(line) {
			t := l.get(current)
			t.Output = append(t.Output, line)
		}
	}
	_, ran := count(lines, unittestEnd)
	_, skipped := count(lines, unittestSkipped)
	if skipped > 0 {
		l.add(Test{Name: fmt.Sprint(skipped, " of unittest's tests"), Outcome: Skipped, Others: skipped - 1})
	}
	failed := len(Log{Tests: l.all}.With(Failed))
	return Log{Tests: l.all, Unnamed: max(0, ran-skipped-failed), Empty: ran == 0}
}

var (
	pytestSummary = regexp.MustCompile(`^=* ?(?:\d+ failed,? )?(?:(\d+) passed,? )?(?:\d+ \w+,? )*in [\d.]+s\b`)
	pytestFailure = regexp.MustCompile(`^(?:FAILED|ERROR) (\S+)\.py::([^\s\[]+)(\[.*?\])?(?: - (.*))?$`)
)

// parseEarlierPytests reads the summaries of all runs of pytest but the last, which has overwritten
// their reports.
func parseEarlierPytests(lines []string) (log Log) {
	var previous, current Log
	for _, line := range lines {
		if m := pytestFailure.FindStringSubmatch(line); m != nil {
			name := strings.NewReplacer("/", ".", "::", ".").Replace(m[1]+"."+m[2]) + m[3]
			current.Tests = append(current.Tests, Test{Name: name, Outcome: Failed, Output: m[4:]})
		} else if m := pytestSummary.FindStringSubmatch(line); m != nil {
			current.Unnamed, _ = strconv.Atoi(m[1]) // none may have passed
			log, previous, current = log.join(previous), current, Log{}
		}
	}
	return log
}
