package testlog

import (
	"cmp"
	"encoding/xml"
	"path"
	"slices"
	"strings"
)

// suiteTag begins the element of a test suite, and that of a list of them.
const suiteTag = "<testsuite"

// Reports returns the JUnit reports among the files that a command has written, one after the
// other. dir is its working directory. Temporary files elsewhere are probably the data of a test.
func Reports(written []string, dir string, read func(name string) string) string {
	var all strings.Builder
	for _, name := range written {
		temporary := strings.HasPrefix(name, "/tmp/") || strings.HasPrefix(name, "/var/tmp/")
		if path.Ext(name) != ".xml" || temporary && !strings.HasPrefix(name, dir+"/") {
			continue
		}
		if _, suites, ok := strings.Cut(read(name), suiteTag); ok {
			all.WriteString(suiteTag + suites + "\n")
		}
	}
	return all.String()
}

type junitProblem struct {
	Message string `xml:"message,attr"`
	Text    string `xml:",chardata"`
}

// A junitSuite is a suite, or a list of them.
type junitSuite struct {
	Name   string       `xml:"name,attr"`
	Suites []junitSuite `xml:"testsuite"`
	Cases  []struct {
		Class    string         `xml:"classname,attr"`
		Name     string         `xml:"name,attr"`
		Failures []junitProblem `xml:"failure"`
		Errors   []junitProblem `xml:"error"`
		// Surefire and nextest report these for a test that has passed when it was retried.
		FlakyFailures []junitProblem `xml:"flakyFailure"`
		FlakyErrors   []junitProblem `xml:"flakyError"`
		Skipped       *junitProblem  `xml:"skipped"`
	} `xml:"testcase"`
}

// parseJUnit reads any number of reports. The log is partial if one of them is damaged.
func parseJUnit(reports string) (log Log) {
	var l list
	for rest := reports; strings.Contains(rest, suiteTag); {
		rest = rest[strings.Index(rest, suiteTag):]
		var s junitSuite
		d := xml.NewDecoder(strings.NewReader(rest))
		if d.Decode(&s) != nil {
			log.Partial = len(l.all) > 0
			break
		}
		log.Pytest = log.Pytest || slices.ContainsFunc(s.Suites, func(s junitSuite) bool { return s.Name == "pytest" })
		s.addTo(&l, "")
		rest = rest[d.InputOffset():]
	}
	log.Tests = l.all
	return log
}

// addTo adds the tests of a suite, given the names of those around it.
func (s junitSuite) addTo(l *list, outer string) {
	const nodeClass = "test" // Node.js has nested suites instead of classes
	for _, c := range s.Cases {
		if c.Class+c.Name == "" { // it was interrupted
			continue
		}
		if c.Class == nodeClass && outer != "pytest." {
			c.Class = strings.TrimSuffix(outer, ".")
		}
		t := l.get(strings.Trim(c.Class+"."+c.Name, "."))
		if t.set(Passed); c.Skipped != nil {
			t.set(Skipped)
		}
		for _, p := range slices.Concat(c.Failures, c.Errors, c.FlakyFailures, c.FlakyErrors) {
			t.Outcome, t.Output = Failed, append(t.Output, strings.Split(cmp.Or(strings.TrimSpace(p.Text), p.Message), "\n")...)
		}
	}
	for _, inner := range s.Suites {
		inner.addTo(l, outer+inner.Name+".")
	}
}
