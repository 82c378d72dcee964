package render

import (
	"strings"

	"rift/checker/verdict"
	"rift/internal/base/lists"
	"rift/internal/prose"
)

// SuspicionsHeading is the heading of the suspicions in a report.
const SuspicionsHeading = "Suspicions, which fail nothing"

// A Suspicion is a [verdict.Suspicion] as the reports of runs and soaks show it.
type Suspicion struct {
	verdict.Suspicion
	Seen string // in a soak, says which runs have raised it
	// Dir is the directory of a soak's example, and Report the link to its report. Both are
	// relative to the soak's directory, and may be empty.
	Dir, Report string
}

// Title names the kind of the suspicion.
func (s Suspicion) Title() string { return prose.Kind(s.Kind) + "?" }

// Advice says what the suspicion rests on. It introduces the line to declare, if there is one.
func (s Suspicion) Advice() string {
	text := "This is a violation only if the following is true. " + s.Assumes
	if s.Declare != "" {
		text += " If so, put this line into the system file:"
	}
	return text
}

// String describes the suspicion in one line.
func (s Suspicion) String() string {
	parts := append(append([]string{s.Title(), s.Summary}, s.Steps...), s.Seen, s.Dir, s.Advice(), s.Declare)
	return strings.Join(lists.Filter(parts, func(part string) bool { return part != "" }), " ")
}

// Suspicions prints some suspicions under their heading, or nothing if there are none.
func (p *Printer) Suspicions(all []Suspicion) {
	if len(all) > 0 {
		p.Heading(SuspicionsHeading)
	}
	for _, s := range all {
		p.Line("  %s %s", p.Style("1", s.Title()), s.Summary)
		if p.Steps(4, s.Steps); s.Seen != "" {
			p.Line("    %s", strings.TrimSpace(s.Seen+" "+s.Dir))
		}
		if p.Line("    %s", s.Advice()); s.Declare != "" {
			p.Line("      %s", s.Declare)
		}
	}
}

// MarkdownSuspicions returns a section with some suspicions, or "" if there are none.
func MarkdownSuspicions(all []Suspicion) string {
	if len(all) == 0 {
		return ""
	}
	return "### " + SuspicionsHeading + "\n\n" + lists.Join(all, "", func(s Suspicion) string {
		text := "**" + MarkdownText(s.Title()) + "** " + MarkdownText(s.Summary) + "\n\n" + MarkdownSteps(s.Steps)
		if s.Seen != "" {
			text += MarkdownText(strings.TrimSpace(s.Seen+" "+s.Dir)) + "\n\n"
		}
		if text += MarkdownText(s.Advice()) + "\n\n"; s.Declare != "" {
			text += MarkdownCode("yaml", []string{s.Declare}) + "\n"
		}
		return text
	})
}

// JUnitSuspicions returns a property for each suspicion, since a test case would pass or fail.
func JUnitSuspicions(all []Suspicion) []JUnitProperty {
	return lists.Map(all, func(s Suspicion) JUnitProperty { return JUnitProperty{"suspicion", prose.Visible(s.String())} })
}

// SuspicionsTemplate defines the HTML template "suspicions", whose data is a slice of [Suspicion].
const SuspicionsTemplate = `{{define "suspicions"}}{{with .}}<section id="suspicions">
<h2>` + SuspicionsHeading + `</h2>
{{range .}}<h3>{{.Title}}</h3>
<p>{{.Summary}}</p>
<ol class="steps">{{range .Steps}}<li>{{.}}</li>{{end}}</ol>
{{if .Seen}}<p class="quiet">{{.Seen}} {{if .Report}}<a href="{{.Report}}">{{.Dir}}</a>{{else}}{{.Dir}}{{end}}</p>
{{end}}<p>{{.Advice}}{{with .Declare}} <code>{{.}}</code>{{end}}</p>
{{end}}</section>
{{end}}{{end}}`
