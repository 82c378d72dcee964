package yamlconf

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// A Node is a node of a parsed YAML document.
type Node = yaml.Node

// Rest describes the text after a file's first document. It follows a "---", or a first line that
// is indented further than later ones.
type Rest struct {
	Line       int  // where it begins; 0 if there is none
	IsDocument bool // whether it is valid YAML
}

// Parse returns the root of the first document in text; the root of an empty file is null. After
// a syntax error, which it reports, Parse returns nil. The caller decides whether to accept a rest.
func (r *Reader) Parse(text []byte) (root *Node, rest Rest) {
	r.lastLine = bytes.Count(text, []byte("\n")) + 1
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	var first, second Node
	switch err := decoder.Decode(&first); {
	case errors.Is(err, io.EOF):
		return &Node{Kind: yaml.ScalarNode, Tag: "!!null", Line: 1}, rest
	case err != nil:
		e := explain(err, text)
		r.ErrorAt(e.Line, "", "invalid YAML: %s", e.Problem)
		return nil, rest
	}
	switch err := decoder.Decode(&second); {
	case err == nil:
		rest = Rest{second.Line, true}
	case !errors.Is(err, io.EOF):
		rest.Line = explain(err, text).Line
	}
	return first.Content[0], rest
}

// A SyntaxError describes text that is not valid YAML.
type SyntaxError struct {
	Line    int // starting at 1
	Problem string
}

// Error returns the line and the problem.
func (e SyntaxError) Error() string {
	return fmt.Sprintf("invalid YAML: line %d: %s", e.Line, e.Problem)
}

// CheckSyntax returns a [SyntaxError] unless all documents in text are valid YAML.
func CheckSyntax(text []byte) error {
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	for {
		if err := decoder.Decode(new(Node)); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return explain(err, text)
		}
	}
}

// plainProblems rewords the parser's most common messages. Others are shown unchanged.
var plainProblems = map[string]string{
	"mapping values are not allowed in this context": "the line is indented too far, or a string that contains a colon and a space needs quotes",
	"did not find expected ',' or ']'":               "a list is missing its closing ], or a string in it needs quotes",
	"did not find expected ',' or '}'":               "a mapping is missing its closing }, or a string in it contains ?, [ or { and needs quotes",
	"did not find expected key":                      "the indentation does not match the surrounding lines",
	"did not find expected '-' indicator":            "the indentation does not match the surrounding list",
	"did not find expected node content":             "a value is missing here; check for an unclosed [ or {, or a stray comma",
	"could not find expected ':'":                    "a field name must be followed by a colon and a space",
	"found character that cannot start any token":    "a string that starts with @, ` or % needs quotes",
	"found unexpected end of stream":                 "a closing quote is missing",
}

// Text that is pasted from a web page often has no-break spaces, which YAML treats as letters.
const (
	nbsp        = "\u00a0"
	nbspProblem = "the line contains a no-break space (U+00A0); replace it with an ordinary space"
)

// explain converts an error of the parser. The parser has no error type for syntax, only messages
// of the form "yaml: line N: problem", so this is the one place that reads them. It affects only
// how the error is shown.
func explain(err error, text []byte) SyntaxError {
	line, problem := 0, strings.TrimPrefix(err.Error(), "yaml: ")
	if rest, ok := strings.CutPrefix(problem, "line "); ok {
		var number string
		number, problem, _ = strings.Cut(rest, ": ")
		line, _ = strconv.Atoi(number)
	}
	if strings.HasPrefix(problem, "did not find expected") {
		line++ // the parser counts from 0 here
	}
	line = max(line, 1)
	if tab := tabIndent(text, line); tab == line || tab > 0 && strings.Contains(problem, "tab character") {
		return SyntaxError{tab, "the line is indented with a tab; use spaces"}
	}
	if rest, ok := strings.CutPrefix(problem, "unknown anchor '"); ok { // has no line
		alias := "*" + strings.TrimSuffix(rest, "' referenced")
		before, _, _ := strings.Cut(string(text), alias)
		return SyntaxError{strings.Count(before, "\n") + 1, alias + " refers to no anchor; a string that starts with * needs quotes"}
	}
	if before, _, ok := strings.Cut(string(text), ":"+nbsp); ok {
		// The parser reads on as if this were a string, and notices on this line or the next.
		if at := strings.Count(before, "\n") + 1; at == line || at == line-1 {
			return SyntaxError{at, nbspProblem}
		}
	}
	if strings.HasPrefix(problem, "did not find expected ','") {
		if e, ok := unquotedVariable(text, line); ok {
			return e
		}
	}
	if plain, ok := plainProblems[problem]; ok {
		problem = plain
	}
	return SyntaxError{line, problem}
}

// quotedOrVariable matches a quoted string, a comment, or as its first group a word with a variable
// in braces.
var quotedOrVariable = regexp.MustCompile(`"[^"]*"|'[^']*'|\s#.*|([^\s,\[{"']*\$\{\w+\}[^\s,\]}]*)`)

// unquotedVariable looks for a word such as ${DATA} within the brackets that open on a line. The
// parser takes its braces for a mapping.
func unquotedVariable(text []byte, from int) (SyntaxError, bool) {
	depth := 0
	for i, line := range strings.Split(string(text), "\n") {
		if i+1 < from {
			continue
		}
		for _, m := range quotedOrVariable.FindAllStringSubmatch(line, -1) {
			if m[1] != "" {
				return SyntaxError{i + 1, fmt.Sprintf("inside [ ] or { }, a string with braces needs quotes: write %q", m[1])}, true
			}
		}
		depth += strings.Count(line, "[") + strings.Count(line, "{") - strings.Count(line, "]") - strings.Count(line, "}")
		if depth <= 0 {
			break
		}
	}
	return SyntaxError{}, false
}

// tabIndent returns the first line, not before from, that has a tab in its indentation; 0 if none.
func tabIndent(text []byte, from int) int {
	for i, line := range strings.Split(string(text), "\n") {
		indent := line[:len(line)-len(strings.TrimLeft(line, " \t"))]
		if i+1 >= from && strings.Contains(indent, "\t") && len(indent) < len(line) {
			return i + 1
		}
	}
	return 0
}
