package yamlconf

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"
)

// A Type describes the values that a field accepts, and reads them into a T.
type Type[T any] struct {
	What   string         // completes "must be ...", such as "a list of strings"
	Schema map[string]any // the JSON schema
	// Read returns the value of node n, which belongs to the given field. It reports errors to r.
	Read func(r *Reader, field string, n *Node) T
}

// Described returns the type with another description for the manual. Errors keep the old one.
func (t Type[T]) Described(what string) Type[T] {
	t.What = what
	return t
}

// Resolve returns the node that an alias refers to. It returns other nodes unchanged.
func Resolve(n *Node) *Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

// IsNull reports whether a node is null, as the value of a field with nothing after its colon is.
func IsNull(n *Node) bool {
	n = Resolve(n)
	return n.Kind == yaml.ScalarNode && n.ShortTag() == "!!null"
}

// IsScalar reports whether a node is a scalar other than null.
func IsScalar(n *Node) bool { return Resolve(n).Kind == yaml.ScalarNode && !IsNull(n) }

// IsMapping reports whether a node is a mapping.
func IsMapping(n *Node) bool { return Resolve(n).Kind == yaml.MappingNode }

// Invalid reports that node n is not what the field must be.
func (r *Reader) Invalid(field string, n *Node, what string) {
	hint := ""
	if IsMapping(n) && strings.HasPrefix(what, aString) {
		hint = " (quote strings that contain { or :)"
	}
	r.ErrorAt(Resolve(n).Line, field, "%s: must be %s%s", complaint(n), what, hint)
}

// complaint begins the message about an invalid node.
func complaint(n *Node) string {
	switch n = Resolve(n); {
	case n.Kind == yaml.MappingNode && len(n.Content) == 0:
		return "unexpected empty mapping"
	case n.Kind == yaml.MappingNode:
		return "unexpected mapping"
	case n.Kind == yaml.SequenceNode && len(n.Content) == 0:
		return "unexpected empty list"
	case n.Kind == yaml.SequenceNode:
		return "unexpected list"
	case IsNull(n) && n.Column == 0: // not from the parser; see Parse
		return "the file is empty"
	case IsNull(n):
		return "missing value"
	}
	return "invalid value " + quote(n.Value)
}

// Scalar returns the type of the scalars that parse accepts. Null is never accepted.
func Scalar[T any](what string, schema map[string]any, parse func(string) (T, bool)) Type[T] {
	return Type[T]{what, schema, func(r *Reader, field string, n *Node) (zero T) {
		if IsScalar(n) {
			v, ok := parse(Resolve(n).Value)
			if !ok && Resolve(n).ShortTag() == "!!bool" { // such as FALSE
				v, ok = parse(strings.ToLower(Resolve(n).Value))
			}
			if ok {
				return v
			}
		}
		r.Invalid(field, n, what)
		return zero
	}}
}

const aString = "a string"

// The common scalar types. Numbers and booleans are valid strings, too.
var (
	// AnyString is a string that may be empty.
	AnyString = Scalar(aString, map[string]any{"type": []string{"string", "number", "boolean"}},
		func(s string) (string, bool) { return s, true })
	// String is a string that is not empty.
	String = Scalar(aString+" that is not empty", AnyString.Schema,
		func(s string) (string, bool) { return s, s != "" }).Described(aString)
	// Bool is true or false.
	Bool = Scalar("true or false", map[string]any{"type": "boolean"},
		func(s string) (bool, bool) { return s == "true", s == "true" || s == "false" })
	// Duration is a positive duration.
	Duration = Scalar("a duration, such as 30s or 2m",
		map[string]any{"type": "string", "pattern": `^([0-9.]+(ns|us|µs|ms|s|m|h))+$`},
		func(s string) (time.Duration, bool) {
			d, err := time.ParseDuration(s)
			return d, err == nil && d > 0
		})
	// Regexp is the source of a regular expression.
	Regexp = Scalar("a regular expression", map[string]any{"type": "string", "format": "regex"},
		func(s string) (string, bool) {
			_, err := regexp.Compile(s)
			return s, err == nil && s != ""
		})
)

