package reports

import (
	"fmt"
	"strings"
	"time"
	"unicode/utf8"
)

// The width of a sketch's time axis, in characters.
const (
	sketchWidth    = 44
	minSketchWidth = 12
)

// sketch returns a small timeline: a line for each operation, with a bar from its invocation to its
// completion. The bars get shorter so that lines fit the given width; 0 or less: any.
func sketch(rows []row, columns int) []string {
	if len(rows) == 0 {
		return nil
	}
	from, to := rows[0].From, rows[0].To
	names, labels := make([]string, len(rows)), make([]string, len(rows))
	longestName, longestLabel := 0, 0
	for i, r := range rows {
		from, to = min(from, r.From), max(to, r.To)
		names[i], labels[i] = fmt.Sprintf("process %-2d %-2s", r.Process, r.Node), strings.TrimLeft(r.Name+" "+r.Label, " ")
		if r.Stuck {
			labels[i] += "   cannot be next"
		}
		longestName, longestLabel = max(longestName, utf8.RuneCountInString(names[i])), max(longestLabel, utf8.RuneCountInString(labels[i]))
	}
	width := sketchWidth
	if columns > 0 {
		const others = 2 + 1 + 2 // between the parts, and the bar's end
		width = min(width, max(minSketchWidth, columns-longestName-longestLabel-others))
	}
	lines := make([]string, len(rows))
	for i, r := range rows {
		lines[i] = fmt.Sprintf("%-*s  %-*s  %s", longestName, names[i], width+1, bar(r, from, to, width), labels[i])
	}
	return lines
}

// bar draws an operation on a time axis of that width.
func bar(r row, from, to time.Duration, width int) string {
	place := func(t time.Duration) int { return int(int64(t-from) * int64(width-1) / max(1, int64(to-from))) }
	left := place(r.From)
	end := "┤"
	switch r.Type {
	case "info":
		end = "┄"
	case "fail":
		end = "✗"
	}
	return strings.Repeat(" ", left) + "├" + strings.Repeat("─", max(place(r.To)-left, 1)-1) + end
}
