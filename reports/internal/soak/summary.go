package soak

import (
	"bytes"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/cli/plural"
	"rift/internal/cli/shell"
	"rift/internal/prose"
	"rift/reports/internal/fault"
	"rift/reports/internal/render"
)

// The summaries in a soak's directory.
const (
	HTMLFile     = "soak.html"
	junitFile    = "soak.xml"
	markdownFile = "soak.md"
)

// The headings above the groups of runs.
const (
	failuresHeading = "Findings"
	unprovenHeading = "Inconclusive runs"
)

// Write saves a soak's record and its summaries in dir. The record comes first, since the summaries
// can be regenerated from it.
func Write(dir string, s *Soak) error {
	if err := history.WriteJSON(filepath.Join(dir, File), s); err != nil {
		return err
	}
	for name, write := range map[string]func(io.Writer, *Soak) error{
		HTMLFile: WriteHTML, junitFile: WriteJUnit, markdownFile: WriteMarkdown,
	} {
		var b bytes.Buffer
		if err := write(&b, s); err != nil {
			return fmt.Errorf("write %s: %w", name, err)
		}
		if err := history.WriteFile(filepath.Join(dir, name), b.Bytes()); err != nil {
			return err
		}
	}
	return nil
}

// facts returns the soak's settings and progress.
func (s *Soak) facts() []render.Fact {
	var list []render.Fact
	add := func(id, name, value string) { list = append(list, render.Fact{ID: id, Name: name, Value: value}) }
	add("system", "System", s.System)
	if s.IsSearch() {
		add("seed", "Seeds", s.Seeds)
	} else {
		add("seed", "Seed", fmt.Sprint(s.Seed))
	}
	add("runs", "Runs", s.Counts.String())
	add("made in", "Duration", s.pace())
	if s.Shrinking > 0 {
		add("shrinking", "Shrinking", time.Duration(s.Shrinking).Round(time.Second).String())
	}
	add("state", "State", s.state())
	if s.Merged != nil {
		for _, note := range s.Merged.Notes {
			add("parts", "Parts", note)
		}
	}
	if s.Resumed > 0 {
		add("resumed", "Resumed", plural.Count(s.Resumed, "time"))
	}
	if s.Previous != "" {
		add("previous", "Compared with", s.Previous)
	}
	if never := s.neverHeld(); len(never) > 0 {
		add("never held", "Never held", strings.Join(never, ", "))
	}
	if text := prose.Pairs(s.Flags); text != "" {
		add("asked for", "Flags", text)
	}
	add("started", "Started", s.Started.UTC().Format("2006-01-02 15:04:05 UTC"))
	add("rift", "Rift", s.Rift)
	return list
}

func (s *Soak) pace() string {
	worked := time.Duration(s.Worked).Round(time.Second)
	if n := s.Counts.Ended(); n > 0 && worked > 0 {
		return fmt.Sprintf("%s, %.1f runs/hour", worked, float64(n)/worked.Hours())
	}
	return worked.String()
}

func (s *Soak) state() string {
	if s.Merged != nil {
		return s.Merged.String()
	}
	resumable := "; can be resumed"
	if !s.Kept() {
		resumable = ""
	}
	switch s.State {
	case Done:
		return "done"
	case Failed:
		return "gave up after repeated errors" + resumable
	case Stopped:
		return "stopped early" + resumable
	}
	return "running, or killed (if so, it can be resumed)"
}

// numbersShown is how many runs of a group are named. The others are only counted.
const numbersShown = 10

// numbers lists a group's runs, or in a search their seeds.
func (s *Soak) numbers(g Group) string {
	if !s.IsSearch() {
		return numbered("run", g.Runs)
	}
	var seeds []int64
	for _, number := range g.Runs {
		seeds = append(seeds, s.run(number).Seed)
	}
	return numbered("seed", seeds)
}

// numbered lists the first few of some numbers: "run 3", "runs 1, 2".
func numbered[T int | int64](unit string, numbers []T) string {
	var names []string
	for _, n := range numbers[:min(len(numbers), numbersShown)] {
		names = append(names, fmt.Sprint(n))
	}
	text := strings.Join(names, ", ")
	if more := len(numbers) - numbersShown; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	if len(numbers) > 1 {
		unit += "s"
	}
	return unit + " " + text
}

// WriteText writes the summary for a terminal. Findings come last.
func WriteText(w io.Writer, dir string, s *Soak) error {
	p := render.NewPrinter(w)
	p.Line("")
	p.Verdict(s.Verdict, s.Reason)
	p.Heading(map[bool]string{false: "Soak", true: "Search"}[s.IsSearch()])
	p.Rows(render.FactRows(s.facts()))
	p.List(reachHeading, s.reach())
	if lines := s.states(); len(lines) > 0 {
		p.List(statesHeading, lines)
	} else {
		p.List("Crash points", fault.Points(s.Points).Lines())
	}
	printGroups(p, unprovenHeading, dir, s, s.Unproven)
	printGroups(p, failuresHeading, dir, s, s.Failures)
	if p.Line(""); s.Kept() {
		p.Line("summary %s", filepath.Join(dir, HTMLFile))
	}
	if s.State != Done && !s.IsSearch() {
		p.Command("resume  ", resumeCommand(dir))
	}
	p.Verdict(s.Verdict, s.Reason)
	return p.Err
}

