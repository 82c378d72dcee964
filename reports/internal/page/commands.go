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
// on any machine that has rift.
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
	return place{program: shell.Program(), folder: folderOf(run), brief: true}.commands(run, verdict)
}

// Commands returns the command lines for a run whose directory is at dir, or is unusable if dir is
// empty.
func Commands(run *history.Run, verdict checker.Verdict, dir string) []render.Command {
	return place{program: shell.Program(), folder: dir}.commands(run, verdict)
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
	brief   bool   // whether to leave out long lines of flags where a short line does the same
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
	if standsAlone(t) && !(p.brief && (simulated || broken)) {
		list = append(list, render.Command{
			ID: "repeat it anywhere", Name: "Rerun anywhere", Value: p.program + strings.TrimPrefix(t.Command, "rift"),
			Doc: "runs the same seed, without needing the run directory",
		})
	}
	return list
}

// standsAlone reports whether a run's recorded command line needs no local file, such as a plan or
// a binary.
func standsAlone(t history.Test) bool {
	return strings.HasPrefix(t.Command, "rift ") && !strings.Contains(t.Command, " --bin ") &&
		t.Plan == "" && len(t.Ops) == 0 && t.SystemFile == "" && t.Upgrade+t.UpgradeFrom == "" && t.Exec == nil
}

// notSimulated lists the workloads that need real nodes.
var notSimulated = []string{"backup", "scenarios"}
