package reports

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/chromedp/chromedp"

	"rift/harness/need"
	"rift/internal/browsertest"
	"rift/reports/internal/soak"
)

// drawSoak writes the summaries of a soak, and returns the address of its page.
func drawSoak(t *testing.T, s *Soak) string {
	t.Helper()
	dir := t.TempDir()
	if err := WriteSoak(dir, s); err != nil {
		t.Fatal(err)
	}
	return "file://" + filepath.Join(dir, soak.HTMLFile)
}

// problemsOf returns what a script in testdata finds on the current page.
func problemsOf(t *testing.T, b *browsertest.Browser, script string) []string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", script))
	if err != nil {
		t.Fatal(err)
	}
	return browsertest.Value(t, b, chromedp.Evaluate[[]string]("("+string(text)+")()"))
}

var unfold = chromedp.Evaluate[chromedp.Void](`for (const d of document.querySelectorAll("details")) d.open = true`)

func TestNoTextOfASummaryOverlapsOrIsCutOff(t *testing.T) {
	need.Full(t)
	b := newBrowser(t)
	for name, s := range map[string]*Soak{"stopped": night(), "green": morning(0), "red": morning(3), "gate": passedGate(), "wordy": wordy(1)} {
		address := drawSoak(t, s)
		for _, width := range []int64{1400, 420} {
			b.Do(t, chromedp.Navigate("about:blank"), chromedp.EmulateViewport(width, 860), chromedp.Navigate(address), unfold, settled)
			if problems := problemsOf(t, b, "layout.js"); len(problems) > 0 {
				t.Errorf("%s, width %d: %q", name, width, problems)
			}
		}
	}
	address := drawSoak(t, morning(3))
	for want, style := range map[string]string{
		`"failures" overlaps|overlaps "failures"`: ".cells > div { grid-template-columns: 3em 1fr } .cells dt { white-space: nowrap }",
		`"findings\)\." is cut off`:               "h1 { width: 10em; overflow: hidden; white-space: nowrap !important }",
		`"read" is cut off`:                       "h3 { white-space: nowrap !important }",
		`the number 1,234,567 wraps`:              ".cells dd { width: 2em }",
	} {
		b.Do(t, chromedp.Navigate(address), unfold, chromedp.Evaluate[chromedp.Void]("document.querySelector('style').append(`"+style+"`)"), settled)
		if problems := problemsOf(t, b, "layout.js"); !slices.ContainsFunc(problems, regexp.MustCompile(want).MatchString) {
			t.Errorf("with %s, the problems do not include %s: %.300q", style, want, problems)
		}
	}
}
