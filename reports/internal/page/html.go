package page

import (
	"bytes"
	"embed"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"html/template"
	"io"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"unicode"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/cli/shell"
	"rift/internal/prose"
	"rift/reports/internal/render"
)

//go:embed assets
var assets embed.FS

// The scripts. Each uses only those before it.
var scripts = []string{
	"data.js", "axis.js", "bands.js", "bars.js", "timeline.js", "arrows.js", "plots.js",
	"clocks.js", "roles.js", "curves.js", "pane.js", "lines.js", "messages.js", "detail.js", "around.js",
	"commands.js", "page.js",
}

var pageTemplate = sync.OnceValue(func() *template.Template {
	return template.Must(template.Must(template.New("page.tmpl").Parse(render.SuspicionsTemplate)).Funcs(template.FuncMap{
		"seconds": prose.Seconds,
		"grouped": plural.Thousands,
		"counted": plural.Count,
		"heading": heading,
		"lead":    prose.Lead,
		"line":    render.CommandHTML,
		"rest":    prose.Rest,
		"drawing": drawing,
		"spaced":  prose.Spaced,
		"brief":   func(s string) string { return digest.ReplaceAllString(s, "$1") },
	}).ParseFS(assets, sections...))
})

// digest matches that of an image. Its group has as many digits as Docker shows.
var digest = regexp.MustCompile(`\bsha256:([0-9a-f]{12})[0-9a-f]{52}\b`)

// sections are the files of the page's templates.
var sections = []string{
	"assets/page.tmpl", "assets/parts.tmpl", "assets/story.tmpl", "assets/timeline.tmpl", "assets/tested.tmpl", "assets/plots.tmpl",
	"assets/disk.tmpl", "assets/nodes.tmpl", "assets/faults.tmpl", "assets/outcomes.tmpl", "assets/checkers.tmpl", "assets/held.tmpl", "assets/logs.tmpl", "assets/plan.tmpl",
	"assets/decision.tmpl",
}

// WriteHTML writes report.html. The templates escape text from the system under test, and the
// scripts insert it only as textContent.
func WriteHTML(w io.Writer, run *history.Run, rep checker.Report) error {
	p := New(run, rep)
	// Marshal escapes <, > and &, so that no value can end the script element
	block, err := json.Marshal(p.Data)
	if err != nil {
		return err
	}
	script, style, err := bundle()
	if err != nil {
		return err
	}
	var page strings.Builder
	err = pageTemplate().Execute(&page, struct {
		Page
		Program string // as it was typed
		Folder  string // the run directory, relative to the results directory
		Home    string // where Program is known to work, if that is an absolute path
		Block   template.JS
		Script  template.JS
		Style   template.CSS
		Policy  string
	}{
		p, shell.Program(), run.Test.Name + "/" + filepath.Base(folderOf(run)), home(run),
		template.JS(block), template.JS(script), template.CSS(style), render.Policy(script),
	})
	if err == nil {
		_, err = controls.WriteString(w, page.String())
	}
	return err
}

// controls spells out the characters that a browser would show as boxes, or that would reverse the
// text after them. In the data block, that is JSON's escape for them.
var controls = func() *strings.Replacer {
	var pairs []string
	for r := range '\u2070' {
		if unicode.In(r, unicode.Cc, unicode.Bidi_Control) && r != '\n' && r != '\t' {
			pairs = append(pairs, string(r), fmt.Sprintf(`\u%04x`, r))
		}
	}
	return strings.NewReplacer(pairs...)
}()

// bundle joins the scripts into one strict function, and the style sheets.
func bundle() (script, style string, err error) {
	var b bytes.Buffer
	b.WriteString("(() => {\n\"use strict\";\n" + render.CopyScript)
	for _, name := range scripts {
		source, err := assets.ReadFile("assets/" + name)
		if err != nil {
			return "", "", err
		}
		b.Write(source)
	}
	b.WriteString("})();\n")
	own, err := assets.ReadFile("assets/report.css")
	return b.String(), render.Style + string(own), err
}

// drawing returns an SVG as the address of an image. Inside an image, browsers run no scripts and
// load nothing.
func drawing(svg string) template.URL {
	return template.URL("data:image/svg+xml;base64," + base64.StdEncoding.EncodeToString([]byte(svg)))
}
