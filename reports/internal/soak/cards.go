package soak

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"rift/checker"
	"rift/internal/base/lists"
	"rift/internal/prose"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/finding"
)

// A section is a heading with some cards.
type section struct {
	Head  string
	Cards []card
}

// A card describes a finding, or other runs that ended the same way.
type card struct {
	Entry       int    // of a finding of this soak, or else 0
	Label, Tone string // its status, and the CSS class of that
	ID, Title   string
	Sentence    string // what went wrong
	Clues       []string
	Output      []string // what a failed test has printed
	Seen        string   // in which runs, and on which builds
	Warning     string   // about the list of known findings
	Run         ledger.Run
	Story       []string
	Basis       string // how much is known about its cause

	group ledger.Group
}

// The tones of a card.
const bad, good, neutral = "is-invalid", "is-valid", "is-neutral"

// Name returns the card's title, after its status and its ID if it has them.
func (c card) Name() string {
	name := strings.TrimSpace(c.ID + " " + c.Title)
	if c.Label == "" {
		return name
	}
	return "[" + c.Label + "] " + name
}

// sections returns what broke, and what has become of the findings of earlier soaks.
func (s summary) sections() []section {
	return lists.Filter([]section{
		{"Findings", s.findings()},
		{"Misbehaviour", lists.Map(s.Misbehaviour, s.cardOf)},
		{"Inconclusive runs", lists.Map(lists.Filter(s.Unproven, s.decides), s.cardOf)},
		{"Earlier findings", s.earlierCards()},
	}, func(one section) bool { return len(one.Cards) > 0 })
}

// findings returns a card for each entry. Those that need attention come first, and among equals
// those that have been shrunk.
func (s summary) findings() (all []card) {
	for _, g := range s.Failures {
		at := slices.IndexFunc(all, func(c card) bool { return c.Entry == g.Entry })
		if at < 0 || g.Entry == 0 {
			all = append(all, s.cardOf(g))
			continue
		}
		all[at].Seen += fmt.Sprintf(" In the same runs: %s, as %s.", g.Name(), g.What)
		all[at].Warning = strings.TrimSpace(all[at].Warning + s.listingNotes(g))
	}
	order := func(c card) int {
		return slices.Index([]bool{
			ledger.Blames(c.group), s.isNews(c.group) && c.group.Example.Minimal, s.isNews(c.group),
			c.Tone == bad && c.group.Example.Minimal, c.Tone == bad, true,
		}, true)
	}
	slices.SortStableFunc(all, func(a, b card) int { return order(a) - order(b) })
	return all
}

// isNews reports whether a finding needs attention that it has not needed before.
func (s summary) isNews(g ledger.Group) bool {
	if ledger.Base(s.Soak) != "" {
		return ledger.Blames(g) || g.Status == string(finding.OriginUnknown)
	}
	return g.Status == ledger.New || g.Trend == ledger.Returned && g.Status != ledger.NotPromised
}

func (s summary) cardOf(g ledger.Group) card {
	c := card{
		Entry: g.Entry, Label: ledger.Label(g), Tone: neutral, ID: g.ID, Title: g.Title, Clues: g.Clues, Output: g.Example.Output,
		Seen: s.seen(g), Warning: strings.TrimSpace(s.listingNotes(g)), Run: ledger.Example(s.Soak, g), group: g,
	}
	if g.Title == "" {
		c.Title, c.Sentence, c.Seen = prose.Capitalize(s.numbers(g)), g.Reason, ""
		if strings.Contains(s.Reason, g.Reason) {
			c.Sentence = "The verdict above gives the reason."
		}
		if c.Run.Outcome == ledger.OutcomeUnmade || len(c.Run.Misbehaviour) > 0 {
			c.Title += ": " + g.What
		}
		return c
	}
	if c.Story = g.Example.Story; len(c.Story) == 0 {
		c.Story = []string{c.Run.Reason}
	}
	if c.Sentence, c.Basis = prose.Lead(c.Story[len(c.Story)-1]), g.Basis; len(ledger.UnexcusedRuns(s.Soak, g)) > 0 {
		c.Tone = bad
	}
	if entered := c.Run.Entered; len(entered) > 0 && s.isNews(g) {
		c.Clues = append(slices.Clip(c.Clues), fmt.Sprintf("Of the changed functions, the failing run entered: %s.", prose.FirstFew(entered, maxNamed)))
	}
	return c
}

// decides reports whether a group of inconclusive runs is a reason why the soak has not passed. A
// search has no page, so it shows all.
func (s summary) decides(g ledger.Group) bool {
	return s.IsSearch() || s.Gate() == checker.Unknown && slices.ContainsFunc(g.Runs, func(number int) bool {
		r := ledger.RunOf(s.Soak, number)
		return ledger.Unexplained(r) || s.Counts.Valid+s.Counts.Invalid < s.Counts.Unknown || s.State == ledger.Done && ledger.Lacks(s.Soak, ledger.Requirement(r))
	})
}

func (s summary) earlier(trend ledger.Trend) []ledger.EarlierFinding {
	return lists.Filter(s.Earlier, func(e ledger.EarlierFinding) bool { return e.Trend == trend })
}

// earlierCards returns those of the findings that are fixed or were not seen, and of the entries of
// --known to remove.
func (s summary) earlierCards() (all []card) {
	for _, e := range s.earlier(ledger.Fixed) {
		all = append(all, card{Label: string(e.Trend), Tone: good, Title: e.Name(), Seen: fmt.Sprintf("It was known since %s. %s", e.Since, ledger.RecheckOf(s.Soak, e.Key).Reason)})
	}
	fixed, _ := ledger.Stale(s.Soak)
	for _, name := range fixed {
		all = append(all, card{Label: "stale entry", Tone: neutral, Title: name, Warning: fmt.Sprintf("Remove it from %s, or it will excuse the bug if that returns.", s.Flags["known"])})
	}
	for _, e := range s.earlier(ledger.NotSeen) {
		why := cmp.Or(ledger.RecheckOf(s.Soak, e.Key).Reason, "This soak could not repeat its test.")
		all = append(all, card{Label: string(e.Trend), Tone: neutral, Title: e.Name(), Seen: fmt.Sprintf("It is known since %s, and stays open. %s", e.Since, why)})
	}
	return all
}
