package kubectl

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Object is any object of the API, or a part of one.
type Object = map[string]any

// Field returns the value at a path in an object, or the zero value if there is none of this type.
func Field[T any](o Object, path ...string) T {
	var v any = o
	for _, name := range path {
		parent, _ := v.(Object)
		v = parent[name]
	}
	value, _ := v.(T)
	return value
}

// Title returns an object's kind and name, such as "StatefulSet kv".
func Title(o Object) string {
	return Field[string](o, "kind") + " " + Field[string](o, "metadata", "name")
}

// Parse returns the objects in YAML or JSON input. A List is replaced by its items.
func Parse(text []byte) (objects []Object, err error) {
	documents := yaml.NewDecoder(bytes.NewReader(text))
	for {
		document, err := nextDocument(documents)
		if errors.Is(err, io.EOF) {
			return objects, nil
		}
		if err != nil {
			return nil, err
		}
		items := []any{document}
		if document == nil || document["kind"] == "List" {
			items = Field[[]any](document, "items")
		}
		for _, item := range items {
			o, _ := item.(Object)
			for _, field := range []string{"apiVersion", "kind", "metadata.name"} {
				if Field[string](o, strings.Split(field, ".")...) == "" {
					return nil, fmt.Errorf("object %d: %s is required", len(objects)+1, field)
				}
			}
			objects = append(objects, o)
		}
	}
}

// Read returns the objects in a file, or in a directory's YAML and JSON files.
func Read(path string) (objects []Object, err error) {
	files := []string{path}
	if entries, err := os.ReadDir(path); err == nil {
		files = nil
		for _, e := range entries {
			if slices.Contains([]string{".yaml", ".yml", ".json"}, filepath.Ext(e.Name())) {
				files = append(files, filepath.Join(path, e.Name()))
			}
		}
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		more, err := Parse(text)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		objects = append(objects, more...)
	}
	if len(objects) == 0 {
		return nil, fmt.Errorf("%s contains no Kubernetes objects", path)
	}
	return objects, nil
}

// Collection returns the path to which an object is posted. It refuses an object that would not be
// in the client's namespace.
func (c *Client) Collection(ctx context.Context, o Object) (string, error) {
	if given := Field[string](o, "metadata", "namespace"); given != "" && given != c.Namespace {
		return "", fmt.Errorf("%s: invalid namespace %q: must be %q or unset", Title(o), given, c.Namespace)
	}
	var group struct {
		Resources []struct {
			Name, Kind string
			Namespaced bool
		}
	}
	version := Field[string](o, "apiVersion")
	if err := c.Get(ctx, groupPath(version), &group); err != nil && Code(err) != http.StatusNotFound {
		return "", err
	}
	for _, r := range group.Resources {
		if r.Kind != o["kind"] || strings.Contains(r.Name, "/") {
			continue
		}
		if !r.Namespaced {
			return "", fmt.Errorf("%s is cluster-scoped, and a run stays in its namespace; install it beforehand", Title(o))
		}
		return c.Path(version, r.Name), nil
	}
	return "", fmt.Errorf("%s: the cluster has no such kind in %s; if an operator defines it, install the operator first", Title(o), version)
}
