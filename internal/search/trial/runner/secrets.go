package runner

import (
	"cmp"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"

	"rift/checker"
	"rift/harness"
	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/base/secret"
	"rift/internal/history/exchange"
	"rift/internal/search/trial/runspec"
	"rift/internal/search/trial/suite"
)

// secretive is a system whose options may be secrets.
type secretive interface {
	// TakeSecrets removes secret options from a test, and returns all options as they may be shown.
	TakeSecrets(t *history.Test, known secret.Set) (shown map[string]string, err error)
}

// takeSecrets removes the secrets from a test. It returns the options to show in commands.
func takeSecrets(s *runspec.Spec) (shown map[string]string, err error) {
	if system, ok := s.System.(secretive); ok && len(s.Test.Options) > 0 {
		return system.TakeSecrets(&s.Test, runspec.SecretsAround(s.System))
	}
	return s.Test.Options, nil
}

// secrets are the values that must not be stored with a run.
type secrets struct {
	known    secret.Set // no file that has one is saved
	possible secret.Set // these are only redacted
	// given means that the programs have some, so their messages may have tokens derived from them.
	given bool
}

// secretsOf returns the secrets of a test from which takeSecrets has removed them. files are those
// that its simulation has used.
func secretsOf(s runspec.Spec, files native.Files) (all secrets) {
	if s.Test.OnWasm() { // such nodes see nothing of this machine
		return all
	}
	if all.known = exchange.SecretsOf(s.System, s.Test); s.Test.Exec != nil {
		all.known = suite.Secrets(*s.Test.Exec)
	}
	var own []string // the project's files on this machine
	for _, path := range slices.Sorted(maps.Keys(files)) {
		if f := files[path]; f.Read && !isPackaged(path, f.Mode) {
			real := cmp.Or(f.From, f.Source)
			own = append(own, real)
			all.possible = append(all.possible, secretsInFile(path, real, f.Mode)...)
		}
	}
	all.given = len(all.known)+len(all.possible) > 0
	if s.Test.Cluster != history.Simulated {
		for _, path := range s.LikelyInputs() {
			if info, err := os.Stat(path); err == nil {
				own = append(own, path)
				all.possible = append(all.possible, secretsInFile(path, path, info.Mode())...)
			}
		}
	}
	env := secret.InEnvironment()
	env.Known, env.Possible = env.Known.Beside(own), env.Possible.Beside(own)
	all.known = slices.Concat(all.known, env.Known, all.possible.Certain().Beside(own))
	if s.Test.Exec != nil || s.Test.Cluster != history.Simulated { // they inherit the environment
		all.possible, all.given = append(all.possible, env.Possible...), all.given || len(env.Known)+len(env.Possible) > 0
	}
	return all
}

// redactor returns a redactor for all the secrets.
func (s secrets) redactor() *secret.Redactor { return slices.Concat(s.known, s.possible).Redactor() }

// RedactorFor returns a redactor for the secrets of a system whose nodes are real.
func RedactorFor(s harness.System, t history.Test) *secret.Redactor {
	return secretsOf(runspec.Spec{System: s, Test: t}, nil).redactor()
}

// RedactorOf returns a redactor for the secrets of a command that has run on this machine.
func RedactorOf(run *history.Run) *secret.Redactor {
	files := make(native.Files)
	for path := range run.Simulation.Depends {
		if info, err := os.Stat(path); err == nil {
			files[path] = &native.File{Read: true, From: path, Mode: info.Mode()}
		}
	}
	return secretsOf(runspec.Spec{Test: run.Test}, files).redactor()
}

// secretsInFile is like [secret.OfPath], but takes one of Python's caches for its source.
func secretsInFile(path, real string, mode fs.FileMode) secret.Set {
	if source, ok := pythonSource(real); ok {
		path, real = source, source
	}
	return secret.OfPath(path, real, mode)
}

// forLogs returns the redactor for the files of a store's run, which does not change what the
// checkers find in them.
func (s secrets) forLogs(spec runspec.Spec) *secret.Redactor {
	t := spec.Test
	harness.Promise(spec.System, &t)
	return s.redactor().Preserving(significant(t, harness.TraitsOf(spec.System).Invariants), nil)
}

// significant returns the patterns that the checkers look for in the logs of a store.
func significant(t history.Test, i history.Invariants) (patterns []*regexp.Regexp) {
	lines := slices.Concat(t.Stops, checker.DefaultExpectedLines(), []string{i.Leader, i.Vote, i.Term, i.State})
	for _, p := range slices.Concat(checker.DefaultLogPatterns(), checker.FatalLogPatterns(t.Fatal)) {
		lines = append(lines, p.Regexp)
	}
	for _, line := range slices.Compact(slices.Sorted(slices.Values(lines))) {
		if p, err := regexp.Compile(line); err == nil && line != "" { // the checker reports an invalid one
			patterns = append(patterns, p)
		}
	}
	return patterns
}
