package nodelog

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"rift/internal/harness/finding"
)

// A Trace is a stack trace in a log.
type Trace struct {
	Node string
	At   time.Duration
	Call string // the innermost one outside libraries
}

// Traces returns the first stack trace from each call within a window, in order. The lines must be
// as [Lines] returns them.
func Traces(list []Line, w Window) (traces []Trace) {
	seen := make(map[string]bool)
	for len(list) > 0 {
		first, n := list[0], 1
		for n < len(list) && list[n].Node == first.Node && list[n].At == first.At {
			n++
		}
		entry, at := list[:n], time.Duration(first.At)
		if list = list[n:]; at < w.From || at > w.To || !slices.ContainsFunc(entry, isIndented) {
			continue
		}
		var texts []string
		for _, l := range entry {
			texts = append(texts, l.Text)
		}
		if call := finding.OwnCall(texts); call != "" && !seen[call] {
			seen[call], traces = true, append(traces, Trace{first.Node, at, call})
		}
	}
	slices.SortStableFunc(traces, func(a, b Trace) int { return cmp.Compare(a.At, b.At) })
	return traces
}

func isIndented(l Line) bool {
	return strings.HasPrefix(l.Text, " ") || strings.HasPrefix(l.Text, "\t")
}
