// Package soak renders the record of a soak as text, HTML, Markdown and JUnit XML.
package soak

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/internal/base/cli/plural"
	"rift/internal/prose"
	"rift/internal/search/ledger"
	"rift/reports/internal/render"
)

// A summary is a soak's record, with the methods that describe it in any format.
type summary struct{ *ledger.Soak }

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
	if names := s.deployments(); len(names) > 0 {
		add("deployments", "Deployments", strings.Join(names, ", ")+".")
	}
	if len(s.LeftOut) > 0 {
		add("left-out", "Left out", strings.Join(s.LeftOut, " "))
	}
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
	if s.Build.Commit != "" {
		add("commit", "Commit", s.Build.Commit)
	}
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

// resumable reports whether the soak has not finished, and --resume can continue it.
func (s summary) resumable() bool {
	return s.State != ledger.Done && !s.IsSearch() && !s.IsGate() && s.Merged == nil
}

// Subject names what the soak has tested, with its version and the settings that the user chose.
func (s summary) Subject() string {
	name := strings.TrimSpace(s.System + " " + s.SystemVersion)
	if set := strings.Trim(s.Flags["set"]+","+s.Flags["bug"], ","); set != "" {
		name += " (" + strings.ReplaceAll(set, ",", ", ") + ")"
	}
	return name
}
