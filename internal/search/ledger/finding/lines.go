package finding

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/behaviour"
	"rift/internal/history/difference"
	"rift/internal/history/logline"
	"rift/internal/prose"
)

// This file finds the log lines that failing runs have, and passing runs lack.

// A Line is the first line of its kind in the logs of a run.
type Line struct {
	Kind string `json:"kind"` // the line without its variable parts
	// These are empty for a run that passed.
	Node string `json:"node,omitempty"`
	Text string `json:"text,omitempty"`
}

// Lines returns the kinds of line that a run's nodes logged, or nil if it has no logs. If the run
// has violations, it returns those that are new between the start of its main phase and the
// violations. Errors come first, and among equals the earliest, which is nearest to the cause.
func Lines(run *history.Run, report checker.Report) []Line {
	const mostKinds, width = 2000, 200
	if len(run.Logs) == 0 || run.Test.Exec != nil {
		return nil
	}
	from, until := time.Duration(math.MinInt64), time.Duration(history.Never)
	if seen := distinct(report); report.Verdict == checker.Invalid && len(seen) > 0 {
		from = lists.First(run.Phases, func(p history.Phase) bool { return p.Name == history.MainPhase }).Start
		until = slices.Max(lists.Map(seen, func(s sighting) time.Duration { return seenAt(run, s.anomaly) }))
	}
	all, first, read := []Line{}, make(map[string]time.Duration), make(map[string]bool)
	for _, log := range logline.Read(run) {
		for _, l := range log.Lines {
			shape := strings.Join(strings.FieldsFunc(l.Text, unicode.IsDigit), "0") // it is cheaper than a template
			if read[shape] || isIndented(l.Text) || l.Timed && l.At > until || len(all) == mostKinds {
				continue
			}
			read[shape] = true
			kind := behaviour.Template(l.Text)
			if _, known := first[kind]; known || kind == "" {
				continue
			}
			if first[kind] = l.At; l.Timed && l.At < from {
				continue
			}
			line := Line{Kind: kind}
			if report.Verdict == checker.Invalid {
				line.Node, line.Text = log.Node, prose.Clip(strings.TrimSpace(logline.TrimTimestamp(l.Text)), width)
			}
			all = append(all, line)
		}
	}
	slices.SortStableFunc(all, func(a, b Line) int { return cmp.Or(a.calm()-b.calm(), cmp.Compare(first[a.Kind], first[b.Kind])) })
	return all
}

// routineLevel matches the level of a line that reports no error, whatever its words.
var routineLevel = regexp.MustCompile(`\b(INFO|DEBUG|TRACE)\b|(?i:\blevel"?[=:] ?"?|\[)(info|debug|trace)\b`)

// calm is lower for a line that looks more like a serious error.
func (l Line) calm() int {
	for i, pattern := range alarming {
		if pattern.MatchString(l.Text) && !routineLevel.MatchString(l.Text) {
			return i
		}
	}
	return len(alarming)
}

func (l Line) isError() bool { return l.calm() < len(alarming)-1 }

// Logs has the lines of some failing runs that no passing run has.
type Logs struct {
	Failing [][]Line // for each run
	Passing int      // how many passing runs they were compared with
}

// fewPassing is how many passing runs it takes to learn which errors a store logs anyway.
const fewPassing = 3

// counts returns how many of the runs have each kind of line.
func (l Logs) counts() map[string]int {
	counts := make(map[string]int)
	for _, line := range slices.Concat(l.Failing...) {
		counts[line.Kind]++
	}
	return counts
}

// Telltales returns the Telltale for the failures of each run: the kind of error that it shares
// with the most other runs, or "".
func (l Logs) Telltales() []string {
	counts := l.counts()
	return lists.Map(l.Failing, func(lines []Line) string {
		shared := lists.Filter(lines, func(line Line) bool { return counts[line.Kind] > 1 && line.isError() })
		if len(shared) == 0 || l.Passing < fewPassing {
			return ""
		}
		return slices.MinFunc(shared, func(a, b Line) int { return cmp.Or(counts[b.Kind]-counts[a.Kind], cmp.Compare(a.Kind, b.Kind)) }).Kind
	})
}

// Clue quotes the line that best sets the runs of one finding apart, or returns "". The first
// run and most of the others must have it. Unless it is an error, that must also be unlikely to be
// chance.
func (l Logs) Clue() string {
	const maxChance, fewErrors = 0.01, 8
	counts, runs := l.counts(), len(l.Failing)
	var best []Line
	for _, line := range slices.Concat(l.Failing[:min(1, runs)]...) {
		n := counts[line.Kind]
		if 2*n <= runs || slices.ContainsFunc(best, func(other Line) bool { return other.Kind == line.Kind }) {
			continue
		}
		if line.isError() || difference.Chance(n, runs, 0, l.Passing) <= maxChance {
			best = append(best, line)
		}
	}
	if len(best) == 0 || len(best) > fewErrors && l.Passing < fewPassing { // any choice would be a guess
		return ""
	}
	line := slices.MinFunc(best, func(a, b Line) int { return cmp.Or(counts[b.Kind]-counts[a.Kind], a.calm()-b.calm()) })
	quote := fmt.Sprintf("%s logged “%s”.", line.Node, line.Text)
	switch n := counts[line.Kind]; {
	case l.Passing == 0:
		return quote
	case runs == 1:
		return quote + " No passing run has such a line."
	default:
		return fmt.Sprintf("%s Such a line is in %d of the %d failing runs, and in no passing run.", quote, n, runs)
	}
}
