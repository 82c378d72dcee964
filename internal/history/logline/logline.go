// Package logline reads the logs of a run's nodes, and finds out when each line was written.
//
// The simulation records that. On real nodes, the time is the one that the line states, corrected
// for the faults of the node's clock.
package logline

import (
	"errors"
	"path/filepath"
	"strings"
	"time"

	"rift/harness/history"
)

// MaxBytes is how much of a log [Read] holds in memory, and how much of it has marks.
const MaxBytes = 64 << 20

// maxShown is how many bytes of a line [Read] keeps.
const maxShown = 1 << 20

// A Log is the log of a node, without its empty lines.
type Log struct {
	Node, Path string
	Lines      []Line
	Err        error // why some or all of its lines are missing
}

// A Line is a line of a log.
type Line struct {
	Text  string
	At    time.Duration // since the start of the run
	Timed bool          // At is known
	// Offset is where it begins in its file, and End where the next line begins.
	Offset, End int64
	Unfinished  bool // it lacks its newline
}

// NodeOf returns the node whose log a file is.
func NodeOf(path string) string { return strings.TrimSuffix(filepath.Base(path), ".log") }

// Read reads the logs of a run in order to show them, and shortens those that are very long. A
// verdict must rest on [Select] or a [Reader] instead, which have no limits.
func Read(run *history.Run) (logs []Log) {
	var unmarked []Log
	for _, path := range run.Logs {
		l := Log{Node: NodeOf(path), Path: path}
		l.Lines, l.Err = readLines(path)
		if marks := readMarks(MarksPath(path)); len(marks) > 0 {
			l.useMarks(marks)
		} else {
			unmarked = append(unmarked, l)
		}
		logs = append(logs, l)
	}
	origin := originOf(run, unmarked)
	for _, l := range unmarked {
		l.useTimestamps(origin, run.Clocks)
	}
	return logs
}

func readLines(path string) (lines []Line, err error) {
	err = Each(path, func(line Line) error {
		if line.End > MaxBytes {
			return errors.New("the file is larger than 64 MB; the rest was skipped")
		}
		if len(line.Text) > maxShown {
			line.Text = strings.ToValidUTF8(line.Text[:maxShown], "")
		}
		if line.Text != "" {
			lines = append(lines, line)
		}
		return nil
	})
	return lines, err
}
