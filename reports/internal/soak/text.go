package soak

import (
	"io"
	"math"
	"path/filepath"
	"slices"
	"strings"

	"rift/checker"
	"rift/internal/base/cli/shell"
	"rift/internal/base/lists"
	"rift/internal/prose"
	"rift/internal/search/ledger"
	"rift/reports/internal/render"
)

// How many words a terminal's summary may have if nothing broke, and how many more for each card.
// That leaves some for the lines with which a soak begins.
const baseWords, cardWords = 70, 120

// maxCards is how many cards of a section a terminal's summary shows with more than their titles.
const maxCards = 5

// uncounted is the rank of a command that is always printed. It is copied and not read, so it takes
// no words from the rest.
const uncounted rank = -1

// A piece is some lines for a terminal.
type piece struct {
	rank  rank
	print func(*render.Printer)
}

// A screen is the text for a terminal.
type screen struct {
	outline
	dir    string
	full   bool // with all details
	pieces []piece
}

// WriteSummary writes a short summary for a terminal. A search has no page to leave the details to,
// so it gets those of [WriteText].
func WriteSummary(w io.Writer, dir string, s *ledger.Soak) error {
	return (&screen{outline: newOutline(s), dir: dir, full: s.IsSearch()}).write(w)
}

// WriteText writes the summary with its details, for a terminal.
func WriteText(w io.Writer, dir string, s *ledger.Soak) error {
	return (&screen{outline: newOutline(s), dir: dir, full: true}).write(w)
}

func (s *screen) add(r rank, print func(*render.Printer)) {
	s.pieces = append(s.pieces, piece{r, print})
}

// line adds a line, unless its text is empty or the verdict has it.
func (s *screen) line(r rank, prefix, text string) {
	const width = 280
	if strings.Contains(s.Reason, text) {
		return
	}
	if !s.full {
		text = prose.Clip(text, width)
	}
	s.add(r, func(p *render.Printer) { p.Line("%s%s", prefix, text) })
}

// write ends with the verdict too, since that is where people and scripts look for it.
func (s *screen) write(w io.Writer) error {
	s.add(essential, func(p *render.Printer) { p.Line(""); p.Verdict(s.Verdict, s.Reason) })
	for _, one := range s.Sections {
		s.add(essential, func(p *render.Printer) { p.Heading(one.Head) })
		for i, c := range one.Cards {
			if s.add(essential, func(p *render.Printer) { p.Line("  %s", p.Style("1", c.Name())) }); s.full || i < maxCards && s.opens(c) {
				s.card(c)
			}
		}
	}
	s.add(essential, func(p *render.Printer) { p.Suspicions(s.Suspected(s.dir)) })
	s.add(essential, func(p *render.Printer) { p.Heading(testedHeading) })
	for _, one := range s.Tested {
		s.line(one.rank, "  ", one.Text)
	}
	cards := lists.Count(s.Cards(), func(c card) bool { return c.Run.Number > 0 && s.opens(c) })
	if s.Verdict != checker.Valid { // its reason may be as long as a card
		cards = max(1, cards)
	}
	limit := baseWords + cardWords*(cards+len(s.Suspicions))
	if s.full {
		s.add(essential, s.details)
		limit = math.MaxInt
	}
	s.add(essential, s.ending)
	p := render.NewPrinter(w)
	for _, one := range fit(s.pieces, limit) {
		one.print(p)
	}
	return p.Err
}

// opens reports whether a short summary has more than a card's title. Beside a violation that fails
// the soak, runs without a verdict can wait.
func (s *screen) opens(c card) bool {
	return c.Entry > 0 || c.Run.Number == 0 || s.Gate() != checker.Invalid
}

// fit returns the essential pieces, and the most important others that fit into a number of words.
func fit(pieces []piece, words int) (kept []piece) {
	keeps := make([]bool, len(pieces))
	for r := essential; r <= minor; r++ {
		for i, one := range pieces {
			if one.rank != r {
				continue
			}
			var text strings.Builder
			one.print(render.NewPrinter(&text))
			if n := len(strings.Fields(text.String())); r == essential || n <= words {
				keeps[i], words = true, words-n
			}
		}
	}
	for i, one := range pieces {
		if keeps[i] || one.rank == uncounted {
			kept = append(kept, one)
		}
	}
	return kept
}

func (s *screen) card(c card) {
	const indent, ends = "    ", 3
	output := c.Output
	if s.full && len(c.Story) > 0 {
		s.add(essential, func(p *render.Printer) { p.Steps(len(indent), c.Story) })
	} else {
		s.line(essential, indent, c.Sentence)
	}
	if n := len(output); !s.full && n > 2*ends+1 { // some runtimes print the error first, and others last
		output = slices.Concat(output[:ends], []string{"[…]"}, output[n-ends:])
	}
	for _, line := range output {
		s.line(important, indent+"| ", line)
	}
	for i, clue := range c.Clues {
		if !s.full || !slices.Contains(c.Story, clue) && clue != c.Basis {
			s.line(min(rank(i), important), indent+"Clue: ", clue)
		}
	}
	s.line(important, indent, c.Seen)
	s.line(essential, indent, c.Warning)
	if c.Run.Number == 0 {
		return
	}
	if s.full {
		s.line(essential, indent, c.Basis)
	}
	replays := replayable(c.Run) && !s.IsGate() // after a gate, the user changes the build
	s.add(essential, func(p *render.Printer) {
		if report := c.Run.Report(); report != "" {
			p.Line("%sreport     %s", indent, filepath.Join(s.dir, report))
		}
		if replays {
			p.Command(indent+"reproduce  ", shell.Rift("replay", filepath.Join(s.dir, c.Run.Dir)))
		}
	})
	if replays {
		s.rerun(c.Run, indent+"anywhere   ")
	} else {
		s.rerun(c.Run, indent+"reproduce  ")
	}
	if command := s.shrinkCommand(c.group, s.dir); command != "" && s.full {
		s.add(essential, func(p *render.Printer) { p.Command(indent+"shrink     ", command) })
	}
}

// rerun adds the command that repeats a run in a checkout, if the run has one.
func (s *screen) rerun(r ledger.Run, label string) {
	if r.Command == "" {
		return
	}
	s.add(uncounted, func(p *render.Printer) { p.Command(label, shell.Typed(r.Command)) })
	if !ledger.IsSimulated(r) {
		s.line(essential, strings.Repeat(" ", len(label)), "("+timingVaries+")")
	}
}

func (s *screen) details(p *render.Printer) {
	s.Table.print(p)
	for _, d := range s.Details {
		if p.List(d.Head, d.Lines); len(d.Commands) > 0 {
			p.Heading(d.Head)
		}
		for _, c := range d.Commands {
			p.Line("%s\n%s", c.Name, c.Value) // without an indent, which would matter in YAML
		}
	}
}

func (s *screen) ending(p *render.Printer) {
	if p.Line(""); s.Kept() {
		p.Line("details %s", filepath.Join(s.dir, HTMLFile))
	}
	if s.resumable() {
		p.Command("resume  ", shell.Rift("soak", "--resume", "--name", filepath.Base(s.dir), "--store", filepath.Dir(s.dir)))
	}
	reason := s.Reason
	if s.State == ledger.Stopped || s.State == ledger.Failed {
		reason += " Stopped early."
	}
	p.Verdict(s.Verdict, reason)
}
