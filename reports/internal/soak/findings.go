package soak

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"rift/internal/base/cli/plural"
	"rift/internal/base/cli/shell"
	"rift/internal/base/lists"
	"rift/internal/prose"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/finding"
	"rift/reports/internal/render"
)

// seen says in which runs a finding showed and how, and whether the base build has it too.
func (s summary) seen(g ledger.Group) string {
	const most = 3
	text := "Seen in " + s.numbers(g)
	switch {
	case s.Command != nil:
		return s.extentOfCommand(g)
	case g.Faults != "" && !g.Example.Minimal: // or its title names them
		text += " with " + g.SeenWith().Noun()
	}
	text += ", as " + strings.Join(g.Symptoms[:min(len(g.Symptoms), most)], ledger.CauseSeparator)
	if len(g.Symptoms) > most {
		text += " and others"
	}
	if ledger.Base(s.Soak) == "" || g.Status == ledger.NotPromised {
		return text + "."
	}
	return text + ". " + g.Example.Baseline.String()
}

// extentOfCommand says how often a finding of a command showed, among the runs of its program.
func (s summary) extentOfCommand(g ledger.Group) string {
	program := ledger.RunOf(s.Soak, g.Runs[0]).Workload
	runs := s.Omitted.Checked[program]
	for _, r := range s.Runs {
		if r.Workload == program && ledger.Checked(r) {
			runs++
		}
	}
	if g.Example.Anomaly == finding.BrokenTest {
		return "Seen in " + s.numbers(g) + "."
	}
	return fmt.Sprintf("It failed in %d of %s: %s.", ledger.Occurrences(s.Soak, g), plural.Count(runs, "run"), s.numbers(g))
}

// listingNotes returns sentences on how the list of known findings matches a finding, if that needs
// the user's attention.
func (s summary) listingNotes(g ledger.Group) (notes string) {
	listed := func(id string) bool { return slices.Contains(s.Listed, id) }
	if former, ok := lists.Find(g.Example.FormerIDs, listed); ok && !listed(g.ID) {
		notes = fmt.Sprintf(" It was %s in an earlier build. List %s instead.", former, g.ID)
	} else if at := slices.IndexFunc(g.OtherIDs, listed); at >= 0 && g.ID != "" && !listed(g.ID) {
		notes = fmt.Sprintf(" Warning: %s is an ID of an earlier release, which may hide other bugs. List %s instead.", g.OtherIDs[at], g.ID)
	}
	if g.Status == ledger.PartlyListed {
		notes += fmt.Sprintf(" Its ID is listed as known, but does not excuse %s, where the cause was not confirmed.", numbered("run", ledger.UnexcusedRuns(s.Soak, g)))
	}
	return notes
}

// numbers lists a group's runs, or in a search their seeds.
func (s summary) numbers(g ledger.Group) string {
	unit, shown := "run", lists.Map(g.Shown(), func(number int) int64 { return int64(number) })
	if s.IsSearch() {
		unit, shown = "seed", lists.Map(g.Shown(), func(number int) int64 { return ledger.RunOf(s.Soak, number).Seed })
	}
	if more := ledger.Occurrences(s.Soak, g) - len(shown); more > 0 {
		return fmt.Sprintf("%s and %d more", numbered(unit, shown), more)
	}
	return numbered(unit, shown)
}

// numbered lists the first few of some numbers: "run 3", "runs 1, 2".
func numbered[T int | int64](unit string, numbers []T) string {
	names := lists.Map(numbers, func(n T) string { return fmt.Sprint(n) })
	if len(numbers) > 1 {
		unit += "s"
	}
	return unit + " " + prose.FirstFew(names, ledger.MaxShown)
}

// shrinkCommand returns the command line that shrinks a finding of the soak in dir, or "" if that
// has been done or cannot be.
func (s summary) shrinkCommand(g ledger.Group, dir string) string {
	r := ledger.Example(s.Soak, g)
	if g.Title == "" || g.Example.Minimal || g.Example.Anomaly == finding.BrokenTest || !replayable(r) {
		return ""
	}
	args := []string{"shrink", filepath.Join(dir, r.Dir)}
	if at := slices.IndexFunc(r.Failures, func(f finding.Failure) bool { return f.Symptom == g.Example.Symptom }); at > 0 && g.Example.Shrunk == "" {
		args = append(args, "--failure", strconv.Itoa(at+1))
	}
	return shell.Rift(args...)
}

// replayable reports whether `rift replay` accepts the run directory without further flags.
func replayable(r ledger.Run) bool {
	if strings.Contains(r.Command, " --hosts ") {
		return false
	}
	return r.Report() != "" && (r.Outcome == ledger.OutcomeInvalid || ledger.IsSimulated(r) && r.Outcome == ledger.OutcomeUnknown)
}

// timingVaries is said of the command for a run on real nodes.
const timingVaries = "on real nodes the timing varies"

// commands returns the command lines that reproduce a run, the shortest first. Summaries may be
// read on another machine, so each says where it works.
func commands(r ledger.Run) (list []render.Command) {
	if replayable(r) {
		list = append(list, render.Command{Name: "Replay", Doc: "in the soak’s directory", Value: shell.Line([]string{"rift", "replay", r.Dir})})
	}
	if r.Command == "" {
		return list
	}
	anywhere := render.Command{Name: "Rerun anywhere, with only your checkout", Value: r.Command}
	if !ledger.IsSimulated(r) {
		anywhere.Name += "; " + timingVaries
	}
	return append(list, anywhere)
}

// scriptOf returns a command as lines of a shell script, with its name as a comment.
func scriptOf(c render.Command) []string {
	return []string{"# " + strings.TrimSuffix(c.Name+", "+c.Doc, ", "), prose.Visible(c.Value)}
}
