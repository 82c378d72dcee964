package regression

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/harness/shrink"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/cli/usage"
	"rift/internal/prose"
	"rift/internal/search/fix"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/ledger/tally"
	"rift/internal/search/replay"
	"rift/internal/search/trial"
	"rift/internal/search/trial/judge"
	"rift/internal/search/trial/runspec"
)

// AdoptOptions are the flags of 'rift adopt', whose help explains them.
type AdoptOptions struct {
	Name    string // --as; empty: the bugs or the workload, and the seed
	Into    string // empty: [Dir] in a checkout of Rift, or else ./regressions
	Program string // --bin
	Mended  bool
	Force   bool
}

// userDir is where cases of unmodified programs go by default, outside a checkout of Rift.
const userDir = "regressions"

// An adoption turns a run into a case.
type adoption struct {
	AdoptOptions
	pool   *trial.Pool
	run    *history.Run
	report checker.Report
	// alone means that the run's system file is not here, so the case gets a copy of the saved one.
	alone bool
	fixed *history.Exec // the command with which a fix was confirmed; may be nil
}

// Adopt turns the simulated run in dir into a regression case, and writes it to a file. It first
// confirms that the case passes.
func Adopt(ctx context.Context, p *trial.Pool, dir string, o AdoptOptions) error {
	run, s, err := runspec.Load(dir, o.Program)
	if err != nil {
		return err
	}
	if run.Test.Cluster != history.Simulated {
		return usage.Errorf("%s: only simulated runs can be adopted, and this one ran on %s; first reproduce it with `rift sim --from %s`",
			dir, run.Test.Cluster, shell.Quote(dir))
	}
	if o = o.forTest(run.Test); o.Into == Dir && !InCheckout() {
		return usage.Errorf("--into: %s does not exist; run this from the root of a Rift checkout, or choose another directory", Dir)
	}
	path, err := o.path()
	if err != nil {
		return err
	}
	a := adoption{AdoptOptions: o, pool: p, run: run, report: judge.Run(ctx, run, s.Workload)}
	if a.report.Verdict != checker.Invalid && !o.Mended {
		return usage.Errorf("%s: the run has no violation; use --mended to adopt it as a case that must pass", dir)
	}
	c, err := a.newCase(ctx)
	if err == nil {
		err = a.confirm(ctx, &c)
	}
	if err != nil {
		return fmt.Errorf("cannot adopt %s: %w", dir, err)
	}
	if err := a.write(c, path); err != nil {
		return err
	}
	a.print(c, path)
	return nil
}

// AdoptArgs returns the arguments of the command that adopts a run once a new build has fixed it,
// or nil if the run has no such case. program is the --bin of that build.
func AdoptArgs(run *history.Run, program string) []string {
	if run.Test.Cluster != history.Simulated || run.Test.SystemFile == "" && run.Test.Exec == nil {
		return nil
	}
	args := []string{"adopt", run.Dir, "--mended"}
	if program != "" {
		args = append(args, "--bin", program)
	}
	o := AdoptOptions{}.forTest(run.Test)
	const maxNames = 100
	var as []string
	for name, n := o.Name, 2; ; n++ {
		c, err := Read(filepath.Join(o.Into, o.Name+".json"))
		if _, taken := o.path(); taken == nil || n > maxNames {
			return append(args, as...)
		}
		if err == nil && c.Test.Seed == run.Test.Seed && c.Test.Plan == run.Test.Plan { // it was adopted before
			return append(append(args, as...), "--force")
		}
		o.Name = fmt.Sprintf("%s-%d", name, n)
		as = []string{"--as", o.Name}
	}
}

