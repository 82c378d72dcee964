package page

import (
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/lists"
	"rift/internal/prose"
)

// Limits of the timeline in text.
const (
	timelineWidth  = 60 // characters, if there is room
	timelineFaults = 12 // kinds; the others are only counted
)

// textline draws the timeline as text, in a given width.
type textline struct {
	Page
	width int // characters
}

// levels has bars of increasing height.
var levels = []rune(" ▁▂▃▄▅▆▇█")

// timeline sketches the run in a few labeled bars: successful operations, the leader, and active
// faults. They fit the given width, unless it is 0.
func (p Page) timeline(columns int) [][]string {
	names := len("ok ops, peak 1000/s")
	for _, b := range p.Data.Bands {
		names = max(names, len(b.Kind))
	}
	const others = 2 + 3 + 2 // the indent, what is between names and bars, and the bars' ends
	width := timelineWidth
	if columns > 0 {
		width = min(width, max(10, columns-names-others))
	}
	return textline{p, width}.rows()
}

func (p textline) rows() [][]string {
	length := time.Duration(p.Data.Length)
	if length <= 0 || len(p.Latencies) == 0 {
		return nil
	}
	ok, most := p.successes()
	rows := [][]string{{fmt.Sprintf("ok ops, peak %.0f/s", most), "│" + ok + "│"}}
	if led := p.led(); strings.TrimSpace(led) != "" {
		rows = append(rows, []string{"leader (1 = n1)", "│" + led + "│"})
	}
	rows = append(rows, p.faultLines()...)
	end := prose.Seconds(length.Round(100 * time.Millisecond))
	return append(rows, []string{"", fmt.Sprintf(" 0%*s", p.width-1, end)})
}

// successes returns a bar for each column with the number of successful operations, and the max
// number a second.
func (p textline) successes() (bars string, highest float64) {
	columns := make([]float64, p.width)
	bucket := time.Duration(p.Data.Plots.Bucket)
	for _, s := range p.Latencies {
		if s.Type != history.OK.String() {
			continue
		}
		for i, n := range s.Completed { // divided among the columns that the bucket touches
			from, to := p.place(time.Duration(i)*bucket), p.place(time.Duration(i+1)*bucket)
			for c := from; c <= to; c++ {
				columns[c] += float64(n) / float64(to-from+1)
			}
		}
	}
	top := slices.Max(columns)
	var b strings.Builder
	for _, n := range columns {
		level := 0
		if n > 0 {
			level = max(1, int(n/top*float64(len(levels)-1)+0.5))
		}
		b.WriteRune(levels[level])
	}
	return b.String(), top / (time.Duration(p.Data.Length).Seconds() / float64(p.width))
}

// led returns a character for each column: the last one of the leader's name.
func (p textline) led() string {
	line := []rune(strings.Repeat(" ", p.width))
	for _, r := range p.Leaders {
		name := []rune(r.Node)
		if len(name) == 0 {
			continue
		}
		for c := p.place(time.Duration(r.From)); c <= p.place(time.Duration(r.To)); c++ {
			line[c] = name[len(name)-1]
		}
	}
	return string(line)
}

// faultLines returns a line for each kind of fault, in the order in which the kinds first occurred.
func (p textline) faultLines() [][]string {
	var kinds []string
	on := make(map[string][]rune)
	for _, b := range p.Data.Bands {
		if on[b.Kind] == nil {
			kinds = append(kinds, b.Kind)
			on[b.Kind] = []rune(strings.Repeat(" ", p.width))
		}
		for c := p.place(time.Duration(b.From)); c <= p.place(time.Duration(b.To)); c++ {
			on[b.Kind][c] = '━'
		}
	}
	rows := lists.Map(kinds[:min(len(kinds), timelineFaults)], func(k string) []string { return []string{k, "│" + string(on[k]) + "│"} })
	if more := len(kinds) - timelineFaults; more > 0 {
		rows = append(rows, []string{fmt.Sprintf("and %s", plural.Count(more, "more kind"))})
	}
	return rows
}

// place returns the column of a time.
func (p textline) place(t time.Duration) int {
	return min(max(0, int(int64(t)*int64(p.width)/max(1, p.Data.Length))), p.width-1)
}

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
			labels[i] += "   cannot linearize"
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
