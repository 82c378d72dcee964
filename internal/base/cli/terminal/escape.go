package terminal

import (
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"unicode"
)

// ciCommand matches the start of a command to a CI runner: GitHub's at the start of a line, and
// those of GitHub and Azure Pipelines that may stand anywhere.
var ciCommand = regexp.MustCompile(`(?m)^[ \t]*::|##(vso)?\[`)

// Escape makes untrusted text safe to print to a terminal or a CI log. It escapes unprintable
// characters other than tabs and newlines, and whatever a CI runner would take for a command.
func Escape(text string) string {
	var b strings.Builder
	for _, r := range text {
		if unicode.IsPrint(r) || r == '\n' || r == '\t' {
			b.WriteRune(r)
		} else {
			b.WriteString(strings.Trim(strconv.QuoteRune(r), "'"))
		}
	}
	return EscapeCommands(b.String())
}

// EscapeCommands is like [Escape], but only escapes commands to a CI runner.
func EscapeCommands(text string) string {
	if !strings.Contains(text, "::") && !strings.Contains(text, "##") {
		return text
	}
	return ciCommand.ReplaceAllStringFunc(text, func(start string) string {
		last := len(start) - 1
		return start[:last] + `\x` + strconv.FormatInt(int64(start[last]), 16)
	})
}

// EscapeControls returns a writer that replaces control characters by escapes such as \u001b, so
// that text from a history cannot command a terminal. Tabs and line endings stay. In JSON and EDN,
// the escape means the same character. The input must be UTF-8.
func EscapeControls(w io.Writer) io.Writer { return &escaper{w: w} }

type escaper struct {
	w    io.Writer
	lead bool // the previous byte was c1Lead, and has not been written yet
}

// c1Lead is the first byte of the characters U+0080 to U+00BF, which include the C1 controls.
const c1Lead = 0xc2

func (e *escaper) Write(p []byte) (int, error) {
	out := make([]byte, 0, len(p)+1)
	for _, c := range p {
		control := c < ' ' && c != '\t' && c != '\n' && c != '\r' || c == 0x7f || e.lead && c >= 0x80 && c < 0xa0
		if e.lead && !control {
			out = append(out, c1Lead)
		}
		switch e.lead = c == c1Lead; {
		case control:
			out = fmt.Appendf(out, `\u%04x`, c)
		case !e.lead:
			out = append(out, c)
		}
	}
	if _, err := e.w.Write(out); err != nil {
		return 0, err
	}
	return len(p), nil
}