// newCase returns the run's case, with the absolute path of its system file.
func (a *adoption) newCase(ctx context.Context) (c Case, err error) {
	file, mended, err := a.system()
	if err != nil {
		return c, err
	}
	replay.NoteOtherProgram(a.pool.Err, a.run, a.Program, "the system's own program, as the case will")
	c = Case{Test: plain(a.run.Test)}
	c.Test.SystemFile = file
	switch symptoms := finding.Symptoms(a.report); {
	case !mended:
		c.Violation, c.Symptom = symptoms[0].Violation, symptoms[0]
	case len(symptoms) > 0 && a.run.Test.Engine == history.Native:
		return a.guard(ctx, file, finding.ToFix(a.run, a.report))
	}
	return c, nil
}

// confirm returns an error unless a case passes. It describes a case that has no description yet.
func (a *adoption) confirm(ctx context.Context, c *Case) error {
	result, err := c.check(ctx, a.pool, a.Program)
	switch c.Doc = cmp.Or(c.Doc, result.Reason); {
	case errors.Is(err, errNotReproduced):
		return fmt.Errorf("%w; if you have fixed the bug, add --mended", err)
	case err != nil || result.Outcome == fix.Fixed:
		return err
	case result.Dir != "":
		result.Reason += "\nThat run is in " + result.Dir
	}
	return errors.New(result.Reason)
}

// system returns the system file that the case tests, and whether that is meant to have the fix.
// The case tests the store as it will be, so it refers to the user's file.
func (a *adoption) system() (file string, mended bool, err error) {
	t := a.run.Test
	mended = a.Mended || t.Engine == history.Native && len(t.Bugs) == 0 && runspec.EditedProgram(a.run) != ""
	record := fix.ReadRecord(a.run.Dir)
	if t.Exec != nil && record.Result.Outcome == fix.Fixed {
		a.fixed, mended = record.Exec, true
	}
	if t.SystemFile == "" {
		return "", mended, nil
	}
	file, err = runspec.OriginalFile(t.SystemFile)
	if _, gone := os.Stat(record.SystemFile); gone == nil && record.Result.Outcome == fix.Fixed && (a.Mended && !a.isElsewhere(record.SystemFile) || record.SystemFile == file) {
		if record.SystemFile != file {
			fmt.Fprintf(a.pool.Err, "rift: note: the case tests %s, with which the fix was confirmed\n", terminal.Escape(record.SystemFile))
		}
		return record.SystemFile, true, nil
	}
	if a.alone = errors.Is(err, fs.ErrNotExist); a.alone {
		return t.SystemFile, mended, nil
	}
	return file, mended, err
}

// isElsewhere reports whether a system file is another checkout's version of one in this checkout.
func (a *adoption) isElsewhere(file string) bool {
	here, _ := filepath.Abs(".") // the run's own file has been looked up there
	return filepath.Base(runspec.FileInCheckout(a.run)) == filepath.Base(file) && !strings.HasPrefix(file, here+"/")
}

// guard returns the case that fails if a run's failures come back. It has as many tries as the
// old build would pass by a chance of 1 in 100.
func (a *adoption) guard(ctx context.Context, file string, wanted []finding.Want) (c Case, err error) {
	const minTries, maxTries = 6, 60
	p, run := a.pool, a.run
	t, err := replay.Pattern(run)
	if err != nil {
		return c, err
	}
	now := t
	now.Exec = cmp.Or(a.fixed, t.Exec)
	s, err := SubjectOf(ctx, p, t, wanted, commandOf(now))
	if err != nil {
		return c, err
	}
	var old *trial.Build
	if _, s, err := runspec.LoadSame(run.Dir, ""); err != nil {
		fmt.Fprintf(p.Err, "rift: warning: cannot run the old build: %v\n", err)
	} else {
		old = new(trial.BuildOf(s))
	}
	rate, bug, err := fix.Measure(ctx, p, run, s, old, s.Limits().Tries/3, func(rate tally.Tally) bool { return rate.Failed >= tally.Proof })
	if err != nil {
		return c, err
	}
	c = Case{Doc: "Guards against: " + prose.Lead(a.report.Reason), Test: plain(s.Renew(t)), Fixed: wanted, Tries: maxTries, Bug: bug}
	c.Test.SystemFile = file
	if rate.Failed > 0 {
		c.Tries = min(max(shrink.CleanRuns(rate.Failed, rate.Tries), minTries), maxTries)
		fmt.Fprintf(p.Out, "the old build fails %d of %d tries with other timing, so the case has %d\n", rate.Failed, rate.Tries, c.Tries)
	} else if rate.Tries > 0 {
		return c, fmt.Errorf("the old build passes all %d tries, so the case would not notice if the bug came back; shrink the run first", rate.Tries)
	}
	return c, nil
}

