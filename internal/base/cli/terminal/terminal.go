// Package terminal formats output for a terminal: wrapped text, tables, and a progress line that is
// updated in place.
package terminal

import (
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/mattn/go-isatty"
	"golang.org/x/term"
)

// PlainEvery is how often progress is printed when it cannot be updated in place.
const PlainEvery = 10 * time.Second

// The width of a terminal.
const (
	defaultColumns = 80 // if the terminal does not report its size
	minColumns     = 20 // anything narrower is assumed to be wrong
)

// clearLine moves the cursor to the start of the line and erases the line.
const clearLine = "\r\x1b[K"

// Is reports whether f is a terminal.
func Is(f *os.File) bool { return isatty.IsTerminal(f.Fd()) }

// CanRedraw reports whether w is a terminal that supports colours and in-place updates. Setting
// NO_COLOR (see no-color.org) turns both off.
func CanRedraw(w io.Writer) bool {
	f := file(w)
	return f != nil && os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb" && Is(f)
}

// file returns the file to which w writes, or nil.
func file(w io.Writer) *os.File {
	f, _ := Unfolded(w).(*os.File)
	return f
}

// Columns returns the width of the terminal that w writes to, or 0 if w is not a terminal.
func Columns(w io.Writer) int {
	if folded, ok := w.(*Writer); ok {
		return folded.columns()
	}
	f := file(w)
	if f == nil || !Is(f) {
		return 0
	}
	columns, _, err := term.GetSize(int(f.Fd()))
	if err != nil || columns == 0 {
		return defaultColumns
	}
	return max(columns, minColumns)
}

// Redraw replaces the current line. If the new one is too long, it drops fields from the middle
// first. Fields are separated by two or more spaces.
func Redraw(w io.Writer, line string) { fmt.Fprint(w, clearLine, fit(line, Columns(w))) }

// Clear erases the current line.
func Clear(w io.Writer) { fmt.Fprint(w, clearLine) }

// gaps matches the separator between two fields or columns of a line.
var gaps = regexp.MustCompile(` {2,}`)

// fit shortens a line so that it does not wrap, since a wrapped line cannot be redrawn.
func fit(line string, columns int) string {
	fits := func(s string) bool { return columns <= 0 || Width(s) < columns }
	if fits(line) {
		return line
	}
	parts := gaps.Split(line, -1)
	for len(parts) > 2 && !fits(strings.Join(parts, "  ")) {
		parts = slices.Delete(parts, len(parts)-2, len(parts)-1)
	}
	if line = strings.Join(parts, "  "); fits(line) {
		return line
	}
	return Shorten(line, columns-1)
}

// Shorten truncates text to the given width, preferably after a clause or a word, and marks the cut
// with an ellipsis.
func Shorten(text string, columns int) string {
	if Width(text) <= columns {
		return text
	}
	short, used := text, 0
	for i, r := range text {
		if used += runeWidth(r); used >= columns {
			short = text[:i]
			break
		}
	}
	at := 0
	for _, end := range []string{", ", "; ", ": "} {
		at = max(at, strings.LastIndex(short, end)+1)
	}
	if at <= len(short)/2 {
		at = strings.LastIndexByte(short, ' ')
	}
	if at <= len(short)/2 {
		return short + "…"
	}
	return strings.TrimRight(short[:at], " ,;:") + " …"
}
