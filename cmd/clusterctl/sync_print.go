package main

import (
	"fmt"
	"slices"
	"strconv"
	"text/tabwriter"
	"time"

	"rift/internal/base/cli/plural"
	"rift/internal/gitsync"
)

// printChanges prints the first changes of a sync, all its conflicts, and a summary.
func (a *app) printChanges(verb string, changes []*gitsync.Change, commit string) {
	const maxLines = 100
	hidden := 0
	for i, c := range changes {
		switch {
		case c.Loser != "":
			fmt.Fprintf(a.out, "%-6s %s  (conflict: the %s side loses)\n", c.Action, escapeKey(c.Key), c.Loser)
		case i < maxLines:
			fmt.Fprintf(a.out, "%-6s %s\n", c.Action, escapeKey(c.Key))
		default:
			hidden++
		}
	}
	if hidden > 0 {
		fmt.Fprintf(a.out, "and %d more\n", hidden)
	}
	fmt.Fprintf(a.out, "%s %s at commit %.10s\n", verb, plural.Count(len(changes), "change"), commit)
}

// printWithheld prints the keys that stay out of Git.
func (a *app) printWithheld(keys []string) {
	for _, key := range keys {
		fmt.Fprintf(a.out, "withheld %s  (secret: it stays in the store only)\n", escapeKey(key))
	}
}

// escapeKey makes the control characters in a key visible.
func escapeKey(key string) string {
	quoted := strconv.Quote(key)
	return quoted[1 : len(quoted)-1]
}

func (a *app) printSyncStatus(s gitsync.Status) error {
	if a.json {
		return printLine(a.out, s)
	}
	if len(s.Areas) == 0 {
		return nil
	}
	table := tabwriter.NewWriter(a.out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "AREA\tOWNER\tTO STORE\tTO GIT\tLAG\tCONFLICTS\tLAST SUCCESS")
	for _, area := range s.Areas {
		differences, success := "?\t?\t?", "never"
		if s.Error == "" {
			differences = fmt.Sprintf("%d\t%d\t%s", len(area.ToStore), len(area.ToGit), time.Duration(area.LagSeconds)*time.Second)
		}
		if !area.LastSuccess.IsZero() {
			success = time.Since(area.LastSuccess).Round(time.Second).String() + " ago"
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%d\t%s\n", area.Folder, area.Owner, differences, area.Conflicts, success)
	}
	told := map[string]bool{"": true, s.Error: true}
	for _, area := range s.Areas {
		if !told[area.Error] {
			told[area.Error] = true
			fmt.Fprintf(table, "%s: the last round failed: %s\n", area.Folder, area.Error)
		}
	}
	err := table.Flush()
	for _, area := range s.Areas {
		a.printWithheld(area.Withheld)
	}
	return err
}

// conflictName returns the name by which --show selects an entry of the conflict log.
func conflictName(c gitsync.Conflict) string {
	return fmt.Sprintf("%s@%d", escapeKey(c.Key), c.Revision)
}

// printConflicts prints the conflict log, without the values of hidden entries.
func (a *app) printConflicts(log []gitsync.Conflict, hidden func(gitsync.Conflict) bool) error {
	if a.json {
		log = slices.Clone(log)
		for i := range log {
			if hidden(log[i]) {
				log[i].Value, log[i].BinaryValue = "", nil
			}
		}
		return printLine(a.out, log)
	}
	table := tabwriter.NewWriter(a.out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "REVISION\tKEY\tLOSER\tITS VALUE")
	for _, c := range log {
		value := strconv.Quote(c.Value) // whole, since --clear deletes the only copy
		switch {
		case c.Deleted:
			value = "deleted"
		case hidden(c):
			value = "hidden; see --show " + conflictName(c)
		}
		fmt.Fprintf(table, "%d\t%s\t%s\t%s\n", c.Revision, escapeKey(c.Key), c.Loser, value)
	}
	return table.Flush()
}
