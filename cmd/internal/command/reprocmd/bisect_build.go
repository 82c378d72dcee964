package reprocmd

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"time"

	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/terminal"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runspec"
)

// buildCommit runs the command that builds the checkout. It returns an error unless that has
// written the program of a trial, since the trial would otherwise test the build of another commit.
func (a app) buildCommit(ctx context.Context, command []string, t trial.Trial) error {
	build := exec.CommandContext(ctx, command[0], command[1:]...)
	if build.Stdout, build.Stderr = terminal.Unfolded(a.Out), terminal.Unfolded(a.Err); build.Err != nil {
		return build.Err
	}
	program, outputs := outputsOf(ctx, t)
	modified := make(map[string]time.Time)
	for _, path := range outputs {
		if info, err := os.Stat(path); err == nil {
			modified[path] = info.ModTime()
		}
	}
	// A tool like make leaves a program alone if no source has changed, but rebuilds an old one.
	longAgo := time.Unix(1, 0)
	if was, exists := modified[program]; exists && os.Chtimes(program, time.Time{}, longAgo) == nil {
		modified[program] = longAgo
		defer func() {
			if info, err := os.Stat(program); err == nil && info.ModTime().Equal(longAgo) {
				_ = os.Chtimes(program, time.Time{}, was) // it has worked before
			}
		}()
	}
	if err := build.Run(); err != nil {
		return fmt.Errorf("the commit does not build: %s: %w", shell.Line(command), err)
	}
	written := func(path string) bool {
		info, err := os.Stat(path)
		return err == nil && !info.ModTime().Equal(modified[path])
	}
	if len(modified) > 0 && !slices.ContainsFunc(outputs, written) {
		return fmt.Errorf("%s has not written %s, so that may be the build of another commit; name the program that it writes with --bin, "+
			"or leave it out if the store needs no build", shell.Line(command), outputs[0])
	}
	return nil
}

// outputsOf returns the files of a trial of which a build must write at least one. That is its
// program, which it also returns by itself. An installed program may be an interpreter, so then the
// store's other files count too. There are none if Git has checked out what the nodes run.
func outputsOf(ctx context.Context, t trial.Trial) (program string, outputs []string) {
	spec, err := t.Spec()
	if err != nil { // no program is there yet
		return "", nil
	}
	outputs = []string{runspec.NodesRun(spec.System, t.Build.Program)}
	if t.Build.Program == "" && runspec.IsInstalled(spec.System) {
		outputs = append(outputs, slices.DeleteFunc(runspec.FilesOf(spec.System, runspec.Options{}), func(path string) bool {
			return runspec.SameFile(path, t.Build.SystemFile)
		})...)
	} else {
		program = outputs[0]
	}
	tracked := func(path string) bool {
		return exec.CommandContext(ctx, "git", "ls-files", "--error-unmatch", "--", path).Run() == nil
	}
	if slices.ContainsFunc(outputs, tracked) {
		return "", nil
	}
	return program, outputs
}