// Int returns the type of the integers from low to high, inclusive.
func Int(low, high int) Type[int] {
	return Scalar(fmt.Sprintf("a number from %d to %d", low, high),
		map[string]any{"type": "integer", "minimum": low, "maximum": high},
		func(s string) (int, bool) {
			n, err := strconv.Atoi(s)
			return n, err == nil && low <= n && n <= high
		})
}

// Matching returns the type of the strings that a regular expression matches in full.
func Matching(what, pattern string) Type[string] {
	re := regexp.MustCompile("^(?:" + pattern + ")$")
	return Scalar(what, map[string]any{"type": "string", "pattern": re.String()},
		func(s string) (string, bool) { return s, re.MatchString(s) })
}

// OneOf returns the type of the given names. Its errors suggest the closest one.
func OneOf(allowed ...string) Type[string] {
	return Type[string]{strings.Join(allowed, ", "), map[string]any{"enum": allowed}, func(r *Reader, field string, n *Node) string {
		if n = Resolve(n); n.Kind != yaml.ScalarNode || !slices.Contains(allowed, n.Value) {
			r.ErrorAt(n.Line, field, "%s%s", complaint(n), Hint(n.Value, allowed))
			return ""
		}
		return n.Value
	}}
}

// List returns the type of lists that are not empty. A single scalar stands for a list of one.
// Errors in items are reported for the list's field.
func List[T any](what string, item Type[T]) Type[[]T] {
	schema := map[string]any{"anyOf": []any{
		map[string]any{"type": "array", "items": item.Schema, "minItems": 1}, item.Schema,
	}}
	return Type[[]T]{what, schema, func(r *Reader, field string, n *Node) (all []T) {
		switch n = Resolve(n); {
		case IsScalar(n):
			return []T{item.Read(r, field, n)}
		case n.Kind != yaml.SequenceNode || len(n.Content) == 0:
			r.Invalid(field, n, what)
			return nil
		}
		for _, one := range n.Content {
			all = append(all, item.Read(r, field, one))
		}
		return all
	}}
}

// Sequence returns the type of lists with at least minItems items. Unlike [List], it accepts only a
// YAML sequence, and makes each item a field of its own, such as "cluster[2]".
func Sequence[T any](what string, minItems int, item Type[T]) Type[[]T] {
	schema := map[string]any{"type": "array", "items": item.Schema, "minItems": minItems}
	return Type[[]T]{what, schema, func(r *Reader, field string, n *Node) (all []T) {
		if n = Resolve(n); n.Kind != yaml.SequenceNode || len(n.Content) < minItems {
			r.Invalid(field, n, what)
			return nil
		}
		for i, one := range n.Content {
			r.lines[Index(field, i)] = one.Line
			all = append(all, item.Read(r, Index(field, i), one))
		}
		return all
	}}
}

// Index returns the path of an item of a [Sequence].
func Index(field string, i int) string { return fmt.Sprintf("%s[%d]", field, i) }

// Either returns a type that reads scalars as short, and everything else as long.
func Either[T any](short, long Type[T]) Type[T] {
	schema := map[string]any{"anyOf": []any{short.Schema, long.Schema}}
	return Type[T]{short.What + ", or " + long.What, schema, func(r *Reader, field string, n *Node) T {
		if IsScalar(n) {
			return short.Read(r, field, n)
		}
		return long.Read(r, field, n)
	}}
}

// Pointer returns a type that reads the same values as t, and returns a pointer.
func Pointer[T any](t Type[T]) Type[*T] {
	return Type[*T]{t.What, t.Schema, func(r *Reader, field string, n *Node) *T {
		return new(t.Read(r, field, n))
	}}
}

// Nullable returns a type that also accepts null, which it reads as the zero value.
func Nullable[T any](t Type[T]) Type[T] {
	schema := map[string]any{"anyOf": []any{t.Schema, map[string]any{"type": "null"}}}
	return Type[T]{t.What, schema, func(r *Reader, field string, n *Node) (zero T) {
		if IsNull(n) {
			return zero
		}
		return t.Read(r, field, n)
	}}
}
