package finding

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/behaviour"
	"rift/internal/prose"
)

// This file tells apart the ways in which one command, or one test, can fail.

// Ending says how the command of a run has failed, given its output. That is part of the ID of a
// failure without a test's name, so it has nothing that varies between the runs of one bug.
func Ending(run *history.Run, output []string) string {
	const signalled, longest = 128, 80
	e := run.Executions[0]
	if m := testFrame.FindStringSubmatch(e.Report); m != nil && e.Hang != "" {
		return "hang in " + m[1]
	} else if e.Hang != "" {
		return "hang"
	}
	ending, function := e.Status(), innermost(lastTrace(output))
	if n := len(run.Stacks); n > 0 {
		crash := run.Stacks[n-1]
		for _, thread := range crash.Threads {
			function = cmp.Or(function, lists.First(thread.Frames, func(f history.Frame) bool { return !f.Runtime && !libraryFunction.MatchString(f.Function) }).Function)
		}
		if crash.Signal != ending {
			ending += " after " + crash.Signal
		}
	}
	if function != "" {
		ending += " in " + function
	}
	if words := lastWords(output); words != "" && e.Code < signalled {
		ending += ": " + words
		if places := assertion.FindAllStringSubmatch(strings.Join(lastTrace(output), "\n"), -1); len(places) > 0 && !strings.Contains(words, " ") {
			statement := strings.TrimSpace(places[len(places)-1][4]) // Python's exception has no message
			ending += " at " + prose.Clip(statement, longest)
		}
	}
	return ending
}

// testFrame matches a test among the stacks of Python's threads.
var testFrame = regexp.MustCompile(`(?m)^  File ".*", line \d+ in (test\w+)$`)

// traceStart matches the first line of a stack trace of Go, Python, Java or a sanitizer.
var traceStart = regexp.MustCompile(`^(panic: |fatal error: |Traceback \(|Fatal Python error|Exception in thread |(==\d+==)?(ERROR|WARNING): \w+Sanitizer)`)

// lastTrace returns some output from the start of its last stack trace, or nil if it has none.
func lastTrace(output []string) []string {
	for i, line := range slices.Backward(output) {
		if traceStart.MatchString(line) {
			return output[i:]
		}
	}
	return nil
}

var (
	// afterword matches the lines that follow an error: its stack, and what runtimes and build
	// tools add.
	afterword = regexp.MustCompile(`^(\s+(at |File "|/|\.\.\. )|\S+\(.*\)$|goroutine |created by |g?make(\[\d+\])?: |npm (ERR|error)|exit status |FAIL($|\t)|note: |Node\.js v)`)
	// standIn matches what a replay uses in place of a secret.
	standIn = regexp.MustCompile(`x{6,}`)
)

// lastWords returns the constant part of the last message in some output.
func lastWords(output []string) string {
	for _, line := range slices.Backward(output) {
		if words := behaviour.Template(standIn.ReplaceAllString(line, "0")); words != "" && !afterword.MatchString(line) {
			return strings.TrimRight(words, ".:")
		}
	}
	return ""
}

// assertion matches a place at which a test of Go, Rust or Python has failed, and what follows.
var assertion = regexp.MustCompile(`(?m)(?:^ *|panicked at )([\w./-]+\.(?:go|rs|py):\d+)[:\d]*:\s*(?:in .*\n)?(.*)|File "(.*", line \d+).*\n(.*)`)

// Assertion returns the last place that a failed test has named, and the constant part of its
// message. Both are empty if it has named none, as when it hangs.
func Assertion(report checker.Report, test Symptom) (place, message string) {
	for _, a := range Anomalies(report, test) {
		for _, m := range assertion.FindAllStringSubmatch(strings.Join(a.Steps, "\n"), -1) {
			place, message = m[1]+m[3], behaviour.Template(m[2]+m[4])
		}
	}
	return place, message
}

// FailsAlike reports whether the repetition of a run has a symptom of that run, given the reports
// of both. A test must also fail at the same place, and with the same message.
func FailsAlike(repetition *history.Run, first, second checker.Report, s Symptom) bool {
	how := func(r checker.Report) string {
		place, _ := Assertion(r, s)
		return place + lists.Join(Anomalies(r, s), "\n", func(a checker.Anomaly) string { return lastWords(a.Steps) })
	}
	return Recurs(repetition, second, InSameBuild(s)...) && (!s.IsTest() || how(first) == how(second))
}
