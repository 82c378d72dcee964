// Package behaviour reduces a run to the kinds of thing that happened in it, for any store: log
// lines and errors without their variable parts, changes of role, and crash points. A series of
// runs that no longer adds any has stopped exploring.
package behaviour

import (
	"bufio"
	"cmp"
	"maps"
	"os"
	"slices"

	"rift/harness/history"
)

// maxLines limits the kinds of log line in one run, in case a store logs text that no template
// generalizes.
const maxLines = 2000

// Of returns the behaviours of a run, each as a phrase, sorted. It skips logs that it cannot read.
func Of(run *history.Run) []string {
	seen := make(map[string]bool)
	for _, path := range run.Logs {
		addLog(seen, path)
	}
	errors := make(map[string]bool)
	for i := range run.History {
		if op := &run.History[i]; op.Error != "" && !op.Nemesis() && !errors[op.Error] {
			errors[op.Error], seen["error: "+Template(op.Error)] = true, true
		}
	}
	roles := make(map[string]string) // by node
	for _, v := range slices.SortedStableFunc(slices.Values(run.Views), func(a, b history.View) int { return cmp.Compare(a.Time, b.Time) }) {
		if was := roles[v.Node]; was != "" && was != v.State {
			seen["role: "+Template(was+" to "+v.State)] = true
		}
		roles[v.Node] = v.State
	}
	for _, p := range run.Points {
		seen["crash point: "+p.CrashPoint.String()] = true
	}
	return slices.Sorted(maps.Keys(seen))
}

func addLog(seen map[string]bool, path string) {
	f, err := os.Open(path)
	if err != nil {
		return
	}
	defer f.Close()
	in := bufio.NewReaderSize(f, maxPrefix)
	for continued := false; len(seen) < maxLines; {
		line, more, err := in.ReadLine()
		if err != nil {
			return
		}
		// An indented line belongs to the one before it, as in a stack trace.
		if !continued && len(line) > 0 && line[0] != ' ' && line[0] != '\t' {
			if t := Template(string(line)); t != "" {
				seen["log: "+t] = true
			}
		}
		continued = more
	}
}
