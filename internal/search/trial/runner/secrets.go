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
	all.known = slices.Concat(all.known, env.Known, all.possible.Certain().Beside(own))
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

// secretsInFile is like [secret.OfPath], but takes one of Python's caches for its source.
func secretsInFile(path, real string, mode fs.FileMode) secret.Set {
	if source, ok := pythonSource(real); ok {
		path, real = source, source
	}
	return secret.OfPath(path, real, mode)
}

// unmasked are the files and directories of a run that redact leaves alone. It masks all others, so
// a new kind of file needs no rule.
var unmasked = []string{
	// A replay needs these as they are. They have placeholders for secrets, or else no free text.
	history.TestFile, history.SystemFile, history.ProgramFile, history.ProgramsDir, history.SimulationFile,
	history.PlanFile, history.PlanTextFile, history.RanFile, history.OpsFile, history.KnownPointsFile,
	// These are not text. The first has only checksums of data, and the second is not kept.
	history.CallsFile, native.TapeFile,
}

// redact removes the secrets from the directory of a finished run, and from the error with which it
// has ended. Results and reports are derived from that directory afterwards.
func (s secrets) redact(dir string, failed error) (redacted, err error) {
	if len(s.known)+len(s.possible) == 0 {
		return failed, nil
	}
	plain := s.redactor()
	checked, err := forFiles(dir, plain)
	return plain.Error(failed), errors.Join(err, redactTest(dir, plain), filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		skip := filepath.Dir(path) == filepath.Clean(dir) && slices.Contains(unmasked, e.Name())
		switch {
		case skip && e.IsDir():
			return fs.SkipDir
		case skip, !e.Type().IsRegular(), e.Name() == judge.OutcomesFile: // forFiles has masked that
			return nil
		}
		return checked.File(path)
	}))
}

// redactTest masks the parts of a run's test that only describe the run.
func redactTest(dir string, secrets *secret.Redactor) error {
	var t history.Test
	path := filepath.Join(dir, history.TestFile)
	if readJSON(path, &t) != nil { // the run has not begun
		return nil
	}
	changed := false
	mask := func(text string) string {
		masked := secrets.Text(text)
		changed = changed || masked != text
		return masked
	}
	for _, texts := range []map[string]string{t.Launches, t.Subject, t.Unable} {
		for name, text := range texts {
			texts[name] = mask(text)
		}
	}
	for i, c := range t.Checks {
		t.Checks[i].Reads = mask(c.Reads)
	}
	if !changed {
		return nil
	}
	return history.WriteJSON(path, t)
}

// forFiles returns the redactor for the files of a run, which does not change the run's result.
func forFiles(dir string, plain *secret.Redactor) (_ *secret.Redactor, err error) {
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
