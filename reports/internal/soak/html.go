package soak

import (
	"embed"
	"html/template"
	"io"
	"strings"
	"sync"
	"time"

	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/lists"
	"rift/internal/prose"
	"rift/internal/search/ledger"
	"rift/reports/internal/render"
)

//go:embed assets
var assets embed.FS

var pageTemplate = sync.OnceValue(func() *template.Template {
	return template.Must(template.Must(template.New("soak.tmpl").Parse(render.SuspicionsTemplate)).Funcs(template.FuncMap{
		"grouped":  plural.Thousands,
		"minutes":  func(d history.Duration) string { return time.Duration(d).Round(time.Second).String() },
		"join":     strings.Join,
		"line":     render.CommandHTML,
		"sentence": render.SentenceHTML,
		"outcome":  ledger.Word,
		"lead":     prose.Lead,
		"rest":     prose.Rest,
		"sign":     prose.Mark,
	}).ParseFS(assets, "assets/*.tmpl"))
})

// WriteHTML writes soak.html. Its links to the runs' reports are relative to the soak's directory.
func WriteHTML(w io.Writer, s *ledger.Soak) error {
	return pageTemplate().Execute(terminal.EscapeControls(w), page{newOutline(s), newFrame(s.Verdict.String() + ": " + s.Name)})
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
	outline
	frame
}

// Again returns the commands that reproduce a run.
func (page) Again(r ledger.Run) []render.Command { return commands(r) }

// Index returns the cards that the page's header names, so that the first screen has them all.
func (p page) Index() []card {
	if all := p.findingCards(); len(all) > 1 {
		return all[:min(len(all), maxCards)]
	}
	return nil
}

// Unindexed returns how many cards the header leaves out.
func (p page) Unindexed() int { return max(0, len(p.findingCards())-maxCards) }

// findingCards returns the cards of the findings of this soak and of earlier ones.
func (p page) findingCards() []card {
	return lists.Filter(p.Cards(), func(c card) bool { return c.Entry > 0 || c.Run.Number == 0 })
}
