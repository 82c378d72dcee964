// Package yamlconf reads YAML configuration files. It reports all errors in a file at once, each
// with its line and field, and suggests corrections for misspelled names:
//
//	kv.yaml:4: unknown field "prot" (did you mean "port"?)
//	kv.yaml:9: roles.db.nodes: invalid value "many": must be a number from 1 to 9
//
// A format is declared as a [Type], usually an [Object] with a table of fields. The same table
// yields a JSON schema and the text for a reference manual. To read a file, create a [Reader], call
// [Reader.Parse], and pass the root node to the type's Read function. The Reader remembers the line
// of each field, so checks that involve several fields can follow, using [Reader.Errorf]. Finally,
// [Reader.Err] returns everything that was reported.
//
// Anchors, aliases and merge keys (<<) work everywhere.
package yamlconf

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"rift/internal/base/cli/nearest"
	"rift/internal/base/lists"
)

// An Error is one error in a file.
type Error struct {
	Path  string // of the file
	Line  int    // starting at 1
	Field string // such as roles.etcd.port; empty for the file as a whole
	Text  string
}

// Error formats the error as "PATH:LINE: FIELD: TEXT".
func (e Error) Error() string {
	field := e.Field
	if strings.ContainsFunc(field, unicode.IsControl) {
		field = strconv.Quote(field)
	}
	if field != "" {
		field += ": "
	}
	return fmt.Sprintf("%s:%d: %s%s", e.Path, e.Line, field, e.Text)
}

// Errors lists errors in the order of their files and lines.
type Errors []Error

// Error returns one line per error.
func (all Errors) Error() string {
	return lists.Join(all, "\n", Error.Error)
}

// A Reader collects the errors in one file, and knows the line of each field that it has read.
// Fields are named by their paths, such as "roles.etcd.port" or "cluster[2].alias".
type Reader struct {
	Path string // of the file

	lastLine int
	lines    map[string]int
	failed   map[string]bool
	errors   Errors
}

// NewReader returns a Reader for the file at path. It does not open the file.
func NewReader(path string) *Reader {
	return &Reader{Path: path, lines: make(map[string]int), failed: make(map[string]bool)}
}

// Err returns the errors reported so far as [Errors], or nil if there are none.
func (r *Reader) Err() error {
	if len(r.errors) == 0 {
		return nil
	}
	slices.SortFunc(r.errors, func(a, b Error) int {
		return cmp.Or(cmp.Compare(a.Path, b.Path), cmp.Compare(a.Line, b.Line),
			cmp.Compare(a.Field, b.Field), cmp.Compare(a.Text, b.Text))
	})
	r.errors = slices.Compact(r.errors)
	return r.errors
}

// Add reports an error as it is. Use it for errors in other files that this one refers to.
func (r *Reader) Add(e Error) { r.errors = append(r.errors, e) }

// Errorf reports an error in a field, on the line that [Reader.Line] returns.
func (r *Reader) Errorf(field, format string, args ...any) {
	r.ErrorAt(r.Line(field), field, format, args...)
}

// ErrorAt reports an error in a field, on the given line.
func (r *Reader) ErrorAt(line int, field, format string, args ...any) {
	line = max(min(line, r.lastLine), 1) // the parser places missing text after the last line
	r.Add(Error{r.Path, line, field, fmt.Sprintf(format, args...)})
	r.failed[field] = true
}

// NotOneOf reports that a field's value is not among the allowed ones, and suggests the closest.
func (r *Reader) NotOneOf(field, value string, allowed []string) {
	r.Errorf(field, "invalid value %s%s", quote(value), Hint(value, allowed))
}

// Has reports whether the file sets a field. A field that was probably misspelled counts as set
// and as failed, so that it is not also reported as missing.
func (r *Reader) Has(field string) bool { return r.lines[field] > 0 }

// Failed reports whether an error was reported for a field. Its value is then meaningless, and
// further checks should skip it.
func (r *Reader) Failed(field string) bool { return r.failed[field] }

// FailedWithin reports whether a field, or any field nested in it, has failed.
func (r *Reader) FailedWithin(field string) bool {
	for name := range r.failed {
		if name == field || strings.HasPrefix(name, field+".") || strings.HasPrefix(name, field+"[") {
			return true
		}
	}
	return false
}

// Line returns the line of a field or, if the file does not set it, of the closest enclosing one.
// It returns 0 if there is none.
func (r *Reader) Line(field string) int {
	for field != "" && r.lines[field] == 0 {
		field = field[:max(strings.LastIndexAny(field, ".["), 0)]
	}
	return r.lines[field]
}

// Abs returns an absolute path for a path that is relative to the file's directory.
func (r *Reader) Abs(path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	path = filepath.Join(filepath.Dir(r.Path), path)
	if absolute, err := filepath.Abs(path); err == nil {
		return absolute
	}
	return path
}

// FindFile is like [Reader.Abs], but reports an error in field if the path does not exist.
func (r *Reader) FindFile(field, path string) string {
	absolute := r.Abs(path)
	if _, err := os.Stat(absolute); err != nil {
		r.Errorf(field, "cannot find %q: there is no file %s", path, absolute)
	}
	return absolute
}

// Join returns the path of a nested field. The path of the root is empty.
func Join(path string, names ...string) string {
	for _, name := range names {
		if path != "" {
			path += "."
		}
		path += name
	}
	return path
}

// Hint is like [nearest.Hint], but omits a long list of names if it has a suggestion.
func Hint(given string, allowed []string) string {
	const many = 12
	if suggestion := nearest.Suggestion(given, allowed); suggestion != "" && len(allowed) > many {
		return suggestion
	}
	return nearest.Hint(given, allowed)
}

// quote quotes a value for an error message, and truncates it if it is long.
func quote(s string) string {
	const limit = 70 // characters
	if len([]rune(s)) > limit {
		return fmt.Sprintf("%.*q...", limit, s)
	}
	return strconv.Quote(s)
}
