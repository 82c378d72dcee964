package web

import (
	"encoding/base64"
	"encoding/json"
	"maps"
	"math/rand/v2"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"rift/internal/systemfile"
)

// escape turns the text of a variable into what its place wants.
type escape func(string) string

// part is a piece of a template: a literal or a variable.
type part struct {
	text     string
	variable string // empty: the text stands for itself
	escape   escape
}

// template is a string with variables.
type template []part

// mark delimits variable names while a template is being split.
const mark = "\x00"

// requestID stands for [systemfile.Unique] in a template. No variable of a file has this name.
const requestID = "request ID"

// Request IDs grow, and fit into 32 bits. They begin at random, since a store may outlive Rift.
var (
	firstID = sync.OnceValue(func() int64 { return rand.Int64N(1 << 30) })
	usedIDs atomic.Int64
)

// parse parses a template. Options are substituted now, and an operation's variables later. place
// returns the escaping for a variable, given the text before it.
func parse(text string, options map[string]string, place func(before string) escape) (template, error) {
	variables := map[string]string{systemfile.Unique: mark + requestID + mark} // unless an option has that name
	maps.Copy(variables, options)
	for _, name := range systemfile.RequestVariables("cas") {
		variables[name] = mark + name + mark
	}
	expanded, err := systemfile.Expand(text, variables)
	if err != nil {
		return nil, err
	}
	var t template
	before := ""
	for i, piece := range strings.Split(expanded, mark) {
		if i%2 == 0 {
			before += piece
			t = append(t, part{text: piece})
		} else {
			t = append(t, part{variable: piece, escape: place(before)})
		}
	}
	return t, nil
}

// uses reports whether a template has a variable.
func (t template) uses(variable string) bool {
	return slices.ContainsFunc(t, func(p part) bool { return p.variable == variable })
}

// fill returns the text with the values of an operation.
func (t template) fill(values map[string]string) string {
	var b strings.Builder
	for _, p := range t {
		if p.variable == "" {
			b.WriteString(p.text)
			continue
		}
		name, encoded := strings.CutSuffix(p.variable, "_BASE64")
		value := values[name]
		if encoded {
			value = base64.StdEncoding.EncodeToString([]byte(value))
		}
		b.WriteString(p.escape(value))
	}
	return b.String()
}

// inPath escapes variables in a path, and in the query behind it.
func inPath(before string) escape {
	if strings.Contains(before, "?") {
		return url.QueryEscape
	}
	return url.PathEscape
}

// inBody escapes variables that stand within a JSON string.
func inBody(before string) escape {
	if start := strings.TrimSpace(before); !strings.HasPrefix(start, "{") && !strings.HasPrefix(start, "[") {
		return asIs
	}
	within := false
	for i := 0; i < len(before); i++ {
		switch {
		case before[i] == '\\' && within:
			i++
		case before[i] == '"':
			within = !within
		}
	}
	if !within {
		return asIs
	}
	return func(s string) string {
		quoted, _ := json.Marshal(s) // cannot fail for a string
		return string(quoted[1 : len(quoted)-1])
	}
}

func inHeader(string) escape { return asIs }

func asIs(s string) string { return s }
