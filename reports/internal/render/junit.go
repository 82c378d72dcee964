package render

import (
	"encoding/xml"
	"io"
	"strconv"
	"time"

	"rift/checker"
)

type junitSuites struct {
	XMLName xml.Name   `xml:"testsuites"`
	Suite   JUnitSuite `xml:"testsuite"`
}

// JUnitSuite is a testsuite element.
type JUnitSuite struct {
	Name       string          `xml:"name,attr"`
	Tests      int             `xml:"tests,attr"`
	Failures   int             `xml:"failures,attr"`
	Errors     int             `xml:"errors,attr"`
	Skipped    int             `xml:"skipped,attr"`
	Time       string          `xml:"time,attr"`
	Properties []JUnitProperty `xml:"properties>property"`
	Cases      []JUnitCase     `xml:"testcase"`
}

// JUnitProperty is a property element.
type JUnitProperty struct {
	Name  string `xml:"name,attr"`
	Value string `xml:"value,attr"`
}

// JUnitCase is a testcase element.
type JUnitCase struct {
	Name    string        `xml:"name,attr"`
	Class   string        `xml:"classname,attr"`
	Time    string        `xml:"time,attr,omitempty"` // in seconds
	Failure *JUnitProblem `xml:"failure"`
	Error   *JUnitProblem `xml:"error"`
	Skipped *JUnitProblem `xml:"skipped"`
	Out     string        `xml:"system-out,omitempty"`
}

// JUnitProblem is a failure, error or skipped element.
type JUnitProblem struct {
	Message string `xml:"message,attr"`
	Type    string `xml:"type,attr"`
	Body    string `xml:",cdata"`
}

// JUnitProperties returns the properties of a suite: its verdict, the reason, and the facts.
func JUnitProperties(v checker.Verdict, reason string, facts []Fact) []JUnitProperty {
	list := []JUnitProperty{{"verdict", v.String()}, {"reason", reason}}
	for _, f := range facts {
		list = append(list, JUnitProperty{f.ID, f.Value})
	}
	return list
}

// JUnitTime formats a duration in seconds.
func JUnitTime(d time.Duration) string { return strconv.FormatFloat(d.Seconds(), 'f', 3, 64) }

// WriteJUnit writes an XML document with one suite.
func WriteJUnit(w io.Writer, suite JUnitSuite) error {
	body, err := xml.MarshalIndent(junitSuites{Suite: suite}, "", "  ")
	if err != nil {
		return err
	}
	_, err = io.WriteString(w, xml.Header+string(body)+"\n")
	return err
}
