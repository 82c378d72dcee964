// Package soak renders the record of a soak as text, HTML, Markdown and JUnit XML.
package soak

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/cli/shell"
	"rift/internal/base/lists"
	"rift/internal/prose"
	"rift/internal/search/ledger"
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
	failuresHeading     = "Findings"
	misbehaviourHeading = "Misbehaviour"
	unprovenHeading     = "Inconclusive runs"
)

// A summary is a soak's record, with the methods that describe it in any format.
type summary struct{ *ledger.Soak }

// Write saves a soak's record and its summaries in dir. The record comes first, since the summaries
// can be regenerated from it.
func Write(dir string, s *ledger.Soak) error {
	if err := history.WriteJSON(filepath.Join(dir, ledger.File), s); err != nil {
		return err
	}
	for name, write := range map[string]func(io.Writer, *ledger.Soak) error{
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
func (s summary) facts() []render.Fact {
	var list []render.Fact
	add := func(id, name, value string) { list = append(list, render.Fact{ID: id, Name: name, Value: value}) }
	if s.Command != nil {
		add("system", "Command", s.System)
	} else {
		add("system", "System", s.System)
	}
	if s.IsSearch() {
		add("seed", "Seeds", s.Seeds)
	} else {
		add("seed", "Seed", fmt.Sprint(s.Seed))
	}
	add("runs", "Runs", s.Counts.String())
	if n := s.Omitted.Counts.Ended(); n > 0 {
		add("omitted", "Not listed", fmt.Sprintf("%s, which %s has", plural.Count(n, "older run"), ledger.EntriesFile))
	}
	if onReal := s.realRuns(); onReal > 0 {
		add("real", "On real nodes", plural.Count(onReal, "run"))
	}
	list = append(list, s.deployments()...)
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
	if s.Build.Program != "" {
		add("program", "Program", s.Build.Program)
	}
	if s.Build.Digest != "" {
		add("build", "Build", s.Build.Digest)
	}
	add("rift", "Rift", s.Rift)
	return list
}

// neverHeld returns the assertions that should have held at least once, and did in no run.
func (s summary) neverHeld() (never []string) {
	for _, a := range slices.Sorted(maps.Keys(s.Assertions)) {
		if !s.Assertions[a] {
			never = append(never, strconv.Quote(a))
		}
	}
	return never
}

func (s summary) pace() string {
	worked := time.Duration(s.Worked).Round(time.Second)
	if n := s.Counts.Ended(); n > 0 && worked > 0 {
		return fmt.Sprintf("%s, %.1f runs/hour", worked, float64(n)/worked.Hours())
	}
	return worked.String()
}

func (s summary) state() string {
	if s.Merged != nil {
		return s.Merged.String()
	}
	resumable := "; can be resumed"
	if !s.Kept() || s.IsGate() {
		resumable = ""
	}
	switch s.State {
	case ledger.Done:
		return "done"
	case ledger.Failed:
		return "gave up after repeated errors" + resumable
	case ledger.Stopped:
		return "stopped early" + resumable
	}
	return "running, or killed (if so, it can be resumed)"
}

// WriteText writes the summary for a terminal. Guarantees come first, and findings last.
func WriteText(w io.Writer, dir string, soak *ledger.Soak) error {
	s := summary{soak}
	if s.IsGate() {
		return s.writeGate(w, dir)
	}
	p := render.NewPrinter(w)
	p.Line("")
	p.Verdict(s.Verdict, s.Reason)
	s.Table().print(p)
	for _, promise := range s.Promises() {
		p.Line("\n%s\n%s", promise.Name, promise.Value) // without an indent, which would matter in YAML
	}
	p.Heading(map[bool]string{false: "Soak", true: "Search"}[s.IsSearch()])
	p.Rows(render.FactRows(append(s.facts(), s.changes()...)))
	p.List(reachHeading, s.reach())
	if lines := s.states(); len(lines) > 0 {
		p.List(s.StatesHeading(), lines)
	} else {
		p.List("Crash points", fault.Points(s.Points).Lines())
	}
	printGroups(p, unprovenHeading, dir, s, s.Unproven)
	printGroups(p, misbehaviourHeading, dir, s, s.Misbehaviour)
	printGroups(p, failuresHeading, dir, s, s.Failures)
	p.List(unseenHeading, s.Unseen())
	p.List(newsHeading, lists.Map(s.News(), newsItem.String))
	if p.Line(""); s.Kept() {
		p.Line("summary %s", filepath.Join(dir, HTMLFile))
	}
	if s.State != ledger.Done && !s.IsSearch() {
		p.Command("resume  ", resumeCommand(dir))
	}
	p.Verdict(s.Verdict, s.Reason)
	return p.Err
}

// maxStories is how many findings of a store a terminal shows in full. The page has all stories.
const maxStories = 5

func printGroups(p *render.Printer, head, dir string, s summary, groups []ledger.Group) {
	if len(groups) == 0 {
		return
	}
	p.Heading(head)
	for i, e := range entriesOf(groups) {
		g := e.Group
		first := ledger.Example(s.Soak, g)
		if g.Title == "" {
			p.Line("  %s: %s", p.Style("1", title(g)), s.numbers(g))
			p.Line("    %s", g.Reason)
			for _, line := range g.Example.Output {
				p.Line("       | %s", line)
			}
		} else {
			if i > 0 {
				p.Line("")
			}
			p.Line("  %s", p.Style("1", title(g)))
			if story := s.story(g); i < maxStories || s.Command != nil || !s.Kept() {
				p.Steps(4, story)
			} else {
				p.Line("    %s", story[len(story)-1])
			}
			for _, line := range g.Example.Output {
				p.Line("       | %s", line)
			}
			p.Line("    %s %s", g.Basis, s.extent(g))
			for _, line := range s.companions(e) {
				p.Line("    %s", line)
			}
		}
		if report := first.Report(); report != "" {
			p.Line("    report     %s", filepath.Join(dir, report))
		}
		p.Command("    reproduce  ", again(first, dir))
		if command := s.shrinkCommand(g, dir); command != "" {
			p.Command("    shrink     ", command)
		}
	}
}

// resumeCommand returns the command line that resumes the soak in dir.
func resumeCommand(dir string) string {
	return shell.Rift("soak", "--resume", "--name", filepath.Base(dir), "--store", filepath.Dir(dir))
}
