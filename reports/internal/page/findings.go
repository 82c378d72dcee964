package page

import (
	"io"
	"path"
	"slices"
	"strings"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/search/ledger/finding"
	"rift/reports/internal/render"
)

// A failure is one of a run's failures, as a finding of its own.
type failure struct {
	finding.Finding
	Number int // for rift shrink --failure
}

// failures returns the failures of a run, the most severe first.
func failures(run *history.Run, rep checker.Report) (all []failure) {
	for i, f := range finding.Of(run, rep) {
		all = append(all, failure{finding.Group([]finding.Failure{f})[0], i + 1})
	}
	return all
}

// Name returns the failure's title, after its ID if it has one.
func (f failure) Name() string { return strings.TrimSpace(f.ID + " " + f.Title) }

// Elsewhere returns the URL of the report of a smaller run with the failure, or "" if there is
// none.
func (f failure) Elsewhere() string {
	if f.Example.Shrunk == "" || f.Example.Shrunk == finding.Itself {
		return ""
	}
	return "./" + path.Join(f.Example.Shrunk, history.ReportFile)
}

// Told reports whether the run's failures say more than the reason of its verdict.
func (p Page) Told() bool {
	return len(p.Failures) > 1 || len(p.Failures) == 1 && len(p.Failures[0].Example.Story) > 1
}

// WriteFinding writes the failure with a symptom for a terminal, if the run has one.
func WriteFinding(w io.Writer, run *history.Run, rep checker.Report, s finding.Symptom) error {
	p, all := printer{render.NewPrinter(w)}, failures(run, rep)
	if at := slices.IndexFunc(all, func(f failure) bool { return f.Example.Like(s) }); at >= 0 {
		p.failure(all[at])
	}
	return p.Err
}

// failure prints a failure with its story.
func (p printer) failure(f failure) {
	p.Heading(f.Name())
	if f.Elsewhere() != "" {
		p.Line("  In the shrunk run:")
	}
	if p.Steps(2, f.Example.Story); f.Example.Minimal && f.Example.IsTest() {
		for _, line := range f.Example.Output {
			p.Line("     | %s", line)
		}
	}
	if !f.Example.Minimal && len(f.Example.Faults) > 0 || f.Example.Minimal && f.Example.IsTest() {
		p.Line("  %s", p.Style("2", f.Basis))
	}
}

// failures prints the first failure with its story, and the last sentence of each other one.
func (p printer) failures(all []failure) {
	for i, f := range all {
		if i == 0 {
			p.failure(f)
			continue
		}
		if i == 1 {
			p.Heading("Other failures, which may be other bugs")
		}
		p.Line("  failure %d: %s", f.Number, f.Last())
	}
}

// Last returns the violation that ends the failure's story.
func (f failure) Last() string {
	if story := f.Example.Story; len(story) > 0 {
		return story[len(story)-1]
	}
	return f.Title
}
