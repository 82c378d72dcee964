package testlog

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A list collects tests in the order of their first mention.
type list struct {
	all    []Test
	places map[string]int
}

// get returns the test with a name, until the next call.
func (l *list) get(name string) *Test {
	at, known := l.places[name]
	if !known {
		if l.places == nil {
			l.places = make(map[string]int)
		}
		at, l.all = len(l.all), append(l.all, Test{Name: name})
		l.places[name] = at
	}
	return &l.all[at]
}

func (t *Test) set(o Outcome) {
	if t.Outcome != Failed {
		t.Outcome = o
	}
}

// goFrame matches the lines with which a Go test marks its events under -test.v=test2json.
var goFrame = regexp.MustCompile(`\x16\s*(?:=== (\w+) *|--- (PASS|FAIL|SKIP): )(\S*)`)

func parseGo(lines []string) Log {
	var l list
	var current, last string // the test that prints, and its last event
	var log Log
	for _, line := range lines {
		m := goFrame.FindStringSubmatch(line)
		switch {
		case strings.HasSuffix(line, "\x16PASS") || strings.HasSuffix(line, "\x16FAIL"):
			log.Partial = false
		case m == nil && current != "":
			t := l.get(current)
			t.Output, log.GaveUp = append(t.Output, line), log.GaveUp || last == "FAIL" && strings.HasPrefix(line, "panic: ")
		case m == nil || m[3] == "": // what follows belongs to no test, unless it is the last one's panic
		default:
			if m[2] != "FAIL" || last != "FAIL" || !strings.HasPrefix(current, m[3]+"/") { // or a subtest may have panicked
				current = m[3]
			}
			last, log.Partial = m[1]+m[2], true
			if t := l.get(m[3]); last == "RUN" && t.Outcome != Failed {
				t.Outcome, t.Output = Unfinished, nil
			} else if o, ok := goOutcomes[last]; ok {
				t.set(o)
			}
		}
	}
	for _, t := range slices.Backward(slices.Clone(l.all)) {
		for at := strings.LastIndexByte(t.Name, '/'); at > 0; at = strings.LastIndexByte(t.Name[:at], '/') {
			if i, ok := l.places[t.Name[:at]]; ok && l.all[i].Outcome == t.Outcome && t.Outcome != Skipped {
				l.all[i].Outcome = Passed
			}
		}
	}
	log.Tests = l.all
	return log
}

// goOutcomes has the outcome after each event. A test that is paused may never get its turn.
var goOutcomes = map[string]Outcome{"PASS": Passed, "FAIL": Failed, "SKIP": Skipped, "PAUSE": Skipped, "CONT": Unfinished}

// count returns how many lines match a pattern, and the sum of the numbers in its last group.
func count(lines []string, pattern *regexp.Regexp) (matches, sum int) {
	for _, line := range lines {
		if m := pattern.FindStringSubmatch(line); m != nil {
			n, _ := strconv.Atoi(m[len(m)-1]) // it may have none
			matches, sum = matches+1, sum+n
		}
	}
	return matches, sum
}

var (
	rustStart  = regexp.MustCompile(`^running \d+ tests?( \(shuffle seed: \d+\))?$`)
	rustResult = regexp.MustCompile(`^test (\S+)(?: - should panic)? \.\.\. (ok|FAILED|ignored)?`)
	rustEnd    = regexp.MustCompile(`^test result: `)
	rustOutput = regexp.MustCompile(`^---- (\S+) stdout ----$`)
)

func parseRust(lines []string) Log {
	if !slices.ContainsFunc(lines, rustStart.MatchString) {
		return Log{}
	}
	var l list
	current, last := "", ""
	outcomes := map[string]Outcome{"ok": Passed, "FAILED": Failed, "ignored": Skipped}
	for _, line := range lines {
		if m := rustResult.FindStringSubmatch(line); m != nil {
			last = m[1]
			l.get(last).set(outcomes[m[2]])
		} else if m := rustOutput.FindStringSubmatch(line); m != nil {
			current = m[1]
		} else if line == "failures:" {
			current = ""
		} else if current != "" {
			t := l.get(current)
			t.Output = append(t.Output, line)
		} else if last != "" && l.get(last).Outcome == Unfinished { // the test has printed something
			l.get(last).set(outcomes[line])
		}
	}
	started, _ := count(lines, rustStart)
	ended, _ := count(lines, rustEnd)
	return Log{Tests: l.all, Partial: ended < started}
}

var (
	tapStart  = regexp.MustCompile(`^(TAP version \d+|1\.\.\d+)$`)
	tapPlan   = regexp.MustCompile(`^1\.\.(\d+)`)
	tapResult = regexp.MustCompile(`^(not )?ok (\d+)(?: - | )?([^#]*)(?i:# *(skip|todo))?`)
)

func parseTAP(lines []string) Log {
	if !slices.ContainsFunc(lines, tapStart.MatchString) {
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
			} else if m[1] != "" {
				t.Outcome, t.Output = Failed, append(t.Output, nested...)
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
	return Log{Tests: l.all, Partial: plans == 0 || results < planned, GaveUp: bailedOut}
}

var (
	specResult = regexp.MustCompile(`^([✔✖﹣⚠▶]) (.*?) \([\d.]+ms\)( # (?i:skip|todo))?`)
	specEnd    = regexp.MustCompile(`^ℹ tests \d+$`)
)

// parseSpec reads the reporter that Node.js uses from version 23 on. Like TAP, it names the
// outermost tests and suites.
func parseSpec(lines []string) Log {
	end := slices.IndexFunc(lines, specEnd.MatchString)
	var l list
	var nested []string // what a suite has printed before its result
	var failed string   // the test whose error follows
	for _, line := range lines[:max(0, end)] {
		m := specResult.FindStringSubmatch(line)
		switch {
		case m != nil:
			t := l.get(m[2])
			fails := m[1] == "✖" || m[1] == "▶" && slices.ContainsFunc(nested, func(line string) bool { return strings.Contains(line, " ✖ ") })
			if t.set(Passed); m[1] == "﹣" || m[3] != "" {
				t.set(Skipped)
			} else if fails {
				t.Outcome, t.Output = Failed, append(t.Output, nested...)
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
	if details := slices.Index(lines, "✖ failing tests:"); details >= 0 { // later versions print the errors only there
		for _, t := range (Log{Tests: l.all}).With(Failed) {
			l.get(t.Name).Output = append(t.Output, specErrors(t, lines[details:])...)
		}
	}
	return Log{Tests: l.all}
}

// specErrors returns the lines of the list of failures that concern a test or its subtests.
func specErrors(t Test, details []string) (own []string) {
	concerns := false
	for _, line := range details {
		if m := specResult.FindStringSubmatch(line); m != nil {
			concerns = m[2] == t.Name || slices.ContainsFunc(t.Output, func(nested string) bool { return strings.TrimSpace(nested) == line })
		} else if concerns && strings.HasPrefix(line, " ") && !slices.Contains(t.Output, line) {
			own = append(own, line)
		}
	}
	return own
}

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
		l.get(fmt.Sprint(skipped, " of unittest's tests")).set(Skipped)
	}
	failed := len(Log{Tests: l.all}.With(Failed))
	return Log{Tests: l.all, Unnamed: max(0, ran-skipped-failed)}
}
