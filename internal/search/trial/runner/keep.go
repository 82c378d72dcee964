package runner

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/base/secret"
	"rift/internal/history/masked"
	"rift/internal/search/trial/judge"
	"rift/internal/search/trial/runspec"
)

// unmasked are the files of a simulated run that are copied as they are. All others are masked, so
// a new kind of file needs no rule. A replay needs the plan, and the record of calls is not text.
var unmasked = []string{history.PlanFile, history.CallsFile}

// keepMasked copies the files that a simulation has recorded in memory to its run directory,
// without their secrets. files are those of this machine that the simulation has used.
func keepMasked(s runspec.Spec, files native.Files, from, to string) error {
	all := secretsOf(s, files)
	var secrets *secret.Redactor
	if s.Test.Exec == nil {
		secrets = all.forLogs(s)
	} else {
		var err error
		if secrets, err = keepOutcomes(s.Test, all.redactor(), from, to); err != nil {
			return err
		}
	}
	return filepath.WalkDir(from, func(path string, e fs.DirEntry, err error) error {
		name, _ := filepath.Rel(from, path) // it is below that
		switch target := filepath.Join(to, name); {
		case err != nil:
			return err
		case e.IsDir():
			return os.MkdirAll(target, 0o755)
		case !e.Type().IsRegular(), name == native.TapeFile:
			return nil
		case name == history.TestFile:
			return keepTest(path, target, secrets)
		case slices.Contains(unmasked, name):
			return copyMasked(path, target, nil)
		default:
			return copyMasked(path, target, secrets)
		}
	})
}

// keepOutcomes saves the outcomes of a command's tests, if masking could change them. It returns
// the redactor for the command's files.
func keepOutcomes(t history.Test, secrets *secret.Redactor, from, to string) (*secret.Redactor, error) {
	if secrets == nil {
		return nil, nil
	}
	run, unfinished := history.Load(from)
	if unfinished != nil {
		run = &history.Run{Dir: from}
	}
	run.Test = t
	secrets, outcomes := judge.BeforeMasking(run, secrets)
	if outcomes == nil {
		return secrets, nil
	}
	return secrets, history.WriteFile(filepath.Join(to, judge.OutcomesFile), outcomes)
}

// keepTest copies the test as the run has completed it.
func keepTest(from, to string, secrets *secret.Redactor) error {
	var t history.Test
	if err := readJSON(from, &t); err != nil {
		return err
	}
	return history.WriteJSON(to, masked.Test(t, secrets))
}

// copyMasked replaces a file with a masked copy of another.
func copyMasked(from, to string, secrets *secret.Redactor) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	f, err := os.Create(to)
	if err != nil {
		return err
	}
	out := secrets.Writer(f)
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}
