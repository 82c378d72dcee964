package reports

import (
	"bytes"
	"encoding/json"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
	"rift/reports/internal/soak"
)

// somePoints has a tried point, and an untried one whose path is markup.
var somePoints = history.CrashPoints{
	{CrashPoint: history.CrashPoint{When: "after", Call: "rename", Path: "<blink>.tmp", Stage: "recovery"}, Count: 2, Seconds: 1},
	{CrashPoint: history.CrashPoint{When: "before", Call: "sync", Path: "log", Stage: "serving"}, Count: 900, Seconds: 9, Tried: map[string]int{"kill": 2}},
}

func showsPoints(t *testing.T, format, got string, more ...string) {
	t.Helper()
	for _, want := range append(more, "2 seen, 1 tried, 1 not yet tried", "after renaming ", ".tmp", " during recovery") {
		if !strings.Contains(got, want) {
			t.Errorf("%s lacks %q", format, want)
		}
	}
	if format != "text" && (strings.Contains(got, "<blink>") || !strings.Contains(got, "kill (2)")) {
		t.Errorf("%s has a path as markup, or lacks the faults that were tried", format)
	}
}

func TestReportShowsEventsAndCrashPoints(t *testing.T) {
	run, rep := small["invalid"].run()
	run.Points = somePoints
	in := &run.Evidence[0]
	in.Event = &history.Event{Text: "before syncing log on n2"}
	in.Summary = in.Event.Text + ": " + in.Summary
	run.Plan.Faults = append(run.Plan.Faults, history.PlannedFault{ID: 99, Kind: "power", Trigger: &history.Trigger{On: history.OnLeader}})
	run.Evidence = append(run.Evidence, history.Evidence{Fault: 99, Kind: "power", Step: history.StepInject, Skipped: true, Unfired: true})
	for name, f := range map[string]Format{"text": Text, "html": HTML, "markdown": Markdown} {
		showsPoints(t, name, string(written(t, f, run, rep)), "before syncing log on n2", "never fired", "at a change of leader")
	}
}

func TestReportDrawsWhatReachedTheDisk(t *testing.T) {
	for name, drawn := range map[string]bool{"invalid": true, "valid": false} {
		run, rep := small[name].run()
		run.Evidence = append(run.Evidence, history.Evidence{Fault: 99, Kind: "power", Step: history.StepInject, Nodes: []string{"n1"}, Calls: []history.FileCall{
			{Node: "n1", Call: "write", File: "tmp", Count: 2, Fate: "lost"}, {Node: "n1", Call: "rename", File: "tmp", To: "<db>", Count: 1, Fate: "kept"},
		}})
		page := string(written(t, HTML, run, rep))
		for _, call := range []string{"write ×2: <b>lost</b>", "rename to &lt;db&gt;: <b>kept</b>"} {
			if strings.Contains(page, call) != drawn {
				t.Errorf("%s run: it shows %q: %t", name, call, !drawn)
			}
		}
	}
}

func TestSoakShowsCrashPoints(t *testing.T) {
	s := night()
	s.Points, s.Generation = somePoints, 1
	text := func(w io.Writer, s *Soak) error { return WriteSoakText(w, "night", s) }
	for name, write := range map[string]func(io.Writer, *Soak) error{"text": text, "html": soak.WriteHTML} {
		var b bytes.Buffer
		if err := write(&b, s); err != nil {
			t.Fatal(err)
		}
		showsPoints(t, name, b.String())
	}
	last := history.CrashPoint{When: history.OnAfter, Call: "rename", Path: "log", Stage: history.StageShutdown}
	s.Points = append(slices.Clone(somePoints), history.PointCount{CrashPoint: last, Next: last})
	s.Enumeration.Runs, s.Enumeration.Latest, s.Enumeration.Took = 1, 1, history.Duration(time.Second)
	s.AddAvoidance(SoakAvoidance{What: "set (lost)", Conditions: []string{"power"}, Skipped: 1})
	b, err := json.Marshal(s)
	if err == nil {
		err = follows(t, "soak.schema.json", b)
	}
	if err != nil {
		t.Error(err)
	}
}
