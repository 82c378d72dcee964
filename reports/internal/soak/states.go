package soak

import (
	"fmt"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/history/crashstate"
	"rift/internal/prose"
	"rift/internal/search/ledger"
)

// statesHeading returns the heading above the result of the enumeration.
func (s summary) statesHeading() string {
	if s.atRequests() {
		return "Faults at requests"
	}
	return "Crash states"
}

// atRequests reports whether the soak enumerates the requests of an application, not file calls.
func (s summary) atRequests() bool { return len(s.Enumeration.Requests()) > 0 }

// statesNamed is how many states with the same outcome a summary names.
const statesNamed = 3

// states says how many crash states the soak has tried, and what it has left out.
func (s summary) states() (lines []string) {
	if c := s.Command; c != nil && c.Check != "" {
		return s.statesOfCommand(c)
	}
	e := &s.Enumeration
	counts, points := e.Counts(), make(map[history.CrashPoint]bool)
	partial := make(map[history.CrashPoint]bool)
	for _, p := range e.Points() {
		if p.Partial {
			partial[p.CrashPoint] = true
		}
		if len(p.States) > 0 {
			points[p.CrashPoint] = points[p.CrashPoint] || p.Counts().Tried() > 0
		}
	}
	if counts.Total() > 0 {
		lines = append(lines, s.progress(counts, points))
	}
	if len(partial) > 0 {
		lines = append(lines, fmt.Sprintf("At %s, a power failure may leave more states than these, which are the likeliest.", plural.Count(len(partial), "crash point")))
	}
	lines = slices.Concat(lines, s.named(crashstate.Unknown, "No verdict"), s.named(crashstate.Unreached, "Not reached again"))
	for _, setup := range e.Setups {
		if setup.Problem != "" {
			lines = append(lines, fmt.Sprintf("Incomplete: %s, because %s", setup.Name, setup.Problem))
		} else if setup.KillsOnly {
			lines = append(lines, fmt.Sprintf("Only kills were tried for %s. Either the store does not promise to survive power failures, or the first one caused a violation.", setup.Name))
		}
	}
	frees := false
	for p := range points {
		frees = frees || p.Stage == history.StageServing && slices.Contains([]string{"rename", "unlink", "truncate"}, p.Call)
	}
	if counts.Total() > 0 && !frees && !s.atRequests() {
		lines = append(lines, "The store never renamed, deleted or truncated a file while serving. If it compacts or rotates "+
			"files, give its thresholds low `vary:` ranges, or add an `admin:` operation for that.")
	}
	return lines
}

// statesOfCommand is like states for a command with a check.
func (s summary) statesOfCommand(c *ledger.Command) []string {
	tried := s.Counts.Valid + s.Counts.Invalid - s.Build.Inherited
	line := fmt.Sprintf("Tried %s of %s and disk errors, at %s.", plural.Thousands(tried), plural.Count(c.States, "crash state"), plural.Count(c.Calls, "file call"))
	if c.Skipped > 0 {
		line += fmt.Sprintf(" Skipped %s, since others like them had failed.", plural.Thousands(c.Skipped))
	}
	if tried+s.Counts.Unknown+c.Skipped < c.States {
		line += " A longer soak would try the rest."
	}
	return []string{strings.TrimSpace(line + " " + c.Bound)}
}

// progress counts the states and their points. points says whether each has been tried.
func (s summary) progress(counts crashstate.Counts, points map[history.CrashPoint]bool) string {
	whole := !slices.ContainsFunc(s.Enumeration.Setups, func(setup crashstate.Setup) bool { return setup.Problem != "" || setup.KillsOnly })
	subject, unit, places := "store", "crash state", plural.Count(len(points), "crash point")
	if s.atRequests() {
		subject, unit, places = "application", "fault", plural.Thousands(len(points))+" requests and responses"
	}
	if counts[crashstate.Valid] == counts.Total() && s.Enumeration.Finished() && whole {
		return fmt.Sprintf("The %s recovered from all %s, at %s.", subject, plural.Count(counts.Total(), unit), places)
	}
	tried := 0
	for _, was := range points {
		if was {
			tried++
		}
	}
	line := fmt.Sprintf("Tried %s of %s, at %s of %s.", plural.Thousands(counts.Tried()), plural.Count(counts.Total(), unit), plural.Thousands(tried), places)
	unit = strings.TrimPrefix(unit, "crash ")
	if n := counts[crashstate.Invalid]; n > 0 {
		line += fmt.Sprintf(" %s caused a violation.", plural.Count(n, unit))
	}
	if n := counts[crashstate.Suspect]; n > 0 {
		line += fmt.Sprintf(" %s may have caused one.", plural.Count(n, unit))
	}
	if !s.Enumeration.Finished() {
		line += " A longer soak would try the rest."
	}
	return line
}

// named lists the first few points that have states with an outcome.
func (s summary) named(outcome crashstate.Outcome, label string) (lines []string) {
	more := 0
	for _, p := range s.Enumeration.Points() {
		switch at := slices.IndexFunc(p.States, func(s crashstate.State) bool { return s.Outcome == outcome }); {
		case at < 0:
		case len(lines) < statesNamed:
			lines = append(lines, fmt.Sprintf("%s: %s, %s (%s)", label, p.States[at].Fault, p, evidenceOf(p.States[at])))
			more += p.Counts()[outcome] - 1
		default:
			more += p.Counts()[outcome]
		}
	}
	if more > 0 {
		lines = append(lines, fmt.Sprintf("%s: %s", label, plural.Count(more, "more state")))
	}
	return lines
}

// evidenceOf says why a state has no verdict, or else names its run. Most branches are not kept.
func evidenceOf(s crashstate.State) string {
	if s.Outcome == crashstate.Unknown && len(s.Story) > 0 {
		return strings.TrimSuffix(s.Story[0], ".")
	}
	return fmt.Sprint("run ", s.Run)
}

// stateGrids returns a table for each setup that has points.
func (s summary) stateGrids() (grids []grid) {
	for _, setup := range s.Enumeration.Setups {
		g := grid{setup.Name + " (a # stands for a number or an ID)", [][]string{{"where", "tried", "note"}}}
		for _, point := range setup.Points {
			if counts := point.Counts(); len(counts) > 0 {
				g.Rows = append(g.Rows, []string{point.String(), fmt.Sprintf("%d of %d", counts.Tried(), counts.Total()), noteOn(point)})
			}
		}
		if len(g.Rows) > 1 {
			grids = append(grids, g)
		}
	}
	return grids
}

// noteOn names the runs in which states of a point were not valid.
func noteOn(p crashstate.Point) string {
	var notes []string
	for _, o := range []struct {
		outcome crashstate.Outcome
		text    string
	}{
		{crashstate.Invalid, "caused a violation in "},
		{crashstate.Suspect, "may have caused a violation like that in "},
		{crashstate.Unknown, "no verdict during "},
		{crashstate.Unreached, "not reached again during "},
	} {
		var runs []int
		for _, s := range p.States {
			if s.Outcome == o.outcome {
				runs = append(runs, s.Run)
			}
		}
		if slices.Sort(runs); len(runs) > 0 {
			notes = append(notes, o.text+numbered("run", slices.Compact(runs)))
		}
	}
	return prose.Visible(strings.Join(notes, "; "))
}
