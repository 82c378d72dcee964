// Package testlog reads the results of single tests from what a test runner has written.
//
// It knows the JUnit report of pytest, the framed output of a Go test, Rust's test harness, TAP,
// and Python's unittest.
package testlog

import (
	"encoding/xml"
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

// A Test is the result of one test, with its subtests. If it ran several times, one failure counts.
type Test struct {
	Name    string
	Outcome Outcome
	Output  []string
}

// Parse returns the tests in a runner's JUnit report, or else in its output. It returns none if it
// knows neither format.
func Parse(output string, junit []byte) []Test {
	if all := parseJUnit(junit); len(all) > 0 {
		return all
	}
	lines := strings.Split(strings.TrimRight(output, "\n"), "\n")
	for _, parse := range []func([]string) []Test{parseGo, parseRust, parseTAP, parseUnittest} {
		if all := parse(lines); len(all) > 0 {
			return all
		}
	}
	return nil
}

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

func parseJUnit(report []byte) []Test {
	type problem struct {
		Text string `xml:",chardata"`
	}
	var suites struct {
		Cases []struct {
			Class    string    `xml:"classname,attr"`
			Name     string    `xml:"name,attr"`
			Failures []problem `xml:"failure"`
			Errors   []problem `xml:"error"`
			Skipped  *problem  `xml:"skipped"`
		} `xml:"testsuite>testcase"`
	}
	if xml.Unmarshal(report, &suites) != nil {
		return nil
	}
	var l list
	for _, c := range suites.Cases {
		t := l.get(strings.Trim(c.Class+"."+c.Name, "."))
		if t.set(Passed); c.Skipped != nil {
			t.set(Skipped)
		}
		for _, p := range slices.Concat(c.Failures, c.Errors) {
			t.Outcome, t.Output = Failed, append(t.Output, strings.Split(p.Text, "\n")...)
		}
	}
	return l.all
}

// goFrame matches the lines with which a Go test marks its events under -test.v=test2json.
var goFrame = regexp.MustCompile(`\x16\s*(?:=== (\w+) *|--- (PASS|FAIL|SKIP): )(\S*)`)

func parseGo(lines []string) []Test {
	var l list
	var paused []string
	current := ""
	for _, line := range lines {
		m := goFrame.FindStringSubmatch(line)
		if m == nil {
			if current != "" && !strings.HasPrefix(line, "\x16") {
				t := l.get(current)
				t.Output = append(t.Output, line)
			}
			continue
		}
		name, _, isSubtest := strings.Cut(m[3], "/")
		if name == "" { // what follows belongs to no test, unless it is the panic of the last one
			continue
		}
		current = name
		switch t := l.get(name); {
		case isSubtest && m[2] == "FAIL":
			t.Outcome, t.Output = Failed, append(t.Output, "--- FAIL: "+m[3])
		case isSubtest:
		case m[2] != "":
			t.set(map[string]Outcome{"PASS": Passed, "FAIL": Failed, "SKIP": Skipped}[m[2]])
		case m[1] == "RUN" && t.Outcome != Failed:
			t.Outcome, t.Output = Unfinished, nil
		case m[1] == "PAUSE":
			paused = append(paused, name)
		case m[1] == "CONT":
			paused = slices.DeleteFunc(paused, func(other string) bool { return other == name })
		}
	}
	for _, name := range paused { // they never got their turn
		l.get(name).set(Skipped)
	}
	return l.all
}

var (
	rustStart  = regexp.MustCompile(`^running \d+ tests?$`)
	rustResult = regexp.MustCompile(`^test (\S+)(?: - should panic)? \.\.\. (ok|FAILED|ignored)?`)
	rustOutput = regexp.MustCompile(`^---- (\S+) stdout ----$`)
)

func parseRust(lines []string) []Test {
	if !slices.ContainsFunc(lines, rustStart.MatchString) {
		return nil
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
	return l.all
}

var (
	tapStart  = regexp.MustCompile(`^(TAP version \d+|1\.\.\d+)$`)
	tapResult = regexp.MustCompile(`^(not )?ok (\d+)(?: - | )?([^#]*)(?i:# *(skip|todo))?`)
)

func parseTAP(lines []string) []Test {
	if !slices.ContainsFunc(lines, tapStart.MatchString) {
		return nil
	}
	var l list
	var nested []string // the lines of the subtests, which come before their parent's result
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
		case current != "":
			t := l.get(current)
			t.Output = append(t.Output, line)
		case strings.HasPrefix(line, " "):
			nested = append(nested, line)
		}
	}
	return l.all
}

var (
	unittestEnd     = regexp.MustCompile(`^Ran \d+ tests? in `)
	unittestFailure = regexp.MustCompile(`^(?:FAIL|ERROR): (\w+) \(([\w.]+)\)`)
	unittestRule    = regexp.MustCompile(`^(-{70}|={70})$`)
)

// parseUnittest returns only the tests that have failed, since the others are seldom named.
func parseUnittest(lines []string) []Test {
	if !slices.ContainsFunc(lines, unittestEnd.MatchString) {
		return nil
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
	return l.all
}

// Blamed returns the tests that have failed. If the runner has failed although none of them has, it
// returns those that were running.
func Blamed(tests []Test, runnerFailed bool) []Test {
	with := func(o Outcome) []Test {
		return slices.DeleteFunc(slices.Clone(tests), func(t Test) bool { return t.Outcome != o })
	}
	if failed := with(Failed); len(failed) > 0 || !runnerFailed {
		return failed
	}
	return with(Unfinished)
}
