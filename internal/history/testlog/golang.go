package testlog

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"

	"rift/internal/base/lists"
)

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
	l.blameSubtests()
	log.Tests = l.all
	return log
}

// blameSubtests lets each test pass whose outcome one of its subtests explains.
func (l *list) blameSubtests() {
	for _, t := range slices.Backward(slices.Clone(l.all)) {
		for at := strings.LastIndexByte(t.Name, '/'); at > 0; at = strings.LastIndexByte(t.Name[:at], '/') {
			if i, ok := l.places[t.Name[:at]]; ok && l.all[i].Outcome == t.Outcome && t.Outcome != Skipped {
				l.all[i].Outcome = Passed
			}
		}
	}
}

// goOutcomes has the outcome after each event. A test that is paused may never get its turn.
var goOutcomes = map[string]Outcome{"PASS": Passed, "FAIL": Failed, "SKIP": Skipped, "PAUSE": Skipped, "CONT": Unfinished}

var (
	// goPackage matches the line with which the go command ends the output of a package.
	goPackage = regexp.MustCompile(`^(ok  |FAIL)\t(\S+)\s`)
	goEvent   = regexp.MustCompile(`^(\s*)(?:=== (RUN|PAUSE|CONT|NAME) +(\S+)|--- (PASS|FAIL|SKIP): (\S+) \([\d.]+s\))$`)
)

// parseGoCommand reads what `go test` prints, with or without -v or -json. It also reads a compiled
// test that a script runs.
func parseGoCommand(lines []string) (log Log) {
	lines, start := withoutGoJSON(lines), 0
	for i, line := range lines {
		m := goPackage.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		own := parseGoProgram(lines[start:i], m[1] != "FAIL")
		for j := range own.Tests {
			if own.Tests[j].Name += " in " + m[2]; own.Tests[j].Occasional {
				own.Tests[j].Within = m[2]
			}
		}
		if own.Empty = strings.HasSuffix(line, "[no tests to run]"); !own.Empty && !slices.ContainsFunc(own.Tests, func(t Test) bool { return !t.Occasional }) {
			own.Tests = append(own.Tests, Test{Name: m[2], Outcome: Passed})
		}
		log, start = log.join(own), i+1
	}
	if rest := lines[start:]; slices.ContainsFunc(rest, goEvent.MatchString) && (isVerboseGo(rest) || slices.Contains(rest, "FAIL")) {
		log = log.join(parseGoProgram(rest, slices.Contains(rest, "PASS") && !slices.Contains(rest, "FAIL")))
	}
	return log
}

func isVerboseGo(lines []string) bool {
	return slices.ContainsFunc(lines, func(line string) bool { return strings.HasPrefix(line, "=== RUN  ") })
}

// parseGoProgram reads the unframed output of one test program. If that has passed, any failure in
// its output is only text that a test has printed.
func parseGoProgram(lines []string, passed bool) Log {
	framed := lists.Map(lines, func(line string) string {
		if goEvent.MatchString(line) || line == "PASS" || line == "FAIL" {
			return "\x16" + line
		}
		return line
	})
	log, verbose := parseGo(framed), isVerboseGo(lines)
	if passed {
		log = Log{Tests: log.With(Passed, Skipped)}
	} else if len(log.With(Failed)) == 0 {
		log.Partial = true
	}
	for i := range log.Tests {
		log.Tests[i].Occasional = !verbose
	}
	return log
}

// withoutGoJSON replaces the events of `go test -json` with the output of each package in turn.
func withoutGoJSON(lines []string) (plain []string) {
	packages := make(map[string][]byte)
	for _, line := range lines {
		var event struct{ Action, Package, Output string }
		if strings.HasPrefix(line, `{"Time":`) && json.Unmarshal([]byte(line), &event) == nil && event.Action != "" {
			packages[event.Package] = append(packages[event.Package], event.Output...)
		} else {
			plain = append(plain, line)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(packages)) {
		plain = append(plain, strings.Split(string(packages[name]), "\n")...)
	}
	return plain
}
