package runs

import (
	"io"
	"regexp"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/history/logline"
)

// logLine is a line of a log.
type logLine struct {
	text   string // its beginning
	whole  string
	number int   // from 1
	end    int64 // the offset of its last byte
}

// logReader reads a log by lines, and can look ahead.
type logReader struct {
	in       *logline.Reader
	ahead    []logLine
	lines    int     // how many were read from in
	previous logLine // the line before current
	current  logLine
	err      error
}

func newLogReader(in io.Reader) *logReader { return &logReader{in: logline.NewReader(in)} }

// beginning returns as much of a line as is quoted.
func beginning(line string) string { return strings.ToValidUTF8(line[:min(len(line), maxLogLine)], "") }

// peek returns the line that follows the current one after i others.
func (l *logReader) peek(i int) (text string, ok bool) {
	for len(l.ahead) <= i && l.err == nil {
		var line logline.Line
		if line, l.err = l.in.Next(); l.err == nil {
			l.lines++
			l.ahead = append(l.ahead, logLine{beginning(line.Text), line.Text, l.lines, line.End - 1})
		}
	}
	if len(l.ahead) <= i {
		return "", false
	}
	return l.ahead[i].text, true
}

// next advances to the next line, and reports whether there is one.
func (l *logReader) next() bool {
	if _, ok := l.peek(0); !ok {
		return false
	}
	l.previous, l.current = l.current, l.ahead[0]
	l.ahead = slices.Delete(l.ahead, 0, 1)
	return true
}

// traceback is the first line of every Python stack trace, caught or not.
const traceback = "Traceback (most recent call last):"

// maxTrace is how many lines of a stack trace are searched for its cause.
const maxTrace = 500

var (
	rustPanic = regexp.MustCompile(`^thread '.*' (\(\d+\) )?panicked at `)
	// outermostFrame matches the first frame of a Python exception that reached the top level.
	outermostFrame = regexp.MustCompile(`^  File .*, in (<module>|_run_module_as_main)$`)
	// secondPanic matches the Rust panics that an earlier one causes.
	secondPanic = regexp.MustCompile(`PoisonError|on an .Err. value: Any \{|JoinError::Panic|panic in a (function that cannot unwind|destructor)`)
	// signalReport matches the line of a Go or JVM crash report that names the signal.
	signalReport = regexp.MustCompile(`^(\[signal |#  )SIG`)
	// reportPart matches the other lines that look like a crash, but are part of the one before.
	reportPart = regexp.MustCompile(`^(terminate called recursively|Fatal Python error: Aborted|fatal runtime error: (failed to initiate panic|thread local panicked))`)
	// errorRecord matches a log record that may introduce a stack trace.
	errorRecord = regexp.MustCompile(`(?i)\b(error|warn|warning|exception|critical)\b`)
)

// cause returns the lines of the current crash report that give its reason, without stack frames.
func (l *logReader) cause(kind string) []string {
	lines := []string{l.current.text}
	if next, ok := l.peek(0); ok && rustPanic.MatchString(lines[0]) && strings.HasSuffix(lines[0], ":") {
		return append(lines, next)
	}
	python := lines[0] == traceback
	for i := 0; kind == uncaught && i < maxTrace; i++ {
		switch line, _ := l.peek(i); {
		case strings.HasPrefix(line, "Caused by: "), strings.HasPrefix(line, "  what(): "):
			lines = append(lines, line)
		case i == 0 && line == traceback:
			python = true
		case strings.HasPrefix(line, " "), strings.HasPrefix(line, "\t"):
		case python && line != "":
			return append(lines, line)
		default:
			return lines
		}
	}
	return lines
}

// continues reports whether the current line, which looks like a crash, is part of the report that
// came just before it.
func (l *logReader) continues() bool {
	line := l.current.text
	return signalReport.MatchString(line) || reportPart.MatchString(line) ||
		line == traceback && strings.HasPrefix(l.previous.text, "Exception in thread ")
}

// signalLine returns the line that names the signal in the current report, if it has one among its
// first lines.
func (l *logReader) signalLine(kind string, lines int) (string, bool) {
	for i := 0; kind == fatalError && i < lines; i++ {
		if line, _ := l.peek(i); signalReport.MatchString(line) {
			return line, true
		}
	}
	return "", false
}

// handled reports whether the current line begins the trace of a Python exception that did not
// crash the node. A trace begins at the frame that caught the exception. If that is the top level,
// the node's next views decide, or else whether a log record introduces the trace.
func (l *logReader) handled(views []history.View) bool {
	if l.current.text != traceback {
		return false
	}
	if frame, _ := l.peek(0); !outermostFrame.MatchString(frame) || slices.Contains(l.cause(uncaught), "KeyboardInterrupt") {
		return true
	}
	switch n := responses(views, l.current.end); {
	case n >= enoughResponses:
		return true
	case slices.ContainsFunc(views, func(v history.View) bool {
		return v.Logged > l.current.end && v.State == history.Unreachable
	}):
		return false
	default:
		return n > 0 || errorRecord.MatchString(l.previous.text)
	}
}

// enoughResponses is how many responses show that a node outlived a line of its log. The first may
// be older than the size of the log that was recorded with it.
const enoughResponses = 2

// responses counts a node's responses in a row after it logged the byte at an offset.
func responses(views []history.View, offset int64) (n int) {
	for _, v := range views {
		switch {
		case v.Logged <= offset:
		case v.State == history.Unreachable:
			return n
		default:
			n++
		}
	}
	return n
}