// write saves a case, with the path of its system file relative to it.
func (a *adoption) write(c Case, path string) (err error) {
	if a.alone {
		kept := strings.TrimSuffix(path, ".json") + systemSuffix
		if c.Test.SystemFile, err = copySystem(a.run.Dir, kept); err != nil {
			return fmt.Errorf("save the system of %s: %w", a.run.Dir, err)
		}
		fmt.Fprintf(a.pool.Err, "rift: note: the run's system file is not here, so the case tests the saved build in %s, unless you pass --bin. "+
			"To follow your source instead, adopt the run in the directory that has the file.\n", kept)
	}
	if into, err := filepath.Abs(a.Into); err == nil && c.Test.SystemFile != "" {
		c.Test.SystemFile, _ = filepath.Rel(into, c.Test.SystemFile) // both are absolute
	} else if c.Test.Exec != nil {
		c.Test.Exec = portable(*c.Test.Exec, into)
	}
	return errors.Join(os.MkdirAll(a.Into, 0o755), history.WriteJSON(path, c))
}

// print describes a saved case, and says how to run it.
func (a *adoption) print(c Case, path string) {
	out := a.pool.Out
	fmt.Fprintf(out, "%s\n  %s\n", path, terminal.Escape(c.Doc))
	if program := c.Program(a.Program); program != "" && !a.alone {
		fmt.Fprintln(out, "It tests", terminal.Escape(program))
	}
	if c.Violation != (history.Violation{}) && len(c.Test.Bugs) == 0 {
		fmt.Fprintln(out, "The case expects this violation. Once it is fixed, adopt the run again with --force.")
	}
	command := shell.Rift("regress", path)
	if a.Program != "" && (c.Test.SystemFile != "" || c.Test.Exec != nil) {
		command = shell.Rift("regress", path, "--bin", a.Program)
	} else if a.Into == Dir {
		command = fmt.Sprintf("go test ./cmd/rift -run 'Regressions/%s'", a.Name)
	}
	fmt.Fprintln(out, "To run it:")
	_ = terminal.PrintCommand(out, "  ", command)
}

// copySystem replaces a directory with the saved system of a run, and returns its system file.
func copySystem(run, to string) (string, error) {
	if err := os.RemoveAll(to); err != nil {
		return "", err
	}
	if err := errors.Join(os.MkdirAll(filepath.Dir(to), 0o755), os.Mkdir(to, 0o700)); err != nil { // the copies lose their modes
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

// forTest returns the options with their defaults for a test.
func (o AdoptOptions) forTest(t history.Test) AdoptOptions {
	if o.Into = cmp.Or(o.Into, Dir); o.Into == Dir && !InCheckout() && t.Engine == history.Native {
		o.Into = userDir
	}
	o.Name = cmp.Or(o.Name, fmt.Sprintf("%s-%d", cmp.Or(strings.Join(t.Bugs, "-"), t.Workload), t.Seed))
	return o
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

// plain returns a test without the details of one particular run.
func plain(t history.Test) history.Test {
	t.Name, t.Command, t.Replay, t.Version, t.Go, t.Subject, t.Program, t.Started = t.Workload, "", "", "", "", nil, nil, time.Time{}
	t.Launches, t.CommandIsUnshrunk = nil, false
	return t
}
