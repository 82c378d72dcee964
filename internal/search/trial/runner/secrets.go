package runner

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sync"

	"rift/checker"
	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/base/secret"
	"rift/internal/search/trial/judge"
	"rift/internal/search/trial/runspec"
	"rift/internal/search/trial/suite"
)

// secretive is a system that has secrets.
type secretive interface {
	// Secrets returns the values that must not be stored.
	Secrets(t history.Test) []string
	// TakeSecrets removes secret options from a test, and returns all options as they may be shown.
	TakeSecrets(t *history.Test) (shown map[string]string, err error)
}

// takeSecrets removes the secrets from a test. It returns the options to show in commands.
func takeSecrets(s *runspec.Spec) (shown map[string]string, err error) {
	if system, ok := s.System.(secretive); ok {
		return system.TakeSecrets(&s.Test)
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
	if system, ok := s.System.(secretive); ok {
		all.known = secret.Of(system.Secrets(s.Test)...)
	} else if s.Test.Exec != nil {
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
	all.known = slices.Concat(all.known, env.Known, all.possible.Generated())
	if s.Test.Exec != nil || s.Test.Cluster != history.Simulated { // they inherit the environment
		all.possible, all.given = append(all.possible, env.Possible...), all.given || len(env.Known)+len(env.Possible) > 0
	}
	return all
}

// redactor returns a redactor for all the secrets.
func (s secrets) redactor() *secret.Redactor { return slices.Concat(s.known, s.possible).Redactor() }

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

// A fileVersion identifies the content of a file.
type fileVersion struct {
	path, real     string
	mode           fs.FileMode
	size, modified int64
}

// scanned caches the results of secretsInFile by fileVersion, since most runs read the same files.
var scanned sync.Map

// secretsInFile returns the secrets in a file. path is where a program has it, and real where this
// machine does.
func secretsInFile(path, real string, mode fs.FileMode) secret.Set {
	if source, ok := pythonSource(real); ok {
		path, real = source, source
	}
	info, err := os.Stat(real)
	if err != nil || !info.Mode().IsRegular() || info.Size() > maxScanned {
		return nil
	}
	version := fileVersion{path, real, mode, info.Size(), info.ModTime().UnixNano()}
	found, ok := scanned.Load(version)
	if !ok {
		content, _ := os.ReadFile(real) // the program cannot read it either
		found = secret.OfFile(path, string(content), mode)
		scanned.Store(version, found)
	}
	return found.(secret.Set)
}

// redact removes the secrets from the logs and records of a finished run, and from the error with
// which it has ended. The other files are either written without secrets or derived from these.
func (s secrets) redact(dir string, failed error) (redacted, err error) {
	if len(s.known)+len(s.possible) == 0 {
		return failed, nil
	}
	plain := s.redactor()
	checked, err := forLogs(dir, plain)
	return plain.Error(failed), errors.Join(err, filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		switch ext := filepath.Ext(path); {
		case err != nil:
			return err
		case e.IsDir() && path == filepath.Join(dir, history.ProgramsDir):
			return fs.SkipDir
		case !e.Type().IsRegular():
		case ext == ".log" || e.Name() == history.TestsFile:
			return checked.File(path)
		case ext == ".jsonl" && e.Name() != history.OpsFile:
			return plain.File(path)
		}
		return nil
	}))
}

// forLogs returns the redactor for the logs of a run, which does not change the run's result.
func forLogs(dir string, plain *secret.Redactor) (_ *secret.Redactor, err error) {
	var t history.Test
	if _ = readJSON(filepath.Join(dir, history.TestFile), &t); t.Exec == nil { // or the run is not checked
		return plain.Preserving(significant(t), nil), nil
	}
	run, unfinished := history.Load(dir)
	if unfinished != nil || run.Test.Exec == nil {
		run = &history.Run{Dir: dir, Test: t}
	}
	checked, outcomes := judge.BeforeMasking(run, plain)
	if outcomes != nil {
		err = os.WriteFile(filepath.Join(dir, judge.OutcomesFile), outcomes, 0o644)
	}
	return checked, err
}

// significant returns the patterns that the checkers look for in the logs of a store.
func significant(t history.Test) (patterns []*regexp.Regexp) {
	lines := slices.Concat(t.Stops, checker.DefaultExpectedLines())
	for _, p := range slices.Concat(checker.DefaultLogPatterns(), checker.FatalLogPatterns(t.Fatal)) {
		lines = append(lines, p.Regexp)
	}
	for _, line := range slices.Compact(slices.Sorted(slices.Values(lines))) {
		if p, err := regexp.Compile(line); err == nil { // the checker reports an invalid one
			patterns = append(patterns, p)
		}
	}
	return patterns
}
