package reports

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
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
	s.System, s.SystemVersion, s.State, s.Runs, s.Listed = "etcd", "3.5.4", SoakDone, s.Runs[:1], nil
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

func TestTheFirstScreenOfASoakSaysWhatItsStoreGuarantees(t *testing.T) {
	need.Full(t)
	b := newBrowser(t)
	readable, err := os.ReadFile("testdata/readable.js")
	if err != nil {
		t.Fatal(err)
	}
	for findings, wants := range map[int][]string{
		0:  {"Nothing.", "No finding since last-night"},
		1:  {"“Nodes do not crash” with power failures", "1 finding since last-night"},
		20: {"“Acknowledged writes survive” with", "20 findings since last-night"},
	} {
		dir := t.TempDir()
		if err := WriteSoak(dir, morning(findings)); err != nil {
			t.Fatal(err)
		}
		for _, width := range []int64{1280, 400} {
			b.Do(t, chromedp.Navigate("about:blank"), chromedp.EmulateViewport(width, 860), chromedp.Navigate("file://"+filepath.Join(dir, soak.HTMLFile)), settled)
			screen := browsertest.Value(t, b, chromedp.Evaluate[string](`[...document.querySelectorAll("h1, #overview dd")]
				.filter((e) => e.getBoundingClientRect().bottom <= innerHeight).map((e) => e.textContent).join("\n")`))
			for _, want := range append(wants, "etcd 3.5.4", "3 real nodes", "All guarantees with", "clock skew") {
				if !strings.Contains(screen, want) {
					t.Errorf("%d findings, width %d: the first screen lacks %q:\n%s", findings, width, want, screen)
				}
			}
			problems := browsertest.Value(t, b, chromedp.Evaluate[[]string](`{
				const all = (selector) => [...document.querySelectorAll(selector)], cells = all(".guarantees tbody td");
				const kinds = (of) => new Set(cells.map(of)).size, sign = (td) => td.querySelector("b").innerText;
				Object.entries({
					"the page scrolls sideways": document.documentElement.scrollWidth > innerWidth,
					"the table ends below the first screen": innerWidth > 1000 && all("#news li").length < 2 && cells.at(-1).getBoundingClientRect().bottom > innerHeight,
					"the first news are below the first screen": innerWidth > 1000 && all("#news li").slice(0, 5).some((li) => li.getBoundingClientRect().bottom > innerHeight),
					"two results differ only in colour": kinds(sign) !== kinds((td) => sign(td) + td.classList[0]),
					"a link leads nowhere": all("#guarantees a").some((a) => !document.getElementById(a.hash.slice(1))),
					"the findings are not folded": all("#broken details[open]").length > 1,
				}).filter(([, is]) => is).map(([what]) => what).concat((`+string(readable)+`)())
			}`))
			if len(problems) > 0 {
				t.Errorf("%d findings, width %d: %q", findings, width, problems)
			}
		}
	}
	b.NoProblems(t)
}
