package runner

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/cli/shell"
	"rift/internal/cli/terminal"
	"rift/internal/cli/usage"
	"rift/internal/harness/runspec"
)

// Stop repeats a run of unmodified programs up to a time of the run, and saves the state of its
// nodes in the run directory.
func (r Runner) Stop(ctx context.Context, s runspec.Spec, run *history.Run, at time.Duration) error {
	if at > run.Length() {
		return usage.Errorf("invalid --stop-at %s: the run ended after %s", at, run.Length().Round(time.Millisecond))
	}
	dir, err := ScratchDir()
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	state, err := filepath.Abs(filepath.Join(run.Dir, fmt.Sprintf("stopped-%.6fs", at.Seconds())))
	if err == nil {
		err = os.RemoveAll(state)
	}
	if err == nil {
		err = r.ProvideImages(ctx, s.System)
	}
	if err != nil {
		return err
	}
	s.Test.Cluster = history.Simulated
	out, err := r.simulateNative(ctx, s, dir, func(j *native.Job) { j.Stop = &native.Stop{At: at, Dir: state} })
	if err != nil {
		return err
	}
	if !out.Stopped {
		return fmt.Errorf("the replay ended before %s, so it differs from the run; `%s` shows where", at, shell.Rift("replay", run.Dir))
	}
	if difference, err := native.DifferenceSoFar(run.Dir, dir); err == nil && difference != "" {
		fmt.Fprintf(r.Err, "rift: the replay differs from the run, so this is not the run's state: %s\n", difference)
	}
	libraries := ""
	if !runspec.MadeHere(run) || len(runspec.EditedFiles(run)) > 0 { // this machine may have others
		libraries = filepath.Join(state, ".root")
		if err := out.Files.Export(libraries); err != nil {
			return fmt.Errorf("save the libraries for the debugger: %w", err)
		}
	}
	fmt.Fprintf(r.Out, "stopped at %.6f s; the directory of each node in %s has its files (data), "+
		"the last system calls of its threads (threads.txt), and its core files\n", at.Seconds(), state)
	for i, c := range out.Cores {
		if i > 0 && out.Cores[i-1].Node == c.Node {
			continue // the first process of each node shows how
		}
		command := []string{"gdb"}
		if root := cmp.Or(c.Root, libraries); root != "" {
			command = append(command, "-iex", "set sysroot "+root)
		}
		_ = terminal.PrintCommand(r.Out, "  ", shell.Line(append(command, c.Program, c.File)))
	}
	return nil
}
