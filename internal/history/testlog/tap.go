package testlog

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"rift/internal/base/lists"
)

var (
	tapStart  = regexp.MustCompile(`^(TAP version \d+|1\.\.\d+)$`)
	tapPlan   = regexp.MustCompile(`^1\.\.(\d+)`)
	tapResult = regexp.MustCompile(`^(not )?ok (\d+)(?: - | )?([^#]*)(?i:# *(skip|todo))?`)
)

// NestSeparator follows the name of a suite in those of its tests.
const NestSeparator = " › "

// maxNesting limits how deep suites are read.
const maxNesting = 16

// addNested adds the tests of a suite. Those that have failed take the blame from it.
func (l *list) addNested(suite string, inner []Test) {
	outer := l.get(suite).Outcome
	for _, t := range inner {
		if t.Name = suite + NestSeparator + t.Name; t.Outcome == Failed && outer == Failed {
			l.get(suite).Outcome = Passed
		} else if t.Outcome == Failed || outer == Skipped { // the suite expects it
			t.Outcome = Skipped
		}
		l.add(t)
	}
}

// outdent returns the lines that have an indentation, without it.
func outdent(lines []string, indentation string) (inner []string) {
	for _, line := range lines {
		if rest, ok := strings.CutPrefix(line, indentation); ok {
			inner = append(inner, rest)
		}
	}
	return inner
}

func parseTAP(lines []string) Log { return parseNestedTAP(lines, 0) }

func parseNestedTAP(lines []string, depth int) Log {
	if depth > maxNesting || !slices.ContainsFunc(lines, tapStart.MatchString) {
		return Log{}
	}
	var l list
	var nested []string // what a test and its subtests print before its result
	current := ""
	for _, line := range lines {
		m := tapResult.FindStringSubmatch(line)
		switch {
		case m != nil:
			if current = strings.TrimSpace(m[3]); current == "" {
				current = "test " + m[2]
			}
			t := l.get(current)
			if t.set(Passed); m[4] != "" {
				t.set(Skipped)
			} else if t.Namesakes++; m[1] != "" {
				t.Outcome, t.Output = Failed, append(t.Output, nested...)
			}
			// The inner results of other runners are single assertions.
			if inner := outdent(nested, "    "); slices.ContainsFunc(inner, func(line string) bool { return strings.HasPrefix(line, "# Subtest") }) {
				l.addNested(current, parseNestedTAP(inner, depth+1).Tests)
			}
			nested = nil
		case strings.HasPrefix(line, "# Subtest") || tapStart.MatchString(line):
			current = ""
		case current != "" && strings.IndexAny(line, "# \t") == 0: // a diagnostic
			t := l.get(current)
			t.Output = append(t.Output, line)
		default:
			nested = append(nested, line)
		}
	}
	plans, planned := count(lines, tapPlan)
	results, _ := count(lines, tapResult)
	bailedOut := slices.ContainsFunc(lines, func(line string) bool { return strings.HasPrefix(line, "Bail out!") })
	return Log{Tests: l.all, Partial: plans == 0 || results < planned, GaveUp: bailedOut, Empty: results == 0, TAP: true}
}

var (
	specResult = regexp.MustCompile(`^([✔✖﹣⚠▶]) (.*?) \([\d.]+ms\)( # (?i:skip|todo))?`)
	specEnd    = regexp.MustCompile(`^ℹ tests \d+$`)
)

// parseSpec reads the reporter that Node.js uses from version 23 on.
func parseSpec(lines []string) (log Log) {
	var results, details []string
	isDetail := false // later versions print the errors only after the results
	for _, line := range lines {
		switch isDetail = line == "✖ failing tests:" || isDetail && !strings.HasPrefix(line, "✔ ") && !strings.HasPrefix(line, "▶ "); {
		case specEnd.MatchString(line):
			log, results = log.join(Log{Tests: specTests(results, 0), Empty: true}), nil
		case isDetail:
			details = append(details, line)
		default:
			results = append(results, line)
		}
	}
	for i, t := range log.Tests {
		if t.Outcome == Failed {
			log.Tests[i].Output = append(t.Output, specErrors(t, details)...)
		}
	}
	return log
}

func specTests(lines []string, depth int) []Test {
	var l list
	var nested []string // what a suite has printed before its result
	var failed string   // the test whose error follows
	for _, line := range lines {
		m := specResult.FindStringSubmatch(line)
		switch {
		case m != nil:
			t := l.get(m[2])
			fails := m[1] == "✖" || m[1] == "▶" && slices.ContainsFunc(nested, func(line string) bool { return strings.Contains(line, " ✖ ") })
			if t.set(Passed); m[1] == "﹣" || m[3] != "" {
				t.set(Skipped)
			} else if t.Namesakes++; fails {
				t.Outcome, t.Output = Failed, append(t.Output, nested...)
			}
			if depth < maxNesting {
				l.addNested(m[2], specTests(outdent(nested, "  "), depth+1))
			}
			nested, failed = nil, map[bool]string{true: m[2]}[fails]
		case strings.HasPrefix(line, "▶ "):
			nested, failed = nil, ""
		case failed != "":
			t := l.get(failed)
			t.Output = append(t.Output, line)
		default:
			nested = append(nested, line)
		}
	}
	return l.all
}

// specErrors returns the lines of the list of failures that concern a test.
func specErrors(t Test, details []string) (own []string) {
	concerns := false
	for i, line := range details {
		if m := specResult.FindStringSubmatch(line); m != nil {
			if concerns = strings.HasSuffix(NestSeparator+t.Name, NestSeparator+m[2]); concerns && location.MatchString(details[i-1]) {
				own = append(own, details[i-1])
			}
		} else if concerns && strings.HasPrefix(line, " ") && !slices.Contains(t.Output, line) {
			own = append(own, line)
		}
	}
	return own
}

// location matches the line in which Node.js says where a failed test is defined.
var location = regexp.MustCompile(`^(?:  location: '|test at )(.+):\d+:\d+'?$`)

// filesIn returns the sorted names of the files that such lines have.
func filesIn(output []string) (files []string) {
	for _, line := range output {
		if m := location.FindStringSubmatch(line); m != nil {
			files = lists.AddOnce(files, filepath.Base(m[1]))
		}
	}
	slices.Sort(files)
	return files
}
