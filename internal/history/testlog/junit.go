package testlog

import (
	"cmp"
	"encoding/xml"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// suiteTag begins the element of a test suite, and that of a list of them.
const suiteTag = "<testsuite"

var (
	// printedReport matches a report in a command's output.
	printedReport = regexp.MustCompile(`(?m)(^\s*|\?>)<testsuites?[\s>/]|<testcase `)
	// prolog matches what may precede the first element of a file, even if that is cut off.
	prolog = regexp.MustCompile(`^[\s\x00\x{feff}]*(<\?[^>]*>?\s*)?`)
	// forbidden matches the characters that XML does not allow, and references to them.
	forbidden = regexp.MustCompile(`[\x00-\x08\x0b\x0c\x0e-\x1f\x{fffe}\x{ffff}]|&#0*([0-8]|1[124-9]|2\d|3[01]|x0*(?i:[0-8bcef]|1[\da-f]));`)
)

// decode returns the content of a file in UTF-8, given that it is in UTF-8, UTF-16 or Latin-1.
func decode(content string) string {
	fallback := unicode.UTF8.NewDecoder()
	if !utf8.ValidString(content) && !strings.Contains(strings.ToUpper(prolog.FindString(content)), "UTF-8") {
		fallback = charmap.ISO8859_1.NewDecoder()
	}
	text, _, _ := transform.String(unicode.BOMOverride(fallback), content) // they replace invalid bytes
	return text
}

// Reports returns the JUnit reports among the files that a command has written, one after the
// other. dir is its working directory. Temporary files elsewhere are probably the data of a test.
func Reports(written []string, dir string, read func(name string) ([]byte, error)) string {
	var all strings.Builder
	for _, name := range written {
		temporary := strings.HasPrefix(name, "/tmp/") || strings.HasPrefix(name, "/var/tmp/")
		if path.Ext(name) != ".xml" || temporary && !strings.HasPrefix(name, dir+"/") {
			continue
		}
		content, removed := read(name)
		text := decode(string(content))
		isCutOff := removed == nil && strings.HasPrefix(suiteTag, strings.TrimSpace(prolog.ReplaceAllString(text, "")))
		if _, suites, ok := strings.Cut(text, suiteTag); ok || isCutOff {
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
	// Failures and Errors count those of its tests, and Problems are its own.
	Failures string         `xml:"failures,attr"`
	Errors   string         `xml:"errors,attr"`
	Problems []junitProblem `xml:"error"`
	Cases    []struct {
		Class    string         `xml:"classname,attr"`
		Name     string         `xml:"name,attr"`
		Status   string         `xml:"status,attr"` // of CTest and GoogleTest
		Result   string         `xml:"result,attr"`
		Failures []junitProblem `xml:"failure"`
		Errors   []junitProblem `xml:"error"`
		// Surefire and nextest report these for a test that has passed when it was retried.
		FlakyFailures []junitProblem `xml:"flakyFailure"`
		FlakyErrors   []junitProblem `xml:"flakyError"`
		Skipped       *junitProblem  `xml:"skipped"`
	} `xml:"testcase"`
}

// parseJUnit reads any number of reports.
func parseJUnit(reports string) (log Log) {
	var l list
	countsFailures := false
	for rest := forbidden.ReplaceAllString(Plain(strings.ToValidUTF8(reports, "?")), ""); strings.Contains(rest, suiteTag); {
		rest = rest[strings.Index(rest, suiteTag):]
		var s junitSuite
		d := xml.NewDecoder(strings.NewReader(rest))
		log.Unreadable = d.Decode(&s) != nil || log.Unreadable // the tests up to the damage still count
		log.Empty, countsFailures = true, countsFailures || s.countsFailures()
		log.Pytest = log.Pytest || slices.ContainsFunc(s.Suites, func(s junitSuite) bool { return s.Name == "pytest" })
		s.addTo(&l, "")
		rest = rest[max(1, d.InputOffset()):]
	}
	log.Tests = l.all
	log.Unreadable = log.Unreadable || countsFailures && len(log.With(Failed)) == 0
	return log
}

// countsFailures reports whether the summary of a suite says that something has failed.
func (s junitSuite) countsFailures() bool {
	return strings.Trim(s.Failures+s.Errors, "0 ") != "" || len(s.Problems) > 0 || slices.ContainsFunc(s.Suites, junitSuite.countsFailures)
}

// statuses has the outcomes that some runners give only in an attribute.
var statuses = map[string]Outcome{
	"disabled": Skipped, "notrun": Skipped, "skipped": Skipped, "suppressed": Skipped, "ignored": Skipped, "pending": Skipped,
	"fail": Failed, "failed": Failed, "error": Failed,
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
		if t.set(cmp.Or(statuses[strings.ToLower(c.Status)], statuses[strings.ToLower(c.Result)], Passed)); c.Skipped != nil {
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
