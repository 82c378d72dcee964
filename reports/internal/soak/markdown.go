package soak

import (
	"fmt"
	"io"
	"strings"

	"rift/internal/base/lists"
	"rift/internal/prose"
	"rift/internal/search/ledger"
	"rift/reports/internal/render"
)

// WriteMarkdown writes soak.md, a summary for a CI job's page.
func WriteMarkdown(w io.Writer, soak *ledger.Soak) error {
	o := newOutline(soak)
	text := fmt.Sprintf("## %s %s: %s\n\n", prose.Mark(o.Verdict), o.Verdict, render.MarkdownText(o.Subject()+", "+o.Name)) + paragraph(o.Reason, o.Next())
	for _, one := range o.Sections {
		text += "### " + one.Head + "\n\n" + lists.Join(one.Cards, "", o.markdownCard)
	}
	text += render.MarkdownSuspicions(o.Suspected(""))
	text += "### " + testedHeading + "\n\n" + render.MarkdownList(lists.Map(o.Tested, func(s statement) string { return s.Text }))
	if o.Table.HasHeld() {
		text += o.Table.markdown()
	}
	text += folded("Details of the guarantees", render.MarkdownList(o.Table.Notes()))
	for _, d := range o.Details {
		text += folded(d.Head, render.MarkdownList(d.Lines)+lists.Join(d.Commands, "", func(c render.Command) string {
			return paragraph(c.Name) + render.MarkdownCode("text", []string{c.Value}) + "\n"
		}))
	}
	_, err := io.WriteString(w, text)
	return err
}

func (o outline) markdownCard(c card) string {
	text := "#### " + paragraph(c.Name()) + paragraph(c.Sentence)
	if len(c.Output) > 0 {
		text += render.MarkdownCode("text", c.Output) + "\n"
	}
	for _, clue := range c.Clues {
		text += "**Clue:** " + paragraph(clue)
	}
	if text += paragraph(c.Seen, c.Warning); c.Run.Number == 0 {
		return text
	}
	text += lists.Join(commands(c.Run), "", func(command render.Command) string { return render.MarkdownCode("sh", scriptOf(command)) + "\n" })
	if len(c.Story) == 0 {
		return text
	}
	return text + folded("What happened, step by step", render.MarkdownSteps(c.Story)+paragraph(c.Basis))
}

// paragraph returns some untrusted sentences as a paragraph, or "" if they are empty.
func paragraph(sentences ...string) string {
	if text := strings.TrimSpace(strings.Join(sentences, " ")); text != "" {
		return render.MarkdownText(text) + "\n\n"
	}
	return ""
}

// folded puts some Markdown behind a trusted heading, unless it is empty.
func folded(head, body string) string {
	if body == "" {
		return ""
	}
	return "<details><summary>" + head + "</summary>\n\n" + body + "</details>\n\n"
}
