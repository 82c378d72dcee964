package systemfile

import (
	"bytes"
	"errors"
	"io"
	"regexp"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// parseYAML returns the mapping of which the text consists, or nil if it does not.
func (r *reader) parseYAML(text []byte) *yaml.Node {
	r.last = bytes.Count(text, []byte("\n")) + 1
	documents := yaml.NewDecoder(bytes.NewReader(text))
	var all, second yaml.Node
	if err := documents.Decode(&all); err != nil && !errors.Is(err, io.EOF) {
		line, why := explain(err, text)
		r.wrong(line, "", "%s", why)
		return nil
	}
	if len(all.Content) == 0 {
		r.wrong(1, "", "nothing given; a system's file wanted, which begins with what a node runs, such as program: ./kv")
		return nil
	}
	if err := documents.Decode(&second); err == nil {
		r.wrong(second.Line, "", "a second document given, after ---; a file describes one system")
		return nil
	}
	top := all.Content[0]
	if top.Kind != yaml.MappingNode {
		r.wrong(top.Line, "", "%s given; fields wanted, such as program: ./kv", shown(top))
		return nil
	}
	return top
}

// yamlError matches what the YAML package says of a text that it cannot parse.
var yamlError = regexp.MustCompile(`^yaml: (?:line (\d+): )?(?s:(.*))$`)

// unknownAnchor matches the one mistake for which the package tells no line.
var unknownAnchor = regexp.MustCompile(`^unknown anchor '(.+)' referenced`)

// syntaxErrors says in other words what the YAML package finds. The first that is part of its text
// counts.
var syntaxErrors = []struct{ found, means string }{
	{"mapping values are not allowed", "this is indented too far, or a text with a colon and a space needs quotes"},
	{"did not find expected ',' or ']'", "this list in [ ] does not end, or a text in it needs quotes"},
	{"did not find expected ',' or '}'", "this mapping in { } does not end, or a text in it needs quotes, as one with ?, [ or { does"},
	{"did not find expected key", "this is not indented like the lines around it"},
	{"did not find expected '-' indicator", "this is not indented like the list around it"},
	{"could not find expected ':'", "a field without a colon and a space after its name"},
	{"found character that cannot start any token", "a text that begins with @, ` or % needs quotes"},
	{"found unexpected end of stream", "a quote that does not end"},
}

// explain returns the line in which the YAML package found a mistake, and the mistake in plain
// words.
func explain(err error, text []byte) (line int, why string) {
	if tab := indentedByTab(text); tab > 0 {
		return tab, "a tab before the text given; YAML allows only spaces there"
	}
	m := yamlError.FindStringSubmatch(err.Error())
	if m == nil {
		return 1, err.Error()
	}
	line, _ = strconv.Atoi(m[1])
	if strings.HasPrefix(m[2], "did not find expected") {
		line++ // the package counts lines from 0 here
	}
	if anchor := unknownAnchor.FindStringSubmatch(m[2]); anchor != nil {
		before, _, _ := strings.Cut(string(text), "*"+anchor[1])
		return strings.Count(before, "\n") + 1, "no valid YAML: *" + anchor[1] + " names nothing; a text that begins with * needs quotes"
	}
	for _, e := range syntaxErrors {
		if strings.Contains(m[2], e.found) {
			return line, "no valid YAML: " + e.means
		}
	}
	return line, "no valid YAML: " + m[2]
}

// indentedByTab returns the first line that has a tab before its text, or 0.
func indentedByTab(text []byte) int {
	for i, line := range strings.Split(string(text), "\n") {
		indent := line[:len(line)-len(strings.TrimLeft(line, " \t"))]
		if strings.Contains(indent, "\t") && len(indent) < len(line) {
			return i + 1
		}
	}
	return 0
}
