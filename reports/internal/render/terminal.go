package render

import (
	"fmt"
	"io"
	"strings"

	"rift/checker"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/lists"
	"rift/internal/prose"
)

// Printer writes lines to a terminal, and stops at the first error. It escapes control characters
// in its arguments, so that untrusted text cannot control the terminal.
type Printer struct {
	w       io.Writer
	Columns int // the terminal's width; 0 if unlimited
	colours bool
	Err     error // the first write error
}

// NewPrinter returns a printer that writes to w, in colour if w is a terminal.
func NewPrinter(w io.Writer) *Printer {
	return &Printer{w: w, Columns: terminal.Columns(w), colours: terminal.CanRedraw(w)}
}

// Styled is trusted text that may contain escape sequences.
type Styled string

// Line prints a line. It escapes arguments of type string.
func (p *Printer) Line(format string, args ...any) {
	if p.Err != nil {
		return
	}
	for i, a := range args {
		if s, ok := a.(string); ok {
			args[i] = prose.Visible(s)
		}
	}
	_, p.Err = fmt.Fprintln(p.w, terminal.EscapeCommands(fmt.Sprintf(format, args...)))
}

// Style wraps text in an SGR sequence, if colours are on.
func (p *Printer) Style(sgr, text string) Styled {
	if text = prose.Visible(text); p.colours {
		return Styled("\x1b[" + sgr + "m" + text + "\x1b[0m")
	}
	return Styled(text)
}

// Heading prints an empty line and a bold one.
func (p *Printer) Heading(text string) { p.Line("\n%s", p.Style("1", text)) }

// List prints a heading and a bulleted list, or nothing if there are no lines.
func (p *Printer) List(heading string, lines []string) {
	if len(lines) > 0 {
		p.Heading(heading)
	}
	for _, line := range lines {
		p.Line("  - %s", line)
	}
}

// Steps prints numbered sentences.
func (p *Printer) Steps(indent int, sentences []string) {
	for i, s := range sentences {
		p.Line("%*s%d. %s", indent, "", i+1, s)
	}
}

// Rows prints cells in aligned columns.
func (p *Printer) Rows(rows [][]string) { p.Table(nil, rows) }

// Table prints cells in aligned columns, below a header.
func (p *Printer) Table(head []string, rows [][]string) {
	if p.Err != nil {
		return
	}
	t := terminal.Table{Indent: 2, Head: head}
	for _, row := range rows {
		cells := lists.Map(row, func(cell string) string { return terminal.EscapeCommands(prose.Visible(cell)) })
		t.Rows = append(t.Rows, cells)
	}
	p.Err = t.Write(p.w)
}

var verdictStyles = map[checker.Verdict]string{checker.Valid: "1;32", checker.Invalid: "1;31", checker.Unknown: "1;33"}

// verdict prints a verdict with its reason.
func (p *Printer) Verdict(v checker.Verdict, reason string) {
	p.Line("%s  %s", p.Style(verdictStyles[v], prose.Mark(v)+" "+strings.ToUpper(v.String())), reason)
}

// Mark returns a verdict's symbol in the verdict's colour.
func (p *Printer) Mark(v checker.Verdict) Styled { return p.Style(verdictStyles[v], prose.Mark(v)) }

// Command prints a command line after a label, so that it can be pasted even if it wraps.
func (p *Printer) Command(label, command string) {
	if p.Err == nil {
		p.Err = terminal.PrintCommand(p.w, label, prose.Visible(command))
	}
}
