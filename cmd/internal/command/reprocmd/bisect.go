package reprocmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"

	"github.com/spf13/cobra"

	"rift/cmd/internal/command"
	"rift/harness/history"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/cli/usage"
	"rift/internal/search/change"
	"rift/internal/search/fix"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/trial"
	"rift/internal/search/trial/judge"
	"rift/internal/search/trial/runspec"
)

// exitSkip makes git bisect skip a commit.
const exitSkip = 125

// bisectFlags are the flags of rift bisect.
type bisectFlags struct {
	repeatFlags
	system  string
	failure int
	build   []string
}

func (a app) bisectCommand() *cobra.Command {
	var o bisectFlags
	c := &cobra.Command{
		Use:   "bisect DIR [-- BUILD]",
		Short: "Find the commit that caused a failure, under 'git bisect run'",
		Long: `Finds out whether the commit that is checked out has the failure of the run in DIR,
and ignores all others. The command after -- builds your store. Rift then tests
this checkout's system file, with the run's seed and with other timing. A good
commit must also pass similar faults, as a fix must for 'rift replay --bin'.

Use the directory of a finding, since a shrunk run fails more often. The first
step measures how often the run's own build fails, and saves that in DIR.

Exit codes, as git bisect expects them:
  0    good: the commit passes the test often enough, and never fails it
  1    bad: it has the failure
  125  skip: it does not build or start, BUILD does not write its program, or the
       result is unknown
  255  any other error, which stops the bisection`,
		Example:     "  git bisect start HEAD v1.0\n  git bisect run rift bisect store/latest -- make",
		Annotations: map[string]string{command.Aborts: "true"},
		Args: func(c *cobra.Command, _ []string) error {
			before, _ := command.SplitAtDash(c)
			if len(before) > 1 {
				return usage.Errorf("expected one run directory; put -- before the command that builds your store")
			}
			return command.OneRun(c, before)
		},
		RunE: func(c *cobra.Command, args []string) error {
			_, o.build = command.SplitAtDash(c)
			return a.bisect(c.Context(), args[0], o)
		},
	}
	o.add(c)
	c.Flags().Lookup("bin").Usage = "node program that BUILD writes, unless the system file names it"
	c.Flags().StringVar(&o.system, "system", "", "system file to test (default: this checkout's version of the run's)")
	c.Flags().IntVar(&o.failure, "failure", 1, "which of the run's failures to look for")
	return c
}

func (a app) bisect(ctx context.Context, dir string, o bisectFlags) error {
	run, spec, err := a.load(ctx, dir, repeatFlags{trust: o.trust})
	if err != nil {
		return err
	}
	if run.Test.Exec != nil {
		return usage.Errorf("%s is the run of a command; only failures of a store can be bisected", dir)
	}
	if run.Test.Program != nil && o.program == "" || run.Test.SystemFile == "" && o.program+o.system == "" {
		return usage.Errorf("no system file names the program that %s has tested; pass the one that each commit builds with --bin", dir)
	}
	pool, err := a.poolFor(ctx, run, o.store)
	if err != nil {
		return err
	}
	defer pool.Close()
	r, err := o.measure(ctx, pool, run, spec)
	if err != nil {
		return err
	}
	result, err := a.testCommit(ctx, pool, run, r, o)
	switch {
	case ctx.Err() != nil, errors.Is(err, exec.ErrNotFound):
		return cmp.Or(err, ctx.Err())
	case err != nil:
		a.Exit, result.Reason = exitSkip, "? SKIP  "+err.Error()
	case result.Outcome == fix.Fixed:
		result.Reason = "✓ GOOD  " + result.Reason
	case result.Outcome == fix.NotFixed:
		a.Exit, result.Reason = command.ExitInvalid, "✗ BAD  "+result.Reason
	default:
		a.Exit, result.Reason = exitSkip, "? SKIP  "+result.Reason
	}
	pool.Print(func() { fmt.Fprintln(a.Out, terminal.Escape(result.Reason)) })
	return nil
}

// measure returns the reproducer of the failure that the flags select.
func (o bisectFlags) measure(ctx context.Context, pool *trial.Pool, run *history.Run, spec runspec.Spec) (r ledger.Reproducer, err error) {
	failures := finding.Of(run, judge.Run(ctx, run, spec.Workload))
	if len(failures) == 0 {
		return r, usage.Errorf("%s: the run has no violation to look for", run.Dir)
	} else if o.failure < 1 || o.failure > len(failures) {
		return r, usage.Errorf("invalid --failure %d: must be 1 to %d", o.failure, len(failures))
	}
	f := failures[o.failure-1]
	if shrunk, err := history.Load(filepath.Join(run.Dir, f.Shrunk)); err == nil {
		run = shrunk
	}
	if !f.Minimal {
		fmt.Fprintf(pool.Err, "rift: warning: the run has not been shrunk, so another bug may pass for this one; see %s\n", shell.Rift("shrink", run.Dir))
	}
	if r, err = change.Measure(ctx, pool, run, f, trial.BuildOf(spec), 0); err == nil && r.Rate.Failed == 0 {
		err = fmt.Errorf("the run's own build passes all %d tries with other timing, so no commit could be told from it; use another run, or shrink this one", r.Rate.Tries)
	}
	return r, err
}

// testCommit builds the checkout, and runs a reproducer on it.
func (a app) testCommit(ctx context.Context, pool *trial.Pool, run *history.Run, r ledger.Reproducer, o bisectFlags) (result fix.Result, err error) {
	b := trial.Build{SystemFile: cmp.Or(o.system, runspec.FileInCheckout(run)), Program: o.program}
	if len(o.build) > 0 {
		if err := a.buildCommit(ctx, o.build, trial.Trial{Test: r.Test, Build: withSystemOf(run, b)}); err != nil {
			return result, err
		}
		b.SystemFile = cmp.Or(b.SystemFile, runspec.FileInCheckout(run)) // the build may have written it
	}
	if b.SystemFile+b.Program == "" {
		return result, errors.New("this checkout lacks the run's system file; pass --system, or the program with --bin")
	}
	b = withSystemOf(run, b)
	spec, err := trial.Trial{Test: r.Test, Build: b}.Spec()
	if err != nil {
		return result, err
	}
	fmt.Fprintln(a.Out, "program", terminal.Escape(runspec.Describe(spec.System, b.Program)))
	return change.Check(ctx, pool, r, b, change.Bisecting)
}

// withSystemOf returns a build with the run's saved system file, unless it has one of its own.
func withSystemOf(run *history.Run, b trial.Build) trial.Build {
	b.SystemFile = cmp.Or(b.SystemFile, run.Test.SystemFile)
	return b
}
