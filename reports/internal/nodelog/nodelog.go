// Package nodelog reads the nodes' logs for a report, and places their lines on the run's timeline.
package nodelog

import (
	"bufio"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/cli/plural"
	"rift/internal/prose"
)

const maxLogFile = 64 << 20 // bytes read from one log

// Log is the log of a node.
type Log struct {
	Node  string
	File  string // a relative link to the file; empty if it is outside the run directory
	lines []stampedLine
	err   error
}

// stampedLine is a line and the time that it states. A line without a timestamp takes that of the
// previous line.
type stampedLine struct {
	at   time.Time
	text string
}

// Read reads the logs of a run's nodes. A log that cannot be read says so in its Excerpt.
func Read(run *history.Run) []Log {
	var list []Log
	for _, path := range run.Logs {
		l := Log{Node: strings.TrimSuffix(filepath.Base(path), ".log")}
		if inside, err := filepath.Rel(run.Dir, path); err == nil && run.Dir != "" && filepath.IsLocal(inside) {
			l.File = (&url.URL{Path: "./" + filepath.ToSlash(inside)}).EscapedPath()
		}
		l.lines, l.err = readLog(path)
		list = append(list, l)
	}
	return list
}

func readLog(path string) (lines []stampedLine, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	in := bufio.NewScanner(f)
	in.Buffer(nil, 1<<20)
	var last time.Time
	for read := 0; in.Scan(); {
		if read += len(in.Bytes()); read > maxLogFile {
			return lines, errors.New("the file is larger than 64 MB; the rest was skipped")
		}
		text := strings.ToValidUTF8(in.Text(), "\uFFFD")
		if at, ok := timeOf(text); ok {
			last = at
		}
		if text != "" {
			lines = append(lines, stampedLine{last, text})
		}
	}
	return lines, in.Err()
}

// timestamp finds the first RFC 3339 time in a line, which most log libraries write.
var timestamp = regexp.MustCompile(`\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:[.,]\d{1,9})?(?:Z|[+-]\d\d:?\d\d)?`)

func timeOf(line string) (time.Time, bool) {
	text := timestamp.FindString(line)
	if text == "" {
		return time.Time{}, false
	}
	text = strings.Replace(strings.Replace(text, " ", "T", 1), ",", ".", 1)
	for _, layout := range []string{time.RFC3339Nano, "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05"} {
		if at, err := time.Parse(layout, text); err == nil {
			return at, true
		}
	}
	return time.Time{}, false
}

// stamp matches a line's timestamp and its key, as slog, logfmt and JSON write them.
var stamp = regexp.MustCompile(`^[\["]?(?:(?:time|ts|timestamp)"?[=:] ?"?)?` + timestamp.String() + `["\]]?[ ,]*`)

const (
	excerptLines = 60          // of one node's log
	excerptRunes = 400         // of one line
	logSlack     = time.Second // how much of a log is shown before and after a violation
)

// Excerpt is a few lines of a node's log, as text.
type Excerpt struct {
	Node, File string
	Lines      []string
	Note       string // which lines these are
	Open       bool   // shown unfolded, because this node is the suspect, or has logged a stack trace
}

// A Window is a part of the run, in time since its start.
type Window struct {
	From, To time.Duration
	OfTrace  bool // it is the time of a stack trace, and not of a violation
}

// near reports whether a time is within logSlack of the window.
func (w Window) near(at time.Duration) bool { return at >= w.From-logSlack && at <= w.To+logSlack }

// Excerpt returns the lines around a violation or, if v is nil or there are none, the last lines.
// when converts a line's timestamp to a time since the start of the run.
func (l Log) Excerpt(v *Window, when func(time.Time) time.Duration) Excerpt {
	e := Excerpt{Node: l.Node, File: l.File}
	var near []string
	total := 0
	for _, line := range l.lines {
		if v == nil || line.at.IsZero() {
			continue
		}
		if at := when(line.at); v.near(at) {
			total++
			near = append(near, prose.Moment(at)+"  "+prose.Clip(stamp.ReplaceAllString(line.text, ""), excerptRunes))
		}
	}
	where := "around the violation"
	if v != nil && v.OfTrace {
		where = "around the stack trace"
	}
	if total == 0 {
		total, where = len(l.lines), "at the end of the log"
		for _, line := range l.lines[max(0, total-excerptLines):] {
			near = append(near, prose.Clip(line.text, excerptRunes))
		}
	}
	e.Lines = near[max(0, len(near)-excerptLines):]
	e.Note = plural.Count(total, "line") + " " + where
	if total > len(e.Lines) {
		e.Note = fmt.Sprintf("The last %d of %s lines %s", len(e.Lines), plural.Thousands(total), where)
	}
	if l.err != nil {
		e.Note = fmt.Sprintf("The log could not be read: %v", l.err)
	}
	return e
}
