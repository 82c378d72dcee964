package systemfile

import (
	"slices"

	"go.yaml.in/yaml/v3"
)

// Recognize reports whether a YAML file describes a store, even if its programs have not been built
// yet. It returns the file's program as it is written there, if it has one.
func Recognize(path string) (program string, ok bool) {
	var fields map[string]any
	if text, err := readText(path); err != nil || yaml.Unmarshal(text, &fields) != nil {
		return "", false
	}
	has := func(names ...string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return fields[name] != nil })
	}
	if program, _ = fields["program"].(string); has("program", "roles") && has("port", "ports", "run", "nodes", "clients") {
		return program, true
	}
	f, err := Read(path)
	return program, err == nil && f.Command == nil && !has("services")
}
