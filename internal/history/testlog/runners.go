package testlog

import (
	"cmp"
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

// add adds a test, which may have run before.
func (l *list) add(t Test) {
	own := l.get(t.Name)
	t.Output, t.Namesakes = append(own.Output, t.Output...), own.Namesakes+t.Namesakes
	if own.Outcome == Failed {
		t.Outcome = Failed
	}
	*own = t
}

func (t *Test) set(o Outcome) {
	if t.Outcome != Failed {
		t.Outcome = o
	}
}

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
	ctestStart  = regexp.MustCompile(`^ +Start +\d+: (.+)$`)
	ctestResult = regexp.MustCompile(`^ *(?:\d+/(\d+))? Test +#\d+: (.+?) \.{2,} *(.*?) +[\d.]+ sec$`)
	ctestEnd    = regexp.MustCompile(`^\d+% tests passed`)
)

func parseCTest(lines []string) (log Log) {
	if !slices.ContainsFunc(lines, func(line string) bool { return strings.HasPrefix(line, "Test project /") }) {
		return log
	}
	var l list
	current, planned := "", 0
	for _, line := range lines {
		if m := ctestResult.FindStringSubmatch(line); m != nil {
			total, _ := strconv.Atoi(m[1]) // a repetition has none
			current, planned = m[2], max(planned, total)
			t := l.get(current)
			t.set(cmp.Or(map[string]Outcome{"Passed": Passed, "***Skipped": Skipped, "***Not Run (Disabled)": Skipped}[m[3]], Failed))
			t.Output = append(t.Output, strings.TrimLeft(m[3], "*"))
		} else if m := ctestStart.FindStringSubmatch(line); m != nil {
			current, log.Partial = "", true
			l.get(m[1])
		} else if ctestEnd.MatchString(line) {
			current, log.Partial, log.GaveUp = "", len(l.all) < planned, len(l.all) < planned
		} else if current != "" {
			t := l.get(current)
			t.Output = append(t.Output, line)
		}
	}
	log.Tests, log.Empty = l.all, len(l.all) == 0
	return log
}
