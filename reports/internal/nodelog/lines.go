package nodelog

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/internal/history/behaviour"
	"rift/internal/history/logline"
	"rift/internal/prose"
)

const (
	maxLogBytes     = 500_000 // of log lines beside the timeline
	firstViolations = 4       // lines near this many violations are kept before all others
)

// Line is a line of a node's log with its time in the run.
type Line struct {
	Node string `json:"node"`
	At   int64  `json:"at"` // nanoseconds since the run's start
	Text string `json:"text"`
	rank int    // if there are too many lines, those with a low rank stay
}

// applied matches the trace line that the reference node logs for each entry that it applies. The
// invariant checker needs these lines, but they would drown out the others.
var applied = regexp.MustCompile(`msg=trace .*event=apply\b`)

// IsNoise reports whether a log line is of no use to the reader of a report.
func IsNoise(line string) bool { return applied.MatchString(line) }

// Lines returns those lines of all logs whose time is known.
func Lines(logs []logline.Log) []Line {
	list := []Line{}
	for _, log := range logs {
		for _, l := range log.Lines {
			if l.Timed && !IsNoise(l.Text) {
				list = append(list, Line{Node: log.Node, At: int64(l.At), Text: prose.Clip(l.Text, excerptRunes)})
			}
		}
	}
	return list
}

// Limit sorts lines by time. If there are too many, it prefers those near violations, and then
// warnings and errors. A window with a negative From stands for a violation of unknown time.
func Limit(list []Line, violations []Window) []Line {
	for i, l := range list {
		list[i].rank = rankOf(l.Text, l.At, violations)
	}
	slices.SortStableFunc(list, func(a, b Line) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.At, b.At), cmp.Compare(a.Node, b.Node))
	})
	room := maxLogBytes
	for i, l := range list {
		if room -= len(l.Text); room < 0 {
			list = list[:i]
			break
		}
	}
	slices.SortStableFunc(list, func(a, b Line) int { return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.Node, b.Node)) })
	return list
}

// Telling returns at most n lines of a node, from shortly before a violation to its end, each after
// its time. It prefers warnings and errors, and the last line of each kind.
func Telling(list []Line, node string, v Window, n int) (texts []string) {
	var picked []Line
	seen := make(map[string]bool)
	for _, l := range slices.Backward(list) {
		if at := time.Duration(l.At); l.Node != node || at < v.From-logSlack || at > v.To {
			continue
		}
		if kind := behaviour.Template(l.Text); !seen[kind] {
			seen[kind], picked = true, append(picked, l)
		}
	}
	slices.SortStableFunc(picked, func(a, b Line) int { return cmp.Compare(rankOf(a.Text, a.At, nil), rankOf(b.Text, b.At, nil)) })
	picked = picked[:min(len(picked), n)]
	slices.Reverse(picked)
	slices.SortStableFunc(picked, func(a, b Line) int { return cmp.Compare(a.At, b.At) })
	for _, l := range picked {
		texts = append(texts, prose.Moment(time.Duration(l.At))+"  "+logline.TrimTimestamp(l.Text))
	}
	return texts
}

// Quoted returns when a node logged the first line that an anomaly quotes, or 0. If the node has
// logged that line several times, it returns the time that is nearest to a given one.
func Quoted(list []Line, a checker.Anomaly, near time.Duration) time.Duration {
	for _, step := range a.Steps {
		text := prose.Clip(step, excerptRunes)
		var times []time.Duration
		for _, l := range list {
			if l.Node == a.Node && l.Text == text {
				times = append(times, time.Duration(l.At))
			}
		}
		if len(times) > 0 {
			return slices.MinFunc(times, func(x, y time.Duration) int { return cmp.Compare((x - near).Abs(), (y - near).Abs()) })
		}
	}
	return 0
}

// rankOf returns a line's rank: 0 near one of the first violations, 1 near another one, 2 for
// warnings and errors, else 3.
func rankOf(text string, at int64, violations []Window) int {
	for i, v := range violations {
		if v.From >= 0 && v.near(time.Duration(at)) {
			return min(i/firstViolations, 1)
		}
	}
	lower := strings.ToLower(text[:min(len(text), 200)])
	for _, word := range []string{"warn", "error", "panic", "fatal"} {
		if strings.Contains(lower, word) {
			return 2
		}
	}
	return 3
}
