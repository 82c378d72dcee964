// Package render has the building blocks that run reports and soak summaries share: a terminal
// printer, Markdown and JUnit writers, and the style sheet.
//
// Text from the system under test is untrusted. Each writer escapes it for its format.
package render

import (
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"fmt"
	"html/template"
	"regexp"
	"strings"

	"rift/internal/base/lists"
)

// Style is the style sheet that all HTML pages share.
//
//go:embed page.css
var Style string

// CopyScript makes the Copy buttons of a page's commands work.
//
//go:embed copy.js
var CopyScript string

// Policy returns a content security policy. It allows a page's script, by its digest, its style
// sheet, and images that are part of the page.
func Policy(script string) string {
	sum := sha256.Sum256([]byte(script))
	return fmt.Sprintf("default-src 'none'; base-uri 'none'; form-action 'none'; img-src data:; style-src 'unsafe-inline'; script-src 'sha256-%s'",
		base64.StdEncoding.EncodeToString(sum[:]))
}

// A Fact is a labelled value, such as a run's seed.
type Fact struct {
	ID    string // names the JUnit property; it stays the same if Name is reworded
	Name  string
	Value string
	Note  string // explains the value; only in HTML
}

// FactRows returns facts as the rows of a table.
func FactRows(list []Fact) [][]string {
	return lists.Map(list, func(f Fact) []string { return []string{f.Name, f.Value} })
}

// A Command is a command line that a report suggests.
type Command struct {
	ID    string // names the JUnit property; it stays the same if Name is reworded
	Name  string
	Value string // the command line
	Doc   string // what it does
}

// CommandHTML returns a command line as HTML. Browsers break lines at hyphens, even within a flag,
// so each word gets an element that the style sheet keeps on one line.
func CommandHTML(command string) template.HTML {
	words := strings.Split(command, " ")
	for i, w := range words {
		words[i] = "<span>" + template.HTMLEscapeString(w) + "</span>"
	}
	return template.HTML(strings.Join(words, " "))
}

// codeSpan matches code between backticks, as in Markdown.
var codeSpan = regexp.MustCompile("`([^`]+)`")

// SentenceHTML returns one of Rift's own sentences as HTML, with what it has between backticks as
// code.
func SentenceHTML(sentence string) template.HTML {
	return template.HTML(codeSpan.ReplaceAllString(template.HTMLEscapeString(sentence), "<code>$1</code>"))
}
