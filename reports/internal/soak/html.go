package soak

import (
	"embed"
	"html/template"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/prose"
	"rift/internal/search/ledger"
	"rift/reports/internal/fault"
	"rift/reports/internal/render"
)

//go:embed assets
var assets embed.FS

var pageTemplate = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("soak.tmpl").Funcs(template.FuncMap{
		"grouped":  plural.Thousands,
		"counted":  plural.Count,
		"minutes":  func(d history.Duration) string { return time.Duration(d).Round(time.Second).String() },
		"join":     strings.Join,
		"line":     render.CommandHTML,
		"sentence": render.SentenceHTML,
		"outcome":  ledger.Word,
		"sign":     prose.Mark,
	}).ParseFS(assets, "assets/*.tmpl"))
})

// WriteHTML writes soak.html. Its links to the runs' reports are relative to the soak's directory.
func WriteHTML(w io.Writer, s *ledger.Soak) error {
	return pageTemplate().Execute(w, newPage(summary{s}))
}

// frame is the data that all pages have.
type frame struct {
	PageTitle string
	Style     template.CSS
	Script    template.JS
	Policy    string
}

func newFrame(title string) frame {
	css, _ := assets.ReadFile("assets/soak.css") // it is embedded
	return frame{title, template.CSS(render.Style + string(css)), template.JS(render.CopyScript), render.Policy(render.CopyScript)}
}

// page is the data for the template of soak.html.
type page struct {
	summary
	frame
	Facts  []render.Fact
	Reach  []string
	States []string
	Swept  fault.Points
	Kinds  []string
	Cells  []heatRow
}

// heatRow is a row of the table of workloads and faults.
type heatRow struct {
	Workload string
	Cells    []ledger.Counts
}

// newPage returns the data for the page, with the runs counted by workload and kind of fault.
func newPage(s summary) page {
	p := page{summary: s, Facts: s.facts(), frame: newFrame(s.Verdict.String() + ": " + s.Name)}
	p.Reach, p.States, p.Swept = s.reach(), s.states(), fault.Points(s.Points)
	var names []string
	for _, r := range s.Runs {
		names, p.Kinds = append(names, r.Workload), append(p.Kinds, r.Faults...)
	}
	slices.Sort(names)
	slices.Sort(p.Kinds)
	p.Kinds = slices.Compact(p.Kinds)
	ineffective := ledger.Ineffective(s.Soak)
	for _, name := range slices.Compact(names) {
		row := heatRow{Workload: name, Cells: make([]ledger.Counts, len(p.Kinds))}
		for _, r := range s.Runs {
			for _, kind := range r.Faults {
				switch at, _ := slices.BinarySearch(p.Kinds, kind); {
				case r.Workload != name:
				case r.Outcome == ledger.OutcomeValid && slices.Contains(ineffective, kind):
					ledger.Count(&row.Cells[at], ledger.OutcomeUnknown)
				default:
					ledger.Count(&row.Cells[at], r.Outcome)
				}
			}
		}
		p.Cells = append(p.Cells, row)
	}
	return p
}

// Run returns a run of the soak by its number.
func (p page) Run(number int) ledger.Run { return ledger.RunOf(p.Soak, number) }

// Example returns the run that shows a group best.
func (p page) Example(g ledger.Group) ledger.Run { return ledger.Example(p.Soak, g) }

// Story returns the sentences that describe a group.
func (p page) Story(g ledger.Group) []string { return p.story(g) }

// Again returns the shortest command that reproduces that run.
func (p page) Again(g ledger.Group) render.Command { return p.commands(ledger.Example(p.Soak, g))[0] }

// Workloads returns the workloads of a group's runs.
func (p page) Workloads(g ledger.Group) (names []string) {
	for _, number := range g.Runs {
		if name := ledger.RunOf(p.Soak, number).Workload; !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}
