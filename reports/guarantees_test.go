package reports

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"rift/harness/history"
	"rift/harness/need"
	"rift/internal/browsertest"
	"rift/internal/history/faultclass"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/ledger/guarantee"
	"rift/reports/internal/soak"
)

// morning returns a soak of etcd with some findings, after a night without any. No run has had
// clock skew.
func morning(findings int) *Soak {
	s := night()
	s.System, s.SystemVersion, s.State, s.Runs, s.Listed, s.Known = "etcd", "3.5.4", SoakDone, s.Runs[:1], nil, nil
	s.Scope = &guarantee.Scope{Kinds: []string{"kill", "partition", "clock", "power", "disk-error", "bit-flip"}, Workloads: []string{"list-append", "lock"}, Nodes: 3, HasFile: true}
	names := []guarantee.Name{"writes-survive", "reads-current", "isolation", "replicas-agree", "other-results", "no-crashes", "service-returns"}
	s.Scope.Uses = []guarantee.Workload{{Name: "list-append", Feature: "lists", Tests: names[:5]}}
	classes := []faultclass.Class{"power", "damage", "network", "disk-errors", "crashes", "none", "mixed"}
	s.Runs[0].Nodes = 3
	for _, c := range classes {
		s.Runs[0].Evidence.Tallies = append(s.Runs[0].Evidence.Tallies, guarantee.Tally{
			Faults: c, Held: names, Downtime: guarantee.Downtime{Outages: guarantee.Outages{1200: 3, 14000: 1}, Reads: history.Duration(time.Second), Writes: history.Duration(14 * time.Second)},
			Done: []guarantee.Item{
				{Test: guarantee.NoFault},
				{Test: guarantee.Partition},
				{Test: guarantee.Crash, All: true},
				{Test: guarantee.Feature, Of: "lists"},
				{Test: guarantee.Feature, Of: "lists", All: true},
			},
			Extent: guarantee.Extent{Runs: 1, Operations: 1234567, Injected: 9, Kinds: s.Scope.Kinds, Failovers: 4},
		})
	}
	s.Sum()
	earlier := *s
	earlier.Name = "last-night"
	s.Follow(&earlier)
	for i := range findings {
		f := finding.Parse(fmt.Sprintf(`node-logs (panic), "panic: page %c is out of range, although the log has been read"`, 'a'+i), "n1 panicked.", nil)[0]
		f.Violates = []guarantee.Violation{{Guarantee: names[(i+5)%len(names)], Faults: faultclass.SetOf(classes[i%4]), Minimal: true}}
		s.Runs = append(s.Runs, SoakRun{Number: i + 2, Outcome: OutcomeInvalid, Workload: "lock", Nodes: 3, Dir: "run", Failures: []Failure{f}})
	}
	s.Sum()
	return s
}

func TestGuaranteesMatchTheirGoldenAndTheSchema(t *testing.T) {
	var b bytes.Buffer
	old, s := morning(0), morning(2)
	old.Name = "last-night"
	record, err := json.Marshal(s)
	if err := errors.Join(err, follows(t, "soak.schema.json", record), soak.WriteMarkdown(&b, s), WriteSoakComparison(&b, "text", old, s)); err != nil {
		t.Fatal(err)
	}
	golden(t, "guarantees.text", b.Bytes())
}

func TestHostileTextInAComparisonStaysText(t *testing.T) {
	s := morning(2)
	s.Name, s.SystemVersion, s.Flags["set"], s.Runs[1].Failures[0].Detail = hostile, hostile, hostile, hostile
	s.Runs[1].Failures[0].Violates[0].Guarantee = guarantee.Name(hostile)
	for format, forbidden := range map[string]string{"text": "\x1b", "markdown": "<img", "html": "<img"} {
		var b strings.Builder
		if err := errors.Join(WriteSoakComparison(&b, format, morning(1), s), WriteSoakComparison(&b, format, s, morning(1))); err != nil || strings.Contains(b.String(), forbidden) {
			t.Errorf("%s: %v\n%s", format, err, &b)
		}
	}
}

func TestTheFirstScreenOfASoakSaysWhatHappened(t *testing.T) {
	need.Full(t)
	b := newBrowser(t)
	for findings, wants := range map[int][]string{
		0:  {"No violations found", "There is nothing to fix.", "on 3 real nodes", "Faults: kill"},
		1:  {"1 of 2 runs violated", "page a is out of range", "rift replay run"},
		3:  {"page a is", "page b is", "page c is"},
		20: {"20 findings", "and 15 more"},
	} {
		address := drawSoak(t, morning(findings))
		for _, width := range []int64{1400, 420} {
			b.Do(t, chromedp.Navigate("about:blank"), chromedp.EmulateViewport(width, 860), chromedp.Navigate(address), settled)
			screen := browsertest.Value(t, b, chromedp.Evaluate[string](`[...document.querySelectorAll("header, h1, h3, p, li, code")]
				.filter((e) => e.checkVisibility() && e.getBoundingClientRect().bottom <= innerHeight).map((e) => e.textContent).join("\n")`))
			for _, want := range append(wants, "etcd 3.5.4") {
				if !strings.Contains(screen, want) {
					t.Errorf("%d findings, width %d: the first screen lacks %q:\n%s", findings, width, want, screen)
				}
			}
			problems := browsertest.Value(t, b, chromedp.Evaluate[[]string](`{
				const all = (selector) => [...document.querySelectorAll(selector)], cells = all(".guarantees tbody td");
				Object.entries({
					"a table with a ✓ is folded": cells.some((td) => td.firstChild.textContent === "✓" && !td.checkVisibility()),
					"the table comes before a finding": all("article, .guarantees").at(-1).tagName !== "TABLE",
					"a finding is folded": all("article .commands").some((e) => !e.checkVisibility()),
					"a cell without a violation draws the eye": cells.some((td) => getComputedStyle(td).backgroundColor !== "rgba(0, 0, 0, 0)" && td.firstChild.textContent !== "✗"),
					"a link leads nowhere": all("a[href^='#']").some((a) => !document.getElementById(a.hash.slice(1))),
				}).filter(([, is]) => is).map(([what]) => what)
			}`))
			if problems = append(problems, problemsOf(t, b, "readable.js")...); len(problems) > 0 {
				t.Errorf("%d findings, width %d: %q", findings, width, problems)
			}
		}
	}
	b.NoProblems(t)
}

func TestFaultsThatOnlyFailingRunsHadCountAsTested(t *testing.T) {
	for _, tookEffect := range []bool{false, true} {
		s := morning(1)
		s.Runs[0].Evidence, s.Runs[1].Failures[0].Violates[0].Faults = guarantee.Evidence{}, faultclass.SetOf("crashes")
		s.Scope.Faults = []guarantee.Kind{{Name: "kill", Class: "crashes"}, {Name: "power", Class: "power"}}
		s.Sum()
		s.Faults = map[string]bool{"kill": true, "pause": true, "restart": true, "cpu": true, "power": tookEffect}
		var b strings.Builder
		if err := soak.WriteMarkdown(&b, s); err != nil || strings.Contains(b.String(), "Faults: crashes and power failures.") != tookEffect {
			t.Errorf("the power has failed: %t; %v\n%s", tookEffect, err, &b)
		}
	}
}
