package regression

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"rift/cmd/internal/check/judge"
	"rift/cmd/internal/run/runner"
	"rift/cmd/internal/run/runspec"
	"rift/harness/history"
	"rift/internal/cli/shell"
	"rift/internal/cli/terminal"
	"rift/internal/cli/usage"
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
	found := store.Violations(judge.Run(ctx, run, s.Workload))
	if len(found) == 0 && !o.Mended {
		return usage.Errorf("%s: the run has no violation; use --mended to adopt it as a case that must pass", dir)
	}
	if !o.Mended {
		c.Violation = found[0]
	}
	if c.Test.SystemFile != "" { // the case tests the store as it will be, not as it was
		if c.Test.SystemFile, err = runspec.OriginalFile(c.Test.SystemFile); err != nil {
			return fmt.Errorf("cannot adopt %s: %w", dir, err)
		}
	}
	r.NoteOtherProgram(run, o.Program, "the system's own program, as the case will")
	program, err := runner.LoadProgram(ctx, c.Test.Engine, o.Program)
	if err != nil {
		return err
	}
	defer program.Close(context.WithoutCancel(ctx))
	if c.Doc, err = c.run(ctx, r, program, o.Program); err != nil {
		return fmt.Errorf("cannot adopt %s: %w", dir, err)
	}
	if into, err := filepath.Abs(o.Into); err == nil && c.Test.SystemFile != "" {
		c.Test.SystemFile, _ = filepath.Rel(into, c.Test.SystemFile) // both are absolute
	}
	if err := errors.Join(os.MkdirAll(o.Into, 0o755), history.WriteJSON(path, c)); err != nil {
		return err
	}
	fmt.Fprintf(r.Out, "%s\n  %s\nTo run it:\n", path, c.Doc)
	command := fmt.Sprintf("go test ./cmd/rift -run 'Regressions/%s'", o.Name)
	if o.Into != Dir {
		command = shell.Rift("regress", path)
	}
	_ = terminal.PrintCommand(r.Out, "  ", command)
	return nil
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
