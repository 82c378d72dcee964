package page

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/cli/shell"
	"rift/internal/prose"
	"rift/reports/internal/render"
)

// execFacts is like facts for the run of a command.
func execFacts(run *history.Run) []render.Fact {
	t, e := run.Test, run.Test.Exec
	var program, started string
	if e.Runner != "" {
		program = e.Name
	}
	if !t.Started.IsZero() {
		started = t.Started.UTC().Format("2006-01-02 15:04:05 UTC")
	}
	return slices.DeleteFunc([]render.Fact{
		{ID: "system", Name: "Command", Value: shell.Line(e.Typed)},
		{ID: "program", Name: "Tests of", Value: program},
		{ID: "check", Name: "Check", Value: e.Check},
		{ID: "directory", Name: "Directory", Value: e.Dir},
		{ID: "disk", Name: "Disk", Value: t.Disk},
		{ID: "seed", Name: "Seed", Value: fmt.Sprint(t.Seed)},
		{ID: "threads", Name: "Schedule", Value: scheduleText(run)},
		{ID: "duration", Name: "Duration", Value: prose.Seconds(run.Length()) + ", simulated"},
		{ID: "started", Name: "Started", Value: started},
		{ID: "repeated", Name: "Repeated", Value: repeatedText(run.Simulation)},
		{ID: "refused", Name: "Refused calls", Value: strings.Join(run.Simulation.Refused, ", ")},
		{ID: "rift", Name: "Rift", Value: t.Version},
	}, func(f render.Fact) bool { return f.Value == "" })
}

// scheduleText says how extreme the schedule of a command was.
func scheduleText(run *history.Run) string {
	var longest time.Duration
	for _, h := range run.Holds {
		longest = max(longest, h.For)
	}
	text := "no delays"
	if longest > 0 {
		text = fmt.Sprintf("%s of up to %s", plural.Count(len(run.Holds), "delay"), prose.Seconds(longest))
	}
	if n := run.Simulation.Processors; n > 1 {
		text += fmt.Sprintf(", on %d processors", n)
	}
	return text
}
