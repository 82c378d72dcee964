package replay

import (
	"fmt"
	"io"

	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/terminal"
	"rift/internal/search/trial/runspec"
)

// Tested names the node program that a run tested.
func Tested(run *history.Run) string {
	p := runspec.NodeProgram(run)
	if p == nil {
		return "that of " + terminal.Escape(run.Test.System)
	}
	return fmt.Sprintf("%s as it was in the run (SHA-256 %.12s)", terminal.Escape(p.Path), p.SHA256)
}

// NoteOtherProgram warns if a run tested a custom program but no program is given now, so that
// instead is tested in its place.
func NoteOtherProgram(w io.Writer, run *history.Run, given, instead string) {
	if run.Test.Program != nil && given == "" {
		fmt.Fprintf(w, "rift: the run tested %s, but this one tests %s; use --bin to choose another program\n", run.Test.Program.Path, instead)
	}
}

// announceProgram prints which program the replays of a run execute. The function that it returns
// prints how to test the user's copy, if that has changed.
func (r Replay) announceProgram(run *history.Run) (remind func()) {
	if runspec.NodeProgram(run) != nil {
		fmt.Fprintln(r.Pool.Out, "program", Tested(run))
	}
	return func() {
		if e := run.Test.Exec; e != nil {
			_ = terminal.PrintCommand(r.Pool.Out, "to test a fix: ", shell.Rift(append([]string{"replay", run.Dir, "--"}, e.Typed...)...))
			return
		}
		program, edited := runspec.NodeProgram(run), runspec.EditedProgram(run)
		if edited != "" {
			fmt.Fprintf(r.Pool.Err, "rift: note: %s has changed since the run, and this replay ran the old version. To test the new one:\n", terminal.Escape(edited))
		} else if files := runspec.EditedFiles(run); len(files) > 0 && program != nil && runspec.IsTested(run, program.Path) {
			fmt.Fprintf(r.Pool.Err, "rift: note: %s that the run read changed since, such as %s, and this replay used the saved copies. To test the new ones:\n",
				plural.Count(len(files), "file"), terminal.Escape(files[0]))
		} else {
			return
		}
		_ = terminal.PrintCommand(r.Pool.Err, "  ", shell.Rift(run.Test.OnHosts("replay", run.Dir, "--bin", program.Path)...))
	}
}
