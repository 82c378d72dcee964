package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"rift/cmd/internal/dev/consensus/mutate"
	"rift/harness/history"
)

// mostOn is the number of mutants that can be on at once.
const mostOn = 256

// watch is the setting with which all mutants only log.
var watch = []string{"watch"}

// setting returns the option that switches some mutants on. Its length is fixed, because a longer
// environment changes when Go collects garbage, and with that the schedule.
func setting(on []string) string {
	list := strings.Join(on, ".")
	return "mutants=" + list + strings.Repeat("_", mostOn*(mutate.IDLength+1)-len(list))
}

var (
	settingFlag  = regexp.MustCompile(`mutants=[\w.]+`)
	infectedLine = regexp.MustCompile(`mutant (\w+) is infected`)
	reachedLine  = regexp.MustCompile(`mutant (\w+) is reached`)
)

// logged returns the mutants that have logged a line on any node of a run.
func logged(runDir string, line *regexp.Regexp) (ids []string) {
	logs, _ := filepath.Glob(filepath.Join(runDir, history.NodesDir, "*.log"))
	for _, path := range logs {
		text, _ := os.ReadFile(path) // a log that is gone has no lines
		for _, match := range line.FindAllSubmatch(text, -1) {
			ids = append(ids, string(match[1]))
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}
