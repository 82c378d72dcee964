package logline

import (
	"regexp"
	"strings"
	"time"

	"rift/harness/history"
)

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

// TrimTimestamp returns a line without the timestamp that it begins with.
func TrimTimestamp(line string) string { return stamp.ReplaceAllString(line, "") }

// useTimestamps gives each line the time that it states, or else that of the previous line.
func (l Log) useTimestamps(origin time.Time, clocks []history.ClockSample) {
	var last Line
	for i, line := range l.Lines {
		if stated, ok := timeOf(line.Text); ok {
			last = Line{At: trueTime(clocks, l.Node, stated.Sub(origin)), Timed: true}
		}
		l.Lines[i].At, l.Lines[i].Timed = last.At, last.Timed
	}
}

// originOf returns the wall-clock time of the run's start. Simulated nodes have a simulated date.
// For those on WebAssembly, it is the time of the first log line.
func originOf(run *history.Run, logs []Log) (first time.Time) {
	if run.Test.Engine == history.Native {
		return run.Test.SimulatedStart()
	}
	if run.Test.Cluster != history.Simulated && !run.Test.Started.IsZero() {
		return run.Test.Started
	}
	for _, log := range logs {
		for _, line := range log.Lines {
			if at, ok := timeOf(line.Text); ok {
				if first.IsZero() || at.Before(first) {
					first = at
				}
				break
			}
		}
	}
	return first
}

// trueTime converts a time on a node's wall clock, which faults may have skewed, to the host's.
// Both are times since the start of the run.
func trueTime(clocks []history.ClockSample, node string, stated time.Duration) time.Duration {
	var last history.ClockSample
	for _, s := range clocks {
		if s.Node != node || s.Down || s.WallRate == 0 {
			continue
		}
		if at, ok := shown(last, stated); ok && at < s.Time {
			return at
		}
		last = s
	}
	if at, ok := shown(last, stated); ok {
		return at
	}
	return stated
}

// shown returns when a clock shows the given time, if it runs on as in the sample. It returns
// false if the clock never does.
func shown(s history.ClockSample, stated time.Duration) (time.Duration, bool) {
	if s.WallRate == 0 {
		return 0, false
	}
	at := s.Time + time.Duration(float64(stated-s.Time-s.Wall)/s.WallRate)
	return at, at >= s.Time
}
