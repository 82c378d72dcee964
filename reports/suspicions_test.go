package reports

import (
	"bytes"
	"encoding/json"
	"io"
	"strings"
	"testing"

	"rift/checker/verdict"
	"rift/reports/internal/soak"
)

var suspicion = verdict.Suspicion{
	Anomaly: verdict.Anomaly{Kind: "term-never-back", Rule: "Terms rise.", Summary: "n1 went back.", Steps: []string{"n1 reported term 5.", "<b>n1</b> reported term 4."}},
	Assumes: "Terms are those of elections.", Declare: "invariants: true",
}

func showsSuspicion(t *testing.T, format, text string, more ...string) {
	t.Helper()
	for _, want := range append(more, "n1 went back", "n1 reported term 5", "Terms are those of elections", "invariants: true") {
		if !strings.Contains(text, want) {
			t.Errorf("%s lacks %q", format, want)
		}
	}
	if strings.Contains(format, "html") && strings.Contains(text, "<b>n1") {
		t.Errorf("%s has the store's markup", format)
	}
}

func TestARunsReportsShowItsSuspicions(t *testing.T) {
	for _, name := range []string{"valid", "invalid"} {
		run, rep := small[name].run()
		rep.Suspicions = []verdict.Suspicion{suspicion}
		for _, f := range []Format{Text, Summary, HTML, Markdown, JUnit, JSON, Issue} {
			showsSuspicion(t, name+" "+f.Name, string(written(t, f, run, rep)))
		}
		if err := follows(t, "results.schema.json", written(t, JSON, run, rep)); err != nil {
			t.Error(err)
		}
	}
}

func TestASoaksSummariesShowItsSuspicions(t *testing.T) {
	s := night()
	s.Runs[0].Suspicions, s.Runs[3].Suspicions = []verdict.Suspicion{suspicion}, []verdict.Suspicion{suspicion}
	s.Sum()
	for format, write := range map[string]func(io.Writer, *Soak) error{
		"html": WriteSoakHTML, "markdown": WriteSoakMarkdown, "junit": soak.WriteJUnit,
		"summary": func(w io.Writer, s *Soak) error { return WriteSoakSummary(w, "night", s) },
	} {
		var b bytes.Buffer
		if err := write(&b, s); err != nil {
			t.Fatal(err)
		}
		showsSuspicion(t, format, strings.ReplaceAll(b.String(), `\`, ""), "In 2 runs", s.Runs[3].Dir)
	}
	b, err := json.Marshal(s)
	if err == nil {
		err = follows(t, "soak.schema.json", b)
	}
	if err != nil {
		t.Error(err)
	}
}
