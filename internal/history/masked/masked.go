// Package masked writes the files of a run without their secrets.
package masked

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"rift/harness/history"
	"rift/internal/base/secret"
)

// Test returns a copy of a test in which the parts that only describe its run are masked. A replay
// needs the other parts as they are, so those have placeholders for their secrets.
func Test(t history.Test, secrets *secret.Redactor) history.Test {
	for _, texts := range []*map[string]string{&t.Launches, &t.Subject, &t.Unable} {
		*texts = maps.Clone(*texts)
		for name, text := range *texts {
			(*texts)[name] = secrets.Text(text)
		}
	}
	t.Checks = slices.Clone(t.Checks)
	for i, c := range t.Checks {
		t.Checks[i].Reads = secrets.Text(c.Reads)
	}
	return t
}

// WriteJSON is like [history.WriteJSON], and masks the strings in v.
func WriteJSON(path string, v any, secrets *secret.Redactor) error {
	b, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return history.WriteFile(path, secrets.Content(path, append(b, '\n')))
}
