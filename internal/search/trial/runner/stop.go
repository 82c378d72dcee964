package runner

import (
	"cmp"
	"context"
	"debug/elf"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/cli/usage"
	"rift/internal/base/usercache"
	"rift/internal/search/trial/runspec"
)

// runUntil repeats a run of unmodified programs up to a stop. If a debugger cannot use this
// machine's libraries, it saves those of the run in the stop's directory, and returns their root.
func (r Runner) runUntil(ctx context.Context, s runspec.Spec, run *history.Run, stop native.Stop) (out native.Outcome, libraries string, err error) {
	if stop.At > run.Length() {
		return out, "", usage.Errorf("invalid --stop-at %s: the run ended after %s", stop.At, run.Length().Round(time.Millisecond))
	}
	dir, err := ScratchDir()
	if err != nil {
		return out, "", err
	}
	defer os.RemoveAll(dir)
	if err := r.ProvideImages(ctx, s.System); err != nil {
		return out, "", err
	}
	s.Test.Cluster = history.Simulated
	if out, err = r.simulateNative(ctx, s, dir, func(j *native.Job) { j.Stop = &stop }); err != nil {
		return out, "", err
	}
	if !out.Stopped {
		return out, "", fmt.Errorf("the replay ended before %s, so it differs from the run; `%s` shows where", stop.At, shell.Rift("replay", run.Dir))
	}
	if difference, err := native.DifferenceSoFar(run.Dir, dir); err == nil && difference != "" {
		fmt.Fprintf(r.Err, "rift: the replay differs from the run, so this is not the run's state: %s\n", difference)
	}
	if !runspec.MadeHere(run) || len(runspec.EditedFiles(run)) > 0 {
		libraries = filepath.Join(stop.Dir, ".root")
		if err := out.Files.Export(libraries); err != nil {
			return out, "", fmt.Errorf("save the libraries for the debugger: %w", err)
		}
	}
	return out, libraries, nil
}

// Stop repeats a run of unmodified programs up to a stop, and saves the state of its nodes. Their
// memory and files have their secrets, so that state goes to a private directory in the user's
// cache, and not among the results, which people share.
func (r Runner) Stop(ctx context.Context, s runspec.Spec, run *history.Run, stop native.Stop) error {
	stops := usercache.Dir("stopped")
	usercache.RemoveUnused(stops)
	dir, err := filepath.Abs(run.Dir)
	if err != nil {
		return err
	}
	stop.Dir = filepath.Join(stops, fmt.Sprintf("%s-%.6fs", filepath.Base(dir), stop.At.Seconds()))
	if err := errors.Join(os.RemoveAll(stop.Dir), os.MkdirAll(stop.Dir, 0o700)); err != nil {
		return fmt.Errorf("create a directory for the nodes' state: %w", err)
	}
	out, libraries, err := r.runUntil(ctx, s, run, stop)
	if err != nil {
		return errors.Join(err, os.RemoveAll(stop.Dir))
	}
	fmt.Fprintf(r.Out, "stopped at %.6f s; the directory of each node in %s has its files (data), "+
		"the last system calls and the open descriptors (threads.txt), and its core files\n", out.StoppedAt.Seconds(), stop.Dir)
	for i, c := range out.Cores {
		if i > 0 && out.Cores[i-1].Node == c.Node {
			continue // the first process of each node shows how
		}
		command := []string{"gdb"}
		if root := cmp.Or(c.Root, libraries); root != "" {
			command = append(command, "-iex", "set sysroot "+root)
		}
		_ = terminal.PrintCommand(r.Out, "  ", shell.Line(append(command, c.Program, c.File)))
		if suitsDelve(c.Program) {
			_ = terminal.PrintCommand(r.Out, "  ", shell.Line([]string{"dlv", "core", c.Program, c.File}))
		}
	}
	return nil
}

// suitsDelve reports whether a program is written in Go, and has debug information.
func suitsDelve(program string) bool {
	f, err := elf.Open(program)
	if err != nil {
		return false
	}
	defer f.Close()
	return f.Section(".go.buildinfo") != nil && f.Section(".debug_info") != nil
}
