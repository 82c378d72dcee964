package fault

import (
	"cmp"
	"fmt"
	"html/template"
	"maps"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/prose"
	"rift/reports/internal/render"
)

// Points presents the crash points of a run or a soak, the rarest first.
type Points history.CrashPoints

// Summary counts the points: "84 seen, 12 tried, 72 not yet tried".
func (p Points) Summary() string {
	untried := len(p.untried())
	return fmt.Sprintf("%s seen, %s tried, %s not yet tried", plural.Thousands(len(p)), plural.Thousands(len(p)-untried), plural.Thousands(untried))
}

func (p Points) untried() Points {
	return slices.DeleteFunc(slices.Clone(p), func(c history.PointCount) bool { return c.Tries() > 0 })
}

// Rows returns a table of the points. The first row is its header.
func (p Points) Rows() [][]string {
	rows := [][]string{{"crash point", "passed", "tried with"}}
	for _, c := range p {
		rows = append(rows, []string{c.CrashPoint.String(), plural.Thousands(c.Count), tries(c)})
	}
	return rows
}

// tries lists the faults that have hit a point: "kill (2), power all".
func tries(c history.PointCount) string {
	if c.Tries() == 0 {
		return "not yet tried"
	}
	kinds := slices.Sorted(maps.Keys(c.Tried))
	for i, kind := range kinds {
		if n := c.Tried[kind]; n > 1 {
			kinds[i] = fmt.Sprintf("%s (%d)", kind, n)
		}
	}
	return strings.Join(kinds, ", ")
}

// maxNamed is how many untried points and unfired triggers a terminal shows.
const maxNamed = 3

// Lines returns the summary and the rarest points that have not been tried, for a terminal.
func (p Points) Lines() []string {
	if len(p) == 0 {
		return nil
	}
	lines, untried := []string{p.Summary()}, p.untried()
	for _, c := range untried[:min(len(untried), maxNamed)] {
		lines = append(lines, fmt.Sprintf("not yet tried: %s (reached %s)", c.CrashPoint, plural.Count(c.Count, "time")))
	}
	return lines
}

// maxMarkdown limits the rows in Markdown, since CI pages limit its size.
const maxMarkdown = 200

// Markdown returns the summary with the table folded below it, or "" if there are no points.
func (p Points) Markdown() string {
	if len(p) == 0 {
		return ""
	}
	table := render.MarkdownTable(p[:min(len(p), maxMarkdown)].Rows())
	if more := len(p) - maxMarkdown; more > 0 {
		table += fmt.Sprintf("And %s.\n\n", plural.Count(more, "more point"))
	}
	return fmt.Sprintf("<details><summary>Crash points: %s</summary>\n\n%s</details>\n\n", p.Summary(), table)
}

var pointsTemplate = template.Must(template.New("points").Parse(`<section id="points">
<h2>Crash points</h2>
<p>{{.Summary}}.</p>
<p class="quiet">A crash point is the instant before or after a file call of the store. A # stands for a number or an ID.
The rarest points are listed first. A soak keeps trying those that are left.</p>
<div class="scroll tall"><table>
<thead>{{with index .Rows 0}}<tr><th>{{index . 0}}</th><th class="num">{{index . 1}}</th><th>{{index . 2}}</th></tr>{{end}}</thead>
<tbody>{{range $i, $row := slice .Rows 1}}<tr><td>{{index $row 0}}</td><td class="num">{{index $row 1}}</td>
<td class="effect {{if (index $ $i).Tries}}proven{{else}}skipped{{end}}">{{index $row 2}}</td></tr>{{end}}</tbody>
</table></div>
</section>`))

// HTML returns a section with the summary and the table, or "" if there are no points.
func (p Points) HTML() (template.HTML, error) {
	if len(p) == 0 {
		return "", nil
	}
	var b strings.Builder
	err := pointsTemplate.Execute(&b, p)
	return template.HTML(b.String()), err
}

// maxEvents is how many faults EventLines describes.
const maxEvents = 10

// maxDetailed is the most faults at events for which EventLines also says what they did to files.
const maxDetailed = 4

// EventLines says what the last few faults that waited for an event fell on, and which triggers
// never fired.
func EventLines(list []Fault) (lines []string) {
	var fired, unfired []Fault
	for _, f := range list {
		switch {
		case f.State == Unfired:
			unfired = append(unfired, f)
		case f.Awaited() != "" && f.Injected():
			fired = append(fired, f)
		}
	}
	slices.SortStableFunc(fired, func(a, b Fault) int { return cmp.Compare(a.Start, b.Start) })
	if more := len(fired) - maxEvents; more > 0 {
		fired, lines = fired[more:], append(lines, plural.Count(more, "earlier fault")+" fell on events; the HTML report lists them")
	}
	for _, f := range fired {
		lines = append(lines, fmt.Sprintf("%s: %s, %s", prose.Moment(f.Start), f.Label, f.Awaited()))
		if _, did, _ := strings.Cut(strings.TrimPrefix(f.Summary, f.Awaited()), ": "); len(fired) <= maxDetailed && f.Event.Calls != "" {
			lines[len(lines)-1] += fmt.Sprintf(": %s. The last file calls: %s.", did, f.Event.Calls)
		}
	}
	for _, f := range unfired[:min(len(unfired), maxNamed)] {
		lines = append(lines, "never fired: "+f.Planned)
	}
	if more := len(unfired) - maxNamed; more > 0 {
		lines = append(lines, plural.Count(more, "more trigger")+" never fired")
	}
	return lines
}
