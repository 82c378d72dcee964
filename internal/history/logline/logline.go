// Package logline reads the logs of a run's nodes, and finds out when each line was written.
//
// The simulation records that. On real nodes, the time is the one that the line states, corrected
// for the faults of the node's clock.
package logline

import (
	"bufio"
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"

	"rift/harness/history"
)

// MaxBytes is how much of a log is read.
const MaxBytes = 64 << 20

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
	// Offset is where it begins in its file.
	Offset int64
}

// Read reads the logs of a run.
func Read(run *history.Run) (logs []Log) {
	var unmarked []Log
	for _, path := range run.Logs {
		l := Log{Node: strings.TrimSuffix(filepath.Base(path), ".log"), Path: path}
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
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var offset, next int64
	in := bufio.NewScanner(f)
	in.Buffer(nil, 1<<20)
	in.Split(func(data []byte, atEOF bool) (int, []byte, error) {
		advance, line, err := bufio.ScanLines(data, atEOF)
		offset, next = next, next+int64(advance)
		return advance, line, err
	})
	for in.Scan() {
		if next > MaxBytes {
			return lines, errors.New("the file is larger than 64 MB; the rest was skipped")
		}
		if len(in.Bytes()) > 0 {
			lines = append(lines, Line{Text: string(bytes.ToValidUTF8(in.Bytes(), []byte("\uFFFD"))), Offset: offset})
		}
	}
	return lines, in.Err()
}
