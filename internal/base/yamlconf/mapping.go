package yamlconf

import (
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"rift/internal/base/cli/nearest"
	"rift/internal/base/lists"
)

// A Field is a field of an [Object] that is read into an S.
type Field[S any] struct {
	Name   string
	Doc    string // for the manual and the JSON schema
	What   string // see [Type]
	Schema map[string]any

	required bool
	read     func(r *Reader, path string, n *Node, to *S)
}

// NewField returns an optional field of type t. If the file sets it, set is called with the value.
func NewField[S, T any](name string, t Type[T], set func(*S, T), doc string) Field[S] {
	return Field[S]{Name: name, Doc: doc, What: t.What, Schema: t.Schema, read: func(r *Reader, path string, n *Node, to *S) {
		set(to, t.Read(r, path, n))
	}}
}

// Bind returns an optional field that the YAML library decodes into a variable. The library is
// more lenient than this package's types: null keeps the variable's value, and yes is a boolean.
func Bind[S, T any](name, what string, variable func(*S) *T) Field[S] {
	return Field[S]{Name: name, What: what, read: func(r *Reader, path string, n *Node, to *S) {
		if n.Decode(variable(to)) != nil {
			r.Invalid(path, n, what)
		}
	}}
}

// Required returns a copy of the field that must be present.
func (f Field[S]) Required() Field[S] {
	f.required = true
	return f
}

// Embed turns the fields of a T into fields of an S that contains the T.
func Embed[S, T any](fields []Field[T], part func(*S) *T) (all []Field[S]) {
	for _, f := range fields {
		all = append(all, Field[S]{f.Name, f.Doc, f.What, f.Schema, f.required, func(r *Reader, path string, n *Node, to *S) {
			f.read(r, path, n, part(to))
		}})
	}
	return all
}

// Names returns the names of fields.
func Names[S any](fields []Field[S]) []string {
	return lists.Map(fields, func(f Field[S]) string { return f.Name })
}

// Object returns the type of mappings with the given fields. Other fields are errors, except that
// names starting with "x-" are ignored: they can hold anchors, or data for other programs.
func Object[S any](what string, fields []Field[S]) Type[S] {
	var zero S
	return ObjectWithDefaults(what, fields, zero)
}

// ObjectWithDefaults is like [Object], but starts from a copy of defaults.
func ObjectWithDefaults[S any](what string, fields []Field[S], defaults S) Type[S] {
	names := Names(fields)
	return Type[S]{what, objectSchema(fields), func(r *Reader, path string, n *Node) S {
		s := defaults
		for _, e := range r.entries(path, n, what) {
			if i := slices.Index(names, e.Name); i >= 0 {
				fields[i].read(r, Join(path, e.Name), e.Value, &s)
			} else if !strings.HasPrefix(e.Name, "x-") {
				r.unknown(path, e, names)
			}
		}
		for _, f := range fields {
			if field := Join(path, f.Name); f.required && IsMapping(n) && !r.Has(field) {
				r.ErrorAt(n.Line, field, "missing: must be %s", f.What)
			}
		}
		return s
	}}
}

func objectSchema[S any](fields []Field[S]) map[string]any {
	properties := make(map[string]any)
	schema := map[string]any{
		"type": "object", "properties": properties, "additionalProperties": false,
		"patternProperties": map[string]any{"^x-": true},
	}
	var required []string
	for _, f := range fields {
		property := map[string]any{"description": f.Doc}
		maps.Copy(property, f.Schema)
		properties[f.Name] = property
		if f.required {
			required = append(required, f.Name)
			schema["required"] = required
		}
	}
	return schema
}

