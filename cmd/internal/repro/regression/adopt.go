package regression

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"rift/cmd/internal/check/judge"
	"rift/cmd/internal/repro/replay"
	"rift/cmd/internal/run/runner"
	"rift/cmd/internal/run/runspec"
	"rift/harness/history"
	"rift/harness/shrink"
	"rift/internal/cli/shell"
	"rift/internal/cli/terminal"
	"rift/internal/cli/usage"
	"rift/reports"
	"rift/reports/store"
)

// AdoptOptions are the flags of 'rift adopt', whose help explains them.
type AdoptOptions struct {
	Name    string // --as; empty: the bugs or the workload, and the seed
	Into    string
	Program string // --bin
	Mended  bool
	Force   bool
}

// userDir is where cases of unmodified programs go by default, outside a checkout of Rift.
const userDir = "regressions"

// Adopt turns the simulated run in dir into a regression case, and writes it to a file. It first
// reruns the case to confirm the result.
func Adopt(ctx context.Context, r runner.Runner, dir string, o AdoptOptions) error {
	run, s, err := runspec.Load(dir, o.Program)
	if err != nil {
		return err
	}
	if run.Test.Cluster != history.Simulated {
		return usage.Errorf("%s: only simulated runs can be adopted, and this one ran on %s; first reproduce it with `rift sim --from %s`",
			dir, run.Test.Cluster, shell.Quote(dir))
	}
	if o.Into == Dir && !InCheckout() && run.Test.Engine == history.Native {
		o.Into = userDir
	}
	if o.Into == Dir && !InCheckout() {
		return usage.Errorf("--into: %s does not exist; run this from the root of a Rift checkout, or choose another directory", Dir)
	}
	if o.Name == "" {
		o.Name = defaultName(run.Test)
	}
	path, err := o.path()
	if err != nil {
		return err
	}
	c := Case{Test: plain(run.Test)}
	report := judge.Run(ctx, run, s.Workload)
	found := store.Violations(report)
	if len(found) == 0 && !o.Mended {
		return usage.Errorf("%s: the run has no violation; use --mended to adopt it as a case that must pass", dir)
	}
	// A program that has changed since the run is meant as a fix.
	changed := run.Test.Engine == history.Native && len(run.Test.Bugs) == 0 && runspec.EditedProgram(run) != ""
	if !o.Mended && !changed {
		c.Violation = found[0]
	} else if len(found) > 0 && run.Test.Engine == history.Native {
		if c, err = guard(ctx, r, run, reports.Symptoms(report)); err != nil {
			return fmt.Errorf("cannot adopt %s: %w", dir, err)
		}
	}
	alone := false
	if c.Test.SystemFile != "" { // the case tests the store as it will be, not as it was
		original, err := runspec.OriginalFile(c.Test.SystemFile)
		if alone = errors.Is(err, fs.ErrNotExist); err != nil && !alone {
			return fmt.Errorf("cannot adopt %s: %w", dir, err)
		}
		c.Test.SystemFile = cmp.Or(original, c.Test.SystemFile)
	}
	r.NoteOtherProgram(run, o.Program, "the system's own program, as the case will")
	if c.Doc, err = c.check(ctx, r, o.Program, false); err != nil {
		return fmt.Errorf("cannot adopt %s: %w", dir, err)
	}
	if c.Fixed != nil {
		c.Doc = "Fixed: " + reports.Lead(report.Reason)
	}
	if alone {
		kept := strings.TrimSuffix(path, ".json") + ".system"
		if c.Test.SystemFile, err = copySystem(run.Dir, kept); err != nil {
			return fmt.Errorf("save the system of %s: %w", dir, err)
		}
		fmt.Fprintf(r.Err, "rift: note: the run's system file is not here, so the case tests the saved build in %s, unless you pass --bin. "+
			"To follow your source instead, adopt the run in the directory that has the file.\n", kept)
	}
	if into, err := filepath.Abs(o.Into); err == nil && c.Test.SystemFile != "" {
		c.Test.SystemFile, _ = filepath.Rel(into, c.Test.SystemFile) // both are absolute
	}
	if err := errors.Join(os.MkdirAll(o.Into, 0o755), history.WriteJSON(path, c)); err != nil {
		return err
	}
	fmt.Fprintf(r.Out, "%s\n  %s\n", path, terminal.Escape(c.Doc))
	if c.Violation != (history.Violation{}) && len(c.Test.Bugs) == 0 {
		fmt.Fprintln(r.Out, "The case expects this violation. Once it is fixed, adopt the run again with --force.")
	}
	fmt.Fprintln(r.Out, "To run it:")
	command := fmt.Sprintf("go test ./cmd/rift -run 'Regressions/%s'", o.Name)
	if o.Into != Dir {
		command = shell.Rift("regress", path)
	}
	if alone && o.Program != "" {
		command = shell.Rift("regress", path, "--bin", o.Program)
	}
	_ = terminal.PrintCommand(r.Out, "  ", command)
	return nil
}