func printGroups(p *render.Printer, head, dir string, s *Soak, groups []Group) {
	if len(groups) == 0 {
		return
	}
	p.Heading(head)
	for i, g := range groups {
		first := s.example(g)
		if g.Title == "" {
			p.Line("  %s: %s", p.Style("1", g.title()), s.numbers(g))
			p.Line("    %s", first.Reason)
		} else {
			if i > 0 {
				p.Line("")
			}
			p.Line("  %s", p.Style("1", g.title()))
			p.Steps(4, s.story(g))
			p.Line("    %s %s", g.Basis, s.extent(g))
		}
		if report := first.Report(); report != "" {
			p.Line("    report     %s", filepath.Join(dir, report))
		}
		p.Command("    reproduce  ", first.again(dir))
		if command := s.shrinkCommand(g, dir); command != "" {
			p.Command("    shrink     ", command)
		}
	}
}

// Line describes a finished run in one line.
func (r Run) Line() string {
	run, more := r.Parts()
	return strings.TrimRight(run+"  "+more, " ")
}

// Parts describes a finished run in two lines, for a narrow terminal: the run itself, and then its
// size, faults and reason.
func (r Run) Parts() (run, more string) {
	run = fmt.Sprintf("run %-4d %-11s %-12s %5s  seed %-10d", r.Number, r.Outcome.text(), r.Workload, time.Duration(r.Took).Round(time.Second), r.Seed)
	switch more = strings.Join(r.Faults, ", "); {
	case r.States > 0:
		more = fmt.Sprintf("%s (%s)", more, plural.Count(r.States, "crash state"))
	case r.Style != "":
		more = fmt.Sprintf("%s (%s)", r.Style, more)
	}
	if r.Nodes > 0 {
		more = strings.TrimSuffix(fmt.Sprintf("%s, %s, %s", plural.Count(r.Nodes, "node"), plural.Count(r.Clients, "client"), more), ", ")
	}
	if r.Outcome != OutcomeValid {
		more = strings.TrimPrefix(more+": "+prose.Clip(r.Reason, 160), ": ")
	}
	return prose.Visible(run), prose.Visible(more)
}

// replayable reports whether `rift replay` accepts the run directory without further flags.
func (r Run) replayable() bool {
	if strings.Contains(r.Command, " --hosts ") {
		return false
	}
	simulated := strings.HasPrefix(r.Command, "rift sim ")
	return r.Report() != "" && (r.Outcome == OutcomeInvalid || simulated && r.Outcome == OutcomeUnknown)
}

// again returns the command line that reproduces a run of the soak in dir. It works in the current
// directory.
func (r Run) again(dir string) string {
	if r.replayable() {
		return shell.Rift("replay", filepath.Join(dir, r.Dir))
	}
	return shell.Typed(r.Command)
}

// commands returns the command lines that reproduce a run, the shortest first. Summaries may be
// read on another machine, so each says where it works.
func (s *Soak) commands(r Run) (list []render.Command) {
	if r.replayable() {
		list = append(list, render.Command{Name: "Replay", Doc: "in the soak’s directory", Value: shell.Line([]string{"rift", "replay", r.Dir})})
	}
	switch {
	case s.standsAlone() && !strings.Contains(r.Command, " --plan ") && !strings.Contains(r.Command, history.KnownPointsFile):
		list = append(list, render.Command{Name: "Rerun anywhere", Value: r.Command})
	case len(list) == 0:
		list = append(list, render.Command{Name: "Rerun, in the directory where the soak was started", Value: r.Command})
	}
	return list
}

// commandLines returns a run's commands as a shell script, with their names as comments.
func (s *Soak) commandLines(r Run) (lines []string) {
	for _, c := range s.commands(r) {
		lines = append(lines, "# "+strings.TrimSuffix(c.Name+", "+c.Doc, ", "), prose.Visible(c.Value))
	}
	return lines
}

// standsAlone reports whether the recorded command lines name no file, such as a system file.
func (s *Soak) standsAlone() bool {
	return !strings.ContainsAny(s.System, "./") && s.Flags["bin"] == "" && s.Flags["upgrade"] == ""
}

// resumeCommand returns the command line that resumes the soak in dir.
func resumeCommand(dir string) string {
	return shell.Rift("soak", "--resume", "--name", filepath.Base(dir), "--store", filepath.Dir(dir))
}