// unknown reports a field that does not exist. See [Reader.Has] for the one that was meant.
func (r *Reader) unknown(path string, e Entry, names []string) {
	hint := Hint(e.Name, names)
	if strings.Contains(e.Name, nbsp) {
		hint = ": " + nbspProblem
	} else if e.Value.ShortTag() == "!!null" && e.Value.Value == "" && nearest.Name(e.Name, names) == "" {
		hint = ": inside { }, a comma ends a value; put a value that has one in quotes"
	}
	r.ErrorAt(e.Key.Line, path, "unknown field %s%s", quote(e.Name), hint)
	if meant := nearest.Name(e.Name, names); meant != "" && !r.Has(Join(path, meant)) {
		r.lines[Join(path, meant)], r.failed[Join(path, meant)] = e.Key.Line, true
	}
}

// Named is an entry of a [Map].
type Named[T any] struct {
	Name  string
	Value T
}

// Map returns the type of mappings whose keys the user chooses. Entries keep the file's order.
func Map[T any](what string, key Type[string], value Type[T]) Type[[]Named[T]] {
	schema := map[string]any{"type": "object", "additionalProperties": value.Schema}
	if len(key.Schema) > 0 {
		schema["propertyNames"] = key.Schema
	}
	return Type[[]Named[T]]{what, schema, func(r *Reader, path string, n *Node) (all []Named[T]) {
		for _, e := range r.entries(path, n, what) {
			key.Read(r, path, e.Key)
			all = append(all, Named[T]{e.Name, value.Read(r, Join(path, e.Name), e.Value)})
		}
		return all
	}}
}

// StringMap is like [Map] for string values, but returns a Go map.
func StringMap(what string, key, value Type[string]) Type[map[string]string] {
	ordered := Map(what, key, value)
	return Type[map[string]string]{what, ordered.Schema, func(r *Reader, path string, n *Node) map[string]string {
		m := make(map[string]string)
		for _, e := range ordered.Read(r, path, n) {
			m[e.Name] = e.Value
		}
		return m
	}}
}

// An Entry is a key of a YAML mapping with its value.
type Entry struct {
	Name       string
	Key, Value *Node
}

// entries is like [Entries], but records the line of each field, and reports other nodes than
// mappings, keys that are not scalars, and duplicate keys.
func (r *Reader) entries(path string, n *Node, what string) (all []Entry) {
	if !IsMapping(n) {
		r.Invalid(path, n, what)
		return nil
	}
	seen := make(map[string]int)
	for _, e := range Entries(n) {
		field := Join(path, e.Name)
		if e.Key.Kind != yaml.ScalarNode {
			r.ErrorAt(e.Key.Line, path, "%s: a field name must be a string", complaint(e.Key))
		} else if first, ok := seen[e.Name]; ok {
			r.ErrorAt(e.Key.Line, field, "already set on line %d", first)
		} else {
			seen[e.Name], r.lines[field] = e.Key.Line, e.Key.Line
			all = append(all, e)
		}
	}
	return all
}

// Entries returns the entries of a mapping, followed by those that it inherits through merge keys
// (<<: *name). It returns nil for other nodes.
func Entries(n *Node) []Entry { return flatten(Resolve(n), make(map[*Node]bool)) }

// flatten implements Entries. It skips mappings in visited, since a mapping can merge itself.
func flatten(n *Node, visited map[*Node]bool) (all []Entry) {
	if n.Kind != yaml.MappingNode || visited[n] {
		return nil
	}
	visited[n] = true
	var sources []*Node
	has := make(map[string]bool)
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, v := Resolve(n.Content[i]), n.Content[i+1]
		switch {
		case key.ShortTag() != "!!merge":
			all = append(all, Entry{key.Value, key, v})
			has[key.Value] = true
		case Resolve(v).Kind == yaml.SequenceNode:
			sources = append(sources, Resolve(v).Content...)
		default:
			sources = append(sources, v)
		}
	}
	for _, s := range sources {
		for _, e := range flatten(Resolve(s), visited) {
			if !has[e.Name] {
				has[e.Name] = true
				all = append(all, e)
			}
		}
	}
	return all
}
