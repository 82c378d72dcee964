package page

import (
	"path/filepath"
	"slices"
	"strings"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/cli/shell"
	"rift/reports/internal/render"
)

// commands returns the command lines for the files in a run directory. They work in that directory,
// on any machine that has rift. The exception is the last, which works in the checkout.
func commands(run *history.Run, verdict checker.Verdict) []render.Command {
	if run.Dir == "" {
		return nil
	}
	return place{program: "rift", folder: "."}.commands(run, verdict)
}

// newTextPage returns the page for terminal output, whose command lines work in the current
// directory.
func newTextPage(run *history.Run, rep checker.Report) Page {
	p := New(run, rep)
	p.Commands = commandsHere(run, rep.Verdict)
	return p
}

// commandsHere returns command lines that work in the current directory.
func commandsHere(run *history.Run, verdict checker.Verdict) []render.Command {
	if run.Dir == "" {
		return nil
	}
	return place{program: shell.Program(), folder: folderOf(run), brief: true, typed: true}.commands(run, verdict)
}

// Commands returns the command lines for a run whose directory is at dir, or is unusable if dir is
// empty.
func Commands(run *history.Run, verdict checker.Verdict, dir string) []render.Command {
	return place{program: shell.Program(), folder: dir, typed: true}.commands(run, verdict)
}

// folderOf resolves the path of the run directory, since store/latest will soon point elsewhere.
func folderOf(run *history.Run) string {
	if real, err := filepath.EvalSymlinks(run.Dir); err == nil {
		return real
	}
	return run.Dir
}

// home returns the absolute path of the run directory if rift was started by an absolute path, and
// else "". Such a path is wrong once the run has been moved to another machine.
func home(run *history.Run) string {
	if !filepath.IsAbs(strings.Trim(shell.Program(), "'")) {
		return ""
	}
	dir, _ := filepath.Abs(folderOf(run)) // without it, the page does not use the path
	return dir
}

// place describes where command lines will be typed.
type place struct {
	program string // how rift is started there
	folder  string // the path of the run directory there; empty if it is unusable
	brief   bool   // whether to leave out the commands that only add to report.html
	typed   bool   // whether that is this shell
}

// commands returns only the command lines that rift would accept for this run.
func (p place) commands(run *history.Run, verdict checker.Verdict) (list []render.Command) {
	t := run.Test
	add := func(id, name, doc string, args ...string) {
		if p.folder != "" {
			list = append(list, render.Command{ID: id, Name: name, Value: p.program + " " + shell.Line(append(args, p.folder)), Doc: doc})
		}
	}
	simulated, broken := t.Cluster == history.Simulated, verdict == checker.Invalid
	switch {
	case t.Command == "": // an imported history
	case simulated:
		add("replay it", "Replay", "repeats the run exactly, given the same build of rift", "replay")
	case broken:
		add("replay it", "Replay", "repeats the run and looks for the same violation", t.OnHosts("replay")...)
	}
	if t.Command != "" && broken {
		add("shrink it", "Shrink", "finds the fewest faults and operations that reproduce the violation", t.OnHosts("shrink")...)
		if simulated && run.Branches == nil && !p.brief && t.Exec == nil {
			add("branch it", "Locate", "finds when the violation became likely, and adds that to this report", "replay", "--branches", "8")
		}
		switch {
		case t.Engine == history.Native:
			add("stop it", "Examine", "stops a replay at the violation, and saves the nodes' files and core files", "replay", "--stop-at", "violation")
			add("debug it", "Debug", "opens gdb at the violation, from where it can also go backwards", "replay", "--debug")
		case !simulated && t.Cluster != history.Kubernetes && !slices.Contains(notSimulated, t.Workload):
			add("simulate it", "Simulate", "injects the same faults in the deterministic simulation", "sim", "--from")
		}
	}
	add("judge it again", "Recheck", "checks the recorded history again, without a new run", "check")
	return append(list, p.rerun(t)...)
}

// splitRerun separates the command with rerunID from those that need the run directory.
func splitRerun(all []render.Command) (inDir, anywhere []render.Command) {
	if last := len(all) - 1; last >= 0 && all[last].ID == rerunID {
		return all[:last:last], all[last:]
	}
	return all, nil
}

// InDir returns the page's commands that need the run directory.
func (p Page) InDir() []render.Command {
	inDir, _ := splitRerun(p.Commands)
	return inDir
}

// Anywhere returns the page's command that needs only the checkout, if it has one.
func (p Page) Anywhere() []render.Command {
	_, anywhere := splitRerun(p.Commands)
	return anywhere
}

// rerunID identifies the command that needs no run directory.
const rerunID = "repeat it anywhere"

// rerun returns the command that needs only the checkout, if the run has recorded one.
func (p place) rerun(t history.Test) []render.Command {
	if t.Command == "" {
		return nil
	}
	if p.typed {
		t.Command = shell.Typed(t.Command)
	}
	return []render.Command{{ID: rerunID, Name: "Rerun anywhere", Value: t.Command, Doc: t.CommandDoc()}}
}

// notSimulated lists the workloads that need real nodes.
var notSimulated = []string{"backup", "scenarios"}
