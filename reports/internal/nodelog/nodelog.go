// Package nodelog selects the lines of the nodes' logs that a report shows.
package nodelog

import (
	"fmt"
	"net/url"
	"path/filepath"
	"time"

	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/history/logline"
	"rift/internal/prose"
)

// Log is the log of a node.
type Log struct {
	logline.Log
	File string // a relative link to the file; empty if it is outside the run directory
}

// Link adds to each log of a run the link to its file.
func Link(run *history.Run, logs []logline.Log) (list []Log) {
	for _, log := range logs {
		l := Log{Log: log}
		if inside, err := filepath.Rel(run.Dir, l.Path); err == nil && run.Dir != "" && filepath.IsLocal(inside) {
			l.File = (&url.URL{Path: "./" + filepath.ToSlash(inside)}).EscapedPath()
		}
		list = append(list, l)
	}
	return list
}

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
func (l Log) Excerpt(v *Window) Excerpt {
	e := Excerpt{Node: l.Node, File: l.File}
	var near []string
	total := 0
	for _, line := range l.Lines {
		if v != nil && line.Timed && v.near(line.At) {
			total++
			near = append(near, prose.Moment(line.At)+"  "+prose.Clip(logline.TrimTimestamp(line.Text), excerptRunes))
		}
	}
	where := "around the violation"
	if v != nil && v.OfTrace {
		where = "around the stack trace"
	}
	if total == 0 {
		total, where = len(l.Lines), "at the end of the log"
		for _, line := range l.Lines[max(0, total-excerptLines):] {
			near = append(near, prose.Clip(line.Text, excerptRunes))
		}
	}
	e.Lines = near[max(0, len(near)-excerptLines):]
	e.Note = plural.Count(total, "line") + " " + where
	if total > len(e.Lines) {
		e.Note = fmt.Sprintf("The last %d of %s lines %s", len(e.Lines), plural.Thousands(total), where)
	}
	if l.Err != nil {
		e.Note = fmt.Sprintf("The log could not be read: %v", l.Err)
	}
	return e
}
