package regression

import (
	"cmp"
	"context"
	"path/filepath"

	"rift/harness/history"
	"rift/internal/search/commands"
	"rift/internal/search/fix"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/stores/nearby"
	"rift/internal/search/trial"
	"rift/internal/search/trial/suite"
)

// SubjectOf returns the subject that tests a fix of some failures, given their test with its
// faults as a plan. For a command, it builds c; if that is nil, the command stays the same.
func SubjectOf(ctx context.Context, p *trial.Pool, t history.Test, wanted []finding.Want, c *suite.Command) (_ fix.Subject, err error) {
	if t.Exec == nil {
		return nearby.New(p, t, wanted)
	}
	programs := []history.Exec{*t.Exec}
	if c != nil {
		c.Check, c.Store, c.Like = cmp.Or(c.Check, t.Exec.Check), p.Store, t.Exec
		if programs, err = suite.Build(ctx, *c, p.Err); err != nil {
			return nil, err
		}
	}
	return commands.NewFix(p, t, wanted, programs)
}

// commandOf returns the command that builds the program of a test, or nil if it tests a store.
func commandOf(t history.Test) *suite.Command {
	if t.Exec == nil {
		return nil
	}
	return &suite.Command{Args: t.Exec.Typed, Dir: cmp.Or(t.Exec.TypedIn, t.Exec.Dir), Check: t.Exec.Check}
}

// portable returns what a case in a directory keeps of a program: how to build it, its settings,
// and which of its tests matter. All else is taken from the machine that runs the case.
func portable(e history.Exec, dir string) *history.Exec {
	in, _ := filepath.Rel(dir, cmp.Or(e.TypedIn, e.Dir)) // both are absolute
	return &history.Exec{
		Name: e.Name, Typed: e.Typed, TypedIn: in, Check: e.Check, Passes: e.Passes, Broken: e.Broken, Skipped: e.Skipped,
		Ignored: e.Ignored, IgnoredCode: e.IgnoredCode, Only: e.Only, Delays: e.Delays, Surroundings: e.Surroundings, Env: suite.Settings(e),
	}
}
