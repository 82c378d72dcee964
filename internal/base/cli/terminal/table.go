package terminal

import (
	"io"
	"strings"
)

// A Table is text in aligned columns.
type Table struct {
	Indent int        // spaces before each row
	Head   []string   // column headings, or nil
	Rows   [][]string // a row may have fewer cells than others
}

const (
	widestGap = 3  // spaces between columns; fewer if the table fits then
	minFolded = 24 // min width of the last column for wrapping it
)

// Write writes the table to w. If it is wider than the terminal, the last column is wrapped. If
// there is no room even for that, each row is written as a short list.
func (t Table) Write(w io.Writer) error {
	all := t.Rows
	if t.Head != nil {
		all = append([][]string{t.Head}, t.Rows...)
	}
	widths := widthsOf(all)
	gap, room := widestGap, 0
	if columns := Columns(w); columns > 0 && len(widths) > 0 {
		left := columns - t.Indent // without gaps
		for _, width := range widths {
			left -= width
		}
		gaps, last := len(widths)-1, widths[len(widths)-1]
		for gap > 1 && left < gap*gaps {
			gap--
		}
		if left < gap*gaps {
			gap = 2
			if room = left + last - gap*gaps; room < min(minFolded, last) {
				return t.list(w, columns)
			}
		}
	}
	var out strings.Builder
	for _, row := range all {
		t.row(&out, row, widths, layout{gap, room})
	}
	_, err := io.WriteString(w, out.String())
	return err
}

// A layout holds the spacing of a table's columns.
type layout struct {
	gap  int // spaces between columns
	room int // width at which the last column wraps, or 0
}

// widthsOf returns the width of each column. The last cell of a row that is shorter than others
// does not count.
func widthsOf(rows [][]string) (widths []int) {
	for _, row := range rows {
		for len(widths) < len(row) {
			widths = append(widths, 0)
		}
	}
	for _, row := range rows {
		for i, cell := range row {
			if i < len(row)-1 || len(row) == len(widths) {
				widths[i] = max(widths[i], Width(cell))
			}
		}
	}
	return widths
}

// row writes a row in aligned columns.
func (t Table) row(out *strings.Builder, row []string, widths []int, l layout) {
	line := strings.Repeat(" ", t.Indent)
	for i, cell := range row {
		if l.room > 0 && i == len(widths)-1 {
			lines := fold(cell, l.room)
			cell = strings.Join(lines, "\n"+strings.Repeat(" ", Width(line)))
		}
		line += cell
		if i < len(row)-1 {
			line += strings.Repeat(" ", widths[i]-Width(cell)+l.gap)
		}
	}
	out.WriteString(strings.TrimRight(line, " ") + "\n")
}

// list writes the first cell of each row on its own line, and the other cells below it, labelled
// with their headings.
func (t Table) list(w io.Writer, columns int) error {
	var out strings.Builder
	first, below := strings.Repeat(" ", t.Indent), strings.Repeat(" ", t.Indent+2)
	for _, row := range t.Rows {
		var others []string
		for i, cell := range row {
			switch {
			case i == 0 || cell == "":
			case i < len(t.Head) && t.Head[i] != "":
				others = append(others, t.Head[i]+" "+cell)
			default:
				others = append(others, cell)
			}
		}
		for i, line := range append(fold(row[0], columns-len(first)), fold(strings.Join(others, ", "), columns-len(below))...) {
			indent := below
			if i == 0 {
				indent = first
			}
			out.WriteString(strings.TrimRight(indent+line, " ") + "\n")
		}
	}
	_, err := io.WriteString(w, out.String())
	return err
}
