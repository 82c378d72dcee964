package soak

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"rift/checker"
	"rift/internal/base/cli/plural"
	"rift/internal/base/lists"
	"rift/internal/prose"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/finding"
	"rift/reports/internal/render"
)

// This file says what has changed since the last soak, or since the base build.

const newsHeading = "What changed"

// A newsItem is a finding that is new, has returned or is fixed, or an entry of --known to remove.
type newsItem struct {
	Label, Class string
	Name, Detail string
	Entry        int // of the finding, or 0 if the soak does not have it
}

func (n newsItem) String() string {
	return strings.TrimSpace(fmt.Sprintf("[%s] %s. %s", n.Label, strings.TrimSuffix(n.Name, "."), n.Detail))
}

// IsNews reports whether a finding needs attention that it has not needed before.
func (s summary) IsNews(g ledger.Group) bool {
	if ledger.Base(s.Soak) != "" {
		return ledger.Blames(g) || g.Status == string(finding.OriginUnknown)
	}
	return g.Status == ledger.New || g.Trend == ledger.Returned && g.Status != ledger.NotPromised
}

// News returns all items, the most urgent first.
func (s summary) News() (all []newsItem) {
	for _, g := range lists.Filter(s.Failures, s.IsNews) {
		if item := (newsItem{ledger.Label(g), violated.Class, g.Name(), s.Evidence(g), g.Entry}); ledger.Blames(g) {
			all = slices.Insert(all, 0, item)
		} else {
			all = append(all, item)
		}
	}
	for _, e := range s.earlier(ledger.Fixed) {
		all = append(all, newsItem{string(e.Trend), held.Class, e.Name(), fmt.Sprintf("Known since %s. %s", e.Since, ledger.RecheckOf(s.Soak, e.Key).Reason), 0})
	}
	fixed, _ := ledger.Stale(s.Soak)
	for _, name := range fixed {
		all = append(all, newsItem{"stale entry", untested.Class, name, fmt.Sprintf("Remove it from %s, or it will excuse the bug if that returns.", s.Flags["known"]), 0})
	}
	return all
}

func (s summary) earlier(trend ledger.Trend) []ledger.EarlierFinding {
	return lists.Filter(s.Earlier, func(e ledger.EarlierFinding) bool { return e.Trend == trend })
}

// Evidence returns the source line of a finding and its results on the base build, if it has them.
func (s summary) Evidence(g ledger.Group) string {
	source := g.Example.Source
	if source != "" && g.Example.Inherited {
		source += " Those lines are from an earlier build."
	}
	if ledger.Base(s.Soak) == "" || g.Title == "" || g.Status == ledger.NotPromised {
		return source
	}
	return strings.TrimSpace(source + " " + g.Example.Baseline.String())
}

const unseenHeading = "Not seen this time"

// Unseen returns a line for each open finding that the soak has neither had nor shown to be fixed,
// and one for the entries of --known that match nothing.
func (s summary) Unseen() (lines []string) {
	for _, e := range s.earlier(ledger.NotSeen) {
		why := cmp.Or(ledger.RecheckOf(s.Soak, e.Key).Reason, "This soak could not repeat its test.")
		lines = append(lines, fmt.Sprintf("%s, known since %s, stays open. %s", e.Name(), e.Since, why))
	}
	if _, unmatched := ledger.Stale(s.Soak); len(unmatched) > 0 {
		lines = append(lines, "No soak so far has had these entries of --known, so they may be stale: "+prose.FirstFew(unmatched, ledger.MaxShown))
	}
	return lines
}

// changes says what the soak has tested, what it has compared that with, and whether its runs have
// entered the changed code.
func (s summary) changes() (facts []render.Fact) {
	const named = 20
	add := func(id, name, value string) {
		if value != "" {
			facts = append(facts, render.Fact{ID: id, Name: name, Value: value})
		}
	}
	add("commit", "Commit", s.Build.Commit)
	add("base", "Base", ledger.Base(s.Soak))
	switch missed, known := ledger.NeverEntered(s.Soak); {
	case !known && ledger.Base(s.Soak) != "":
		add("changed", "Changed code", "Unknown. It takes a local, compiled program with function names, in the simulation.")
	case !known:
	case len(s.Changed.Functions) == 0:
		add("changed", "Changed code", fmt.Sprintf("No function has changed since %s.", s.Changed.Since))
	default:
		all := len(s.Changed.Functions)
		text := fmt.Sprintf("The runs entered %s of %s that changed since %s.", plural.Thousands(all-len(missed)), plural.Count(all, "function"), s.Changed.Since)
		if len(missed) > 0 {
			text += " Never entered: " + prose.FirstFew(missed, named) + "."
		}
		add("changed", "Changed code", text)
	}
	if cases := lists.Filter(s.Rechecks, func(c ledger.Recheck) bool { return c.IsCase }); len(cases) > 0 {
		passed := lists.Count(cases, func(c ledger.Recheck) bool { return c.Verdict == checker.Valid })
		add("cases", "Regression cases", fmt.Sprintf("%d of %d passed.", passed, len(cases)))
	}
	return facts
}
