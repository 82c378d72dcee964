package command

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/cli/usage"
	"rift/internal/search/trial/runspec"
)

// Consent lists what a run from elsewhere executes besides the user's own program. It returns an
// error unless that is confined, or the user agrees. user is nil if nobody can be asked.
func (a *App) Consent(ctx context.Context, run *history.Run, spec runspec.Spec, own string, user io.Reader) error {
	if spec.Program == own {
		spec.Program = ""
	}
	executes := spec.Executes()
	if len(executes) == 0 {
		return nil
	}
	fmt.Fprintf(a.Err, "rift: %s was copied or unpacked here. Repeating it runs:\n", terminal.Escape(run.Dir))
	for _, what := range executes {
		fmt.Fprintf(a.Err, "  - %s\n", terminal.Escape(what))
	}
	if run.Test.Cluster == history.Simulated && !spec.BuildsImage() {
		fmt.Fprintln(a.Err, "rift: the simulation confines them: they can read your files, but cannot change them or reach the network")
		return nil
	}
	refused := usage.Errorf("these are not confined, and may do all that you can; if you trust them, run: %s", shell.Rift(append(slices.Clip(a.Args), "--trust")...))
	if user == nil {
		return refused
	}
	fmt.Fprintln(a.Err, "They are not confined, and may do all that you can. Run them? [y/N]")
	reply := make(chan string, 1)
	go func() { // if the command is interrupted, it ends with the process
		line, _ := bufio.NewReader(user).ReadString('\n')
		reply <- strings.ToLower(strings.TrimSpace(line))
	}()
	select {
	case line := <-reply:
		if line == "y" || line == "yes" {
			return nil
		}
	case <-ctx.Done():
	}
	return refused
}
