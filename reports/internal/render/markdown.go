package render

import (
	"fmt"
	"regexp"
	"strings"

	"rift/internal/prose"
)

// MarkdownList returns a bulleted list, or "" if there are no lines.
func MarkdownList(lines []string) string {
	if len(lines) == 0 {
		return ""
	}
	var b strings.Builder
	for _, l := range lines {
		fmt.Fprintf(&b, "- %s\n", MarkdownText(l))
	}
	return b.String() + "\n"
}

// MarkdownSteps returns a numbered list.
func MarkdownSteps(sentences []string) string {
	var b strings.Builder
	for i, s := range sentences {
		fmt.Fprintf(&b, "%d. %s\n", i+1, MarkdownText(s))
	}
	return b.String() + "\n"
}

// MarkdownTable returns a table. The first row is its header.
func MarkdownTable(rows [][]string) string {
	var b strings.Builder
	for i, row := range rows {
		for _, cell := range row {
			fmt.Fprintf(&b, "| %s ", MarkdownText(cell))
		}
		b.WriteString("|\n")
		if i == 0 {
			b.WriteString(strings.Repeat("|---", len(row)) + "|\n")
		}
	}
	return b.String() + "\n"
}

var mdSpecial = strings.NewReplacer(
	"&", "&amp;", "<", "&lt;", ">", "&gt;", `\`, `\\`, "`", "\\`", "*", `\*`,
	"_", `\_`, "[", `\[`, "]", `\]`, "#", `\#`, "|", `\|`, "~", `\~`, "!", `\!`, "@", "@<!-- -->",
)

// identifier matches an escaped name such as sync_dir. An underscore within a word is no markup,
// and readers search for such names.
var identifier = regexp.MustCompile(`[[:alnum:]]+(\\_[[:alnum:]]+)+`)

// MarkdownText escapes untrusted text for use within a line: no markup, no HTML and no @-mentions.
func MarkdownText(s string) string {
	return identifier.ReplaceAllStringFunc(mdSpecial.Replace(prose.Visible(s)), func(name string) string { return strings.ReplaceAll(name, `\`, "") })
}

// MarkdownCode returns a code block whose fence is longer than any run of backticks in it.
func MarkdownCode(language string, lines []string) string {
	text := ""
	for _, l := range lines {
		text += prose.Visible(l) + "\n"
	}
	fence := "```"
	for strings.Contains(text, fence) {
		fence += "`"
	}
	return fence + language + "\n" + text + fence + "\n"
}
