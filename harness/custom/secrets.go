package custom

import (
	"fmt"
	"maps"
	"os"
	"slices"

	"rift/harness/history"
	"rift/internal/base/cli/usage"
	"rift/internal/base/secret"
	"rift/internal/systemfile"
)

// Secrets returns the values that must not be stored with a run: those in the system file, and
// those of secret options. Some may be as short as "1"; package secret decides where such a value
// can be replaced.
func (s *System) Secrets(t history.Test) []string {
	all := s.file.Secrets()
	for _, o := range s.file.Options {
		if value := t.Options[o.Name]; o.IsSecret(value) {
			all.Add(o.Name, value)
		}
	}
	return all.Values()
}

// TakeSecrets moves secret options out of t, which is stored as is, and makes them the system
// file's defaults. It returns all options for display, with placeholders for secrets. An option
// given as a placeholder takes its value from the environment. An option is also secret if it has
// one of the known secrets.
func (s *System) TakeSecrets(t *history.Test, known secret.Set) (shown map[string]string, err error) {
	shown, t.Options = maps.Clone(t.Options), maps.Clone(t.Options)
	f := s.file
	f.Options, f.Given = slices.Clone(f.Options), slices.Clone(f.Given)
	for i, o := range f.Options {
		if !s.isSecret(o, t.Options[o.Name], known) {
			continue
		}
		value, err := secretOption(o.Name, t.Options[o.Name])
		if err != nil {
			return nil, err
		}
		name := secret.OptionName(o.Name)
		f.Options[i].Default, shown[o.Name] = value, secret.Placeholder(name)
		f.Given.Add(name, value)
		delete(t.Options, o.Name)
	}
	if len(t.Options) == len(shown) {
		return shown, nil
	}
	return shown, s.use(f)
}

// ExportSecrets replaces secret options with placeholders and exports their values to the
// environment, where TakeSecrets finds them in child processes.
func (s *System) ExportSecrets(options map[string]string, known secret.Set) error {
	for _, o := range s.file.Options {
		if !s.isSecret(o, options[o.Name], known) {
			continue
		}
		value, err := secretOption(o.Name, options[o.Name])
		if err != nil {
			return err
		}
		name := secret.OptionName(o.Name)
		if err := os.Setenv(secret.Variable(name), value); err != nil {
			return fmt.Errorf("--set %s: %w", o.Name, err)
		}
		options[o.Name] = secret.Placeholder(name)
	}
	return nil
}

// isSecret reports whether the value of an option is a secret, or has one of those of the system
// file or the known ones.
func (s *System) isSecret(o systemfile.Option, value string, known secret.Set) bool {
	return o.IsSecret(value) || value != "" && len(o.Allowed) == 0 && slices.Concat(s.file.Secrets(), known).In(value)
}

// secretOption returns the value of an option that may be given as a placeholder.
func secretOption(option, given string) (string, error) {
	name := secret.OptionName(option)
	if given != secret.Placeholder(name) {
		return given, nil
	}
	value, err := secret.FromEnv(name)
	if err == nil && value == "" {
		err = fmt.Errorf("--set %s: the value is a secret and was not stored; set $%s", option, secret.Variable(name))
	}
	if err != nil {
		return "", usage.Wrap(err)
	}
	return value, nil
}

// use replaces the system's file with one that has been completed. No run may be in progress.
func (s *System) use(f systemfile.File) error {
	d, err := driverOf(f)
	if err == nil {
		s.file, s.driver = f, d
	}
	return err
}
