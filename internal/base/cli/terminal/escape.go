package terminal

import (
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
