package runner

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"rift/harness/history"
	"rift/internal/base/secret"
	"rift/internal/harness/runspec"
)

// secretive is a system that has secrets.
type secretive interface {
	// Secrets returns the values that must not be stored.
	Secrets(t history.Test) []string
	// TakeSecrets removes secret options from a test, and returns all options as they may be shown.
	TakeSecrets(t *history.Test) (shown map[string]string, err error)
}

// takeSecrets removes the secrets from a test. It returns the options to show in commands, and a
// redactor for the logs, which is nil if there is nothing to redact.
func takeSecrets(s *runspec.Spec) (shown map[string]string, r *secret.Redactor, err error) {
	system, ok := s.System.(secretive)
	if !ok {
		return s.Test.Options, nil, nil
	}
	if shown, err = system.TakeSecrets(&s.Test); err != nil {
		return nil, nil, err
	}
	values := secretsOf(*s)
	if len(values) == 0 {
		return shown, nil, nil
	}
	return shown, secret.Of(values...).Redactor(), nil
}

// secretsOf returns the values that must not be stored with a test from which takeSecrets has
// removed them.
func secretsOf(s runspec.Spec) (values []string) {
	if system, ok := s.System.(secretive); ok {
		values = system.Secrets(s.Test)
	}
	for _, variable := range os.Environ() { // which a client's program inherits
		if name, value, _ := strings.Cut(variable, "="); secret.Is(name, value) {
			values = append(values, value)
		}
	}
	return values
}

// redact removes secrets from the logs and records of a finished run. The other files are either
// written without secrets or derived from these.
func redact(dir string, r *secret.Redactor) error {
	return filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		switch ext := filepath.Ext(path); {
		case err != nil:
			return err
		case e.IsDir() && path == filepath.Join(dir, history.ProgramsDir):
			return fs.SkipDir
		case e.Type().IsRegular() && (ext == ".log" || ext == ".jsonl" && e.Name() != history.OpsFile):
			return r.File(path)
		}
		return nil
	})
}
