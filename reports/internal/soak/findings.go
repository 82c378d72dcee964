package soak

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/cli/shell"
	"rift/internal/base/lists"
	"rift/internal/prose"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/finding"
	"rift/reports/internal/render"
)

// An entry is a group of runs, with the findings that have only occurred together with it.
type entry struct {
	ledger.Group
	With []ledger.Group
}

// entriesOf returns the entries of some groups, in their order.
func entriesOf(groups []ledger.Group) (all []entry) {
	for _, g := range groups {
		if at := slices.IndexFunc(all, func(e entry) bool { return e.Entry == g.Entry }); at >= 0 && g.Entry > 0 {
			all[at].With = append(all[at].With, g)
		} else {
			all = append(all, entry{Group: g})
		}
	}
	return all
}

// Entries returns those of the soak's findings.
func (s summary) Entries() []entry { return entriesOf(s.Failures) }

// All returns the entry's groups.
func (e entry) All() []ledger.Group { return append([]ledger.Group{e.Group}, e.With...) }

// Label returns the entry's status and trend.
func (e entry) Label() string { return ledger.Label(e.Group) }

// Heading returns a finding's title, or else the beginning of the reason that its runs share.
func (e entry) Heading() string {
	const width = 140
	return cmp.Or(e.Title, prose.Clip(prose.Capitalize(e.What)+": "+e.Reason, width))
}

// Context says with which faults an entry has shown, and how often.
func (e entry) Context() string {
	text := "in " + plural.Count(len(e.Runs), "run")
	if e.Faults != "" && !e.Example.Minimal { // or its title names them
		text = "with " + e.Faults.Noun() + ", " + text
	}
	if len(e.With) > 0 {
		text += ", along with " + plural.Count(len(e.With), "other symptom")
	}
	return text
}

// A section is a list of entries with a heading.
type section struct {
	Head, ID string
	Entries  []entry
}

// Sections returns the findings, the misbehaviour and the inconclusive runs, if there are any.
func (s summary) Sections() []section {
	all := []section{
		{failuresHeading, "broken", s.Entries()},
		{misbehaviourHeading, "misbehaviour", entriesOf(s.Misbehaviour)},
		{unprovenHeading, "unproven", entriesOf(s.Unproven)},
	}
	return lists.Filter(all, func(one section) bool { return len(one.Entries) > 0 })
}

// companions returns a sentence for each finding that has only occurred together with an entry's.
func (s summary) companions(e entry) []string {
	return lists.Map(e.With, func(g ledger.Group) string {
		return fmt.Sprintf("In the same runs: %s, as %s.%s", g.Name(), g.What, s.listingNotes(g))
	})
}

// title returns a group's name, with its status if it has one.
func title(g ledger.Group) string {
	if g.Status == "" {
		return g.Name()
	}
	return "[" + ledger.Label(g) + "] " + g.Name()
}

// story returns the sentences that describe a group.
func (s summary) story(g ledger.Group) []string {
	if len(g.Example.Story) == 0 {
		return []string{ledger.Example(s.Soak, g).Reason}
	}
	return g.Example.Story
}

// extent says in which runs a finding showed, and how.
func (s summary) extent(g ledger.Group) string {
	const most = 5
	if s.Command != nil {
		return s.extentOfCommand(g) + s.listingNotes(g)
	}
	symptoms := strings.Join(g.Symptoms[:min(len(g.Symptoms), most)], ledger.CauseSeparator)
	if len(g.Symptoms) > most {
		symptoms += " and others"
	}
	return strings.TrimSpace(s.Evidence(g) + " Seen in " + s.numbers(g) + ", as " + symptoms + "." + s.listingNotes(g))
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
	return fmt.Sprintf("It failed in %d of %s: %s.", len(g.Runs)+s.Omitted.Failures[g.ID], plural.Count(runs, "run"), s.numbers(g))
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
	if !s.IsSearch() {
		return numbered("run", g.Runs)
	}
	seeds := lists.Map(g.Runs, func(number int) int64 { return ledger.RunOf(s.Soak, number).Seed })
	return numbered("seed", seeds)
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
	simulated := strings.HasPrefix(r.Command, "rift sim ")
	return r.Report() != "" && (r.Outcome == ledger.OutcomeInvalid || simulated && r.Outcome == ledger.OutcomeUnknown)
}

// again returns the command line that reproduces a run of the soak in dir. It works in the current
// directory.
func again(r ledger.Run, dir string) string {
	if replayable(r) {
		return shell.Rift("replay", filepath.Join(dir, r.Dir))
	}
	return shell.Typed(r.Command)
}

// commands returns the command lines that reproduce a run, the shortest first. Summaries may be
// read on another machine, so each says where it works.
func (s summary) commands(r ledger.Run) (list []render.Command) {
	if replayable(r) {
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
func (s summary) commandLines(r ledger.Run) (lines []string) {
	for _, c := range s.commands(r) {
		lines = append(lines, "# "+strings.TrimSuffix(c.Name+", "+c.Doc, ", "), prose.Visible(c.Value))
	}
	return lines
}

// standsAlone reports whether the recorded command lines name no file, such as a system file.
func (s summary) standsAlone() bool {
	return s.Command == nil && !strings.ContainsAny(s.System, "./") && s.Flags["bin"] == "" && s.Flags["upgrade"]+s.Flags["upgrade-from"] == ""
}
