package terminal

import (
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	eastasian "golang.org/x/text/width"
)

// escapes matches ANSI escape sequences, such as those that set colours. They take no space.
var escapes = regexp.MustCompile("\x1b\\[[0-9;]*[a-zA-Z]")

// Width returns the number of terminal columns that s occupies.
func Width(s string) (columns int) {
	if strings.Contains(s, "\x1b") {
		s = escapes.ReplaceAllString(s, "")
	}
	for _, r := range s {
		columns += runeWidth(r)
	}
	return columns
}

// runeWidth returns 2 for wide characters such as CJK, 0 for combining and invisible ones, and 1
// for all others.
func runeWidth(r rune) int {
	if r < utf8.RuneSelf {
		return 1
	}
	if unicode.In(r, unicode.Mn, unicode.Me, unicode.Cf) {
		return 0
	}
	if kind := eastasian.LookupRune(r).Kind(); kind == eastasian.EastAsianWide || kind == eastasian.EastAsianFullwidth {
		return 2
	}
	return 1
}

// A shape describes how to wrap a line that does not fit.
type shape struct {
	lead    int  // leading spaces
	hang    int  // the column in which continuation lines start
	command bool // a shell command starts at hang, and must still work when pasted
}

// bullet matches the start of a list item: a single symbol, or a number with a dot or parenthesis.
var bullet = regexp.MustCompile(`^ *(?:[\pP\pS]|[0-9]+[.)]) `)

// shapeOf derives the shape of a line from its layout. Continuation lines align with the text after
// the indentation and any bullet, or with the last column that starts in the left half of the
// terminal. Columns are separated by two or more spaces.
func shapeOf(line string, columns int) shape {
	plain := escapes.ReplaceAllString(line, "")
	s := shape{lead: len(plain) - len(strings.TrimLeft(plain, " "))}
	start := max(s.lead, len(bullet.FindString(plain)))
	s.hang = Width(plain[:start])
	for _, gap := range gaps.FindAllStringIndex(plain, -1) {
		if column := Width(plain[:gap[1]]); gap[1] < len(plain) && column < columns/2 {
			s.hang = max(s.hang, column)
		}
	}
	return s
}

// pieces splits text, which starts in column from, at the points where it may be wrapped. Each
// piece includes its leading spaces. A command is only split before a flag.
func (s shape) pieces(text string, from int) (all []string) {
	for text != "" {
		spaces := len(text) - len(strings.TrimLeft(text, " "))
		start := from + spaces
		end := spaces + endOfWord(text[spaces:], s.command && start >= s.hang)
		piece := text[:end]
		if s.command && start > s.hang && len(all) > 0 && text[spaces:end] != "" && text[spaces] != '-' {
			all[len(all)-1] += piece
		} else {
			all = append(all, piece)
		}
		from, text = from+Width(piece), text[end:]
	}
	return all
}

// endOfWord returns the length of the first word of text. If quotes is set, spaces within single
// quotes do not end the word.
func endOfWord(text string, quotes bool) int {
	quoted := false
	for i := range len(text) {
		switch {
		case text[i] == '\'' && quotes:
			quoted = !quoted
		case text[i] == ' ' && !quoted:
			return i
		}
	}
	return len(text)
}

// fold wraps text between words into lines of at most the given width. A longer word gets its own
// line.
func fold(text string, columns int) (lines []string) {
	line := ""
	for word := range strings.FieldsSeq(text) {
		switch {
		case line == "":
			line = word
		case Width(line)+1+Width(word) > columns:
			lines, line = append(lines, line), word
		default:
			line += " " + word
		}
	}
	return append(lines, line)
}

// Unwrap joins the lines of each paragraph of text, so that a [Writer] can wrap it to any width.
// Blank and indented lines are left as they are.
func Unwrap(text string) string {
	var out strings.Builder
	inParagraph := false
	for i, line := range strings.Split(text, "\n") {
		prose := line != "" && line[0] != ' '
		switch {
		case inParagraph && prose:
			out.WriteByte(' ')
		case i > 0:
			out.WriteByte('\n')
		}
		out.WriteString(line)
		inParagraph = prose
	}
	return out.String()
}
