package bughunt

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"rift/harness"
	"rift/internal/base/cli/plural"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/lists"
	"rift/internal/search/trial/runspec"
)

// tableHead are the names of the columns of a hunt's table.
var tableHead = []string{"bug", "workload", "scheduling", "found from", "seeds", "virtual s", "wall s", "violation", "first seed"}

// Write writes the attempts as a table, in Markdown unless out is a terminal, followed by the bugs
// that were not found from every starting seed. It reports whether all were found. Medians cover
// the starting seeds from which the bug was found.
func (h *Hunt) Write(out io.Writer, attempts []Attempt) (all bool) {
	var rows [][]string
	var missed []string
	wanted := h.attempts()
	for _, b := range h.Bugs {
		if missing := runspec.NotSimulated(b); missing != "" {
			rows = append(rows, []string{b.Name, b.Workload, "", "not simulated: " + missing, "", "", "", "", ""})
			continue
		}
		for _, schedule := range h.Schedules {
			of := slices.DeleteFunc(slices.Clone(attempts), func(a Attempt) bool {
				return a.Bug != b.Name || a.Schedule != schedule || !slices.ContainsFunc(wanted, a.same)
			})
			row, found := tableRow(b, schedule, of)
			rows = append(rows, row)
			if found < h.Starts {
				missed = append(missed, fmt.Sprintf("%s (%s): found from %d of %s", b.Name, schedule, found, plural.Count(h.Starts, "starting seed")))
			}
		}
	}
	if terminal.Columns(out) > 0 {
		writeNarrow(out, rows)
	} else {
		writeMarkdown(out, rows)
	}
	if len(missed) > 0 {
		fmt.Fprintf(out, "\n%s\n", strings.Join(missed, "\n"))
	}
	return len(missed) == 0
}

// writeNarrow writes only the most useful columns, for a terminal.
func writeNarrow(out io.Writer, rows [][]string) {
	t := terminal.Table{Head: []string{"bug", "schedule", "found", "seeds", "first", "violation"}}
	for _, row := range rows {
		if row[2] == "" {
			row = []string{row[0], "", "", "", "", row[3]}
		} else {
			row = []string{row[0], row[2], row[3], row[4], row[8], row[7]}
		}
		t.Rows = append(t.Rows, row)
	}
	_ = t.Write(out) // the exit code does not depend on the output
}

// writeMarkdown writes rows as a table in Markdown, with the names of bugs as code.
func writeMarkdown(out io.Writer, rows [][]string) {
	fmt.Fprintf(out, "| %s |\n%s|\n", strings.Join(tableHead, " | "), strings.Repeat("|---", len(tableHead)))
	for _, row := range rows {
		fmt.Fprintf(out, "| `%s` | %s |\n", row[0], strings.Join(row[1:], " | "))
	}
}

// tableRow returns a row of the table, and counts the starting points from which the bug was found.
func tableRow(b harness.Bug, schedule string, attempts []Attempt) (row []string, n int) {
	found := slices.DeleteFunc(slices.Clone(attempts), func(c Attempt) bool { return c.Found == nil })
	if len(found) == 0 {
		tried := 0
		for _, c := range attempts {
			tried += c.Seeds
		}
		return []string{b.Name, b.Workload, schedule, fmt.Sprintf("0 of %d, in %d seeds", len(attempts), tried), "", "", "", "", ""}, 0
	}
	times, first := make(map[string]int), found[0].Found.Seed
	for _, c := range found {
		first = min(first, c.Found.Seed)
		for _, broke := range c.Found.Broke {
			times[broke]++
		}
	}
	broke := slices.Sorted(maps.Keys(times))
	slices.SortStableFunc(broke, func(a, b string) int { return times[b] - times[a] })
	seconds := func(of func(Attempt) time.Duration) string { return fmt.Sprintf("%.0f", median(found, of).Seconds()) }
	return []string{
		b.Name, b.Workload, schedule, fmt.Sprintf("%d of %d", len(found), len(attempts)), fmt.Sprint(median(found, func(c Attempt) int { return c.Seeds })),
		seconds(func(c Attempt) time.Duration { return c.Virtual }), seconds(func(c Attempt) time.Duration { return c.Wall }),
		strings.Join(broke, ", "), fmt.Sprint(first),
	}, len(found)
}

// median returns the median of a value over the attempts; for an even count, the lower one.
func median[T cmp.Ordered](attempts []Attempt, of func(Attempt) T) T {
	all := lists.Map(attempts, of)
	slices.Sort(all)
	return all[(len(all)-1)/2]
}