// copySystem replaces a directory with the saved system of a run, and returns its system file.
func copySystem(run, to string) (string, error) {
	if err := os.RemoveAll(to); err != nil {
		return "", err
	}
	err := os.CopyFS(filepath.Join(to, history.ProgramsDir), os.DirFS(filepath.Join(run, history.ProgramsDir)))
	for _, name := range []string{history.SystemFile, history.SimulationFile} {
		content, unread := os.ReadFile(filepath.Join(run, name))
		err = errors.Join(err, unread, history.WriteFile(filepath.Join(to, name), content))
	}
	if err != nil {
		return "", err
	}
	return filepath.Abs(filepath.Join(to, history.SystemFile))
}

// guard returns the case that fails if a run's symptoms come back. It has as many tries as the
// build that the run tested would pass by a chance of 1 in 100.
func guard(ctx context.Context, r runner.Runner, run *history.Run, symptoms []reports.Symptom) (c Case, err error) {
	const sample, minTries, maxTries = 16, 6, 60
	t, err := replay.Pattern(run)
	if err != nil {
		return c, err
	}
	c = Case{Test: plain(t), Fixed: symptoms, Tries: maxTries}
	_, old, err := runspec.LoadSame(run.Dir, "")
	if err != nil {
		fmt.Fprintf(r.Err, "rift: warning: cannot check that the case finds the bug: %v\n", err)
		return c, nil
	}
	neighbours, build := c.neighbours(r, old.Program)
	build.Origin = old.Origin
	fmt.Fprintf(r.Out, "trying the old build %d times with other timing\n", sample)
	tries, err := neighbours.Try(ctx, build, 1, sample)
	if err != nil {
		return c, err
	}
	hits := len(slices.DeleteFunc(tries, func(made judge.Outcome) bool { return replay.Classify(made.Report, symptoms) != replay.Failed }))
	if hits == 0 {
		return c, fmt.Errorf("the old build passes all %d tries, so the case would not notice if the bug came back; shrink the run first", sample)
	}
	c.Tries = min(max(shrink.CleanRuns(hits, sample), minTries), maxTries)
	fmt.Fprintf(r.Out, "it fails %d of them, so the case has %d tries\n", hits, c.Tries)
	return c, nil
}

// path returns the file for the new case. An existing file is replaced only with Force.
func (o AdoptOptions) path() (string, error) {
	if o.Name != filepath.Base(o.Name) || o.Name == "." || o.Name == ".." {
		return "", usage.Errorf("invalid --as %q: must be a name without slashes", o.Name)
	}
	path := filepath.Join(o.Into, o.Name+".json")
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) && !o.Force {
		return "", usage.Errorf("--as: %s already exists; choose another name, or use --force to replace it", path)
	}
	return path, nil
}

// defaultName names a case by its bugs, or else by its workload.
func defaultName(t history.Test) string {
	name := t.Workload
	for i, b := range t.Bugs {
		if name += "-" + b; i == 0 {
			name = b
		}
	}
	return fmt.Sprintf("%s-%d", name, t.Seed)
}

// plain returns a test without the details of one particular run.
func plain(t history.Test) history.Test {
	t.Name, t.Command, t.Replay, t.Version, t.Subject, t.Program, t.Started = t.Workload, "", "", "", nil, nil, time.Time{}
	t.Launches = nil
	return t
}
