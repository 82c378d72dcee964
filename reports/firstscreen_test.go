package reports

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"rift/harness/history"
	"rift/harness/need"
	"rift/internal/browsertest"
	"rift/internal/prose"
	"rift/reports/internal/page"
)

// logged writes the report of a run with several violations into a run's folder, with logs of all
// nodes. It returns the folder, and the report's data.
func logged(t *testing.T) (string, page.Page) {
	t.Helper()
	s := scenarios["keys"]
	s.length, s.broken, s.keys = 22*time.Second, 4, 20
	run, rep := s.run()
	run.Dir = t.TempDir()
	if err := os.Mkdir(filepath.Join(run.Dir, history.NodesDir), 0o755); err != nil {
		t.Fatal(err)
	}
	for n := 1; n <= 5; n++ {
		var log strings.Builder
		for at := time.Duration(0); at < s.length; at += 50 * time.Millisecond {
			fmt.Fprintf(&log, "time=%s level=INFO msg=\"n%d is at %s\"\n", run.Test.Started.Add(at).Format(time.RFC3339Nano), n, prose.Moment(at))
		}
		run.Logs = append(run.Logs, filepath.Join(run.Dir, history.NodesDir, fmt.Sprintf("n%d.log", n)))
		if err := os.WriteFile(run.Logs[n-1], []byte(log.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := Write(run.Dir, run, rep); err != nil {
		t.Fatal(err)
	}
	return run.Dir, page.New(run, rep)
}

func TestTheFirstScreenTellsOneStory(t *testing.T) {
	need.Full(t)
	dir, p := logged(t)
	if len(p.Anomalies) < 3 {
		t.Fatalf("the run has %d violations, at least 3 are needed", len(p.Anomalies))
	}
	b := newBrowser(t)
	text := func(expression string) string {
		t.Helper()
		return browsertest.Value(t, b, chromedp.Evaluate[string](expression))
	}
	number := func(expression string) float64 {
		t.Helper()
		return browsertest.Value(t, b, chromedp.Evaluate[float64](expression))
	}
	address := (&url.URL{Scheme: "file", Path: filepath.Join(dir, history.ReportFile)}).String()
	b.Do(t, chromedp.EmulateViewport(1280, 900), chromedp.Navigate(address), settled)
	edge := func(id, side string) float64 {
		return number(fmt.Sprintf(`document.getElementById(%q).getBoundingClientRect().%s`, id, side))
	}
	if bottom := edge("timeline-box", "bottom"); bottom > 900 {
		t.Errorf("the timeline ends at %g, below the first screen", bottom)
	}
	if edge("log-lines", "left") < edge("timeline-box", "right") || edge("log-lines", "top") > edge("timeline-box", "bottom") {
		t.Error("the logs are not beside the timeline")
	}

	// Whatever violation is chosen, all parts of the page tell of it.
	told := func(v page.Violation) {
		t.Helper()
		b.Do(t, chromedp.WaitVisible(chromedp.CSS(fmt.Sprintf("#violation-%d", v.Number))))
		if got := text(`[...document.querySelectorAll(".story")].filter((s) => s.checkVisibility()).map((s) => s.id).join()`); got != fmt.Sprintf("violation-%d", v.Number) {
			t.Errorf("violation %d is chosen, and the page shows %s", v.Number, got)
		}
		story := text(`document.querySelector(".story.chosen").textContent`)
		if len(v.LeadUp) == 0 {
			t.Errorf("violation %d does not say what came before it, although it had the faults %s", v.Number, v.Faults)
		}
		for _, part := range append([]string{v.Summary, v.Time, v.Suspect.Story, v.Steps[0]}, v.LeadUp...) {
			if !strings.Contains(story, part) {
				t.Errorf("the story of violation %d lacks %q", v.Number, part)
			}
		}
		wrong := v.Rows[len(v.Rows)-1]
		waitFor(t, b, fmt.Sprintf(`document.querySelector("#log-lines .wrong a")?.hash === "#op-%d"`, wrong.Index))
		if near := text(`document.querySelector("#log-lines tr:has(+ .wrong)").textContent`); !strings.HasPrefix(near, prose.Moment(wrong.To.Truncate(50 * time.Millisecond))[:3]) {
			t.Errorf("the logs before the wrong answer at %s are from %q", prose.Moment(wrong.To), near)
		}
	}
	told(p.Anomalies[0])
	b.Do(t, chromedp.Evaluate[chromedp.Void](`document.querySelector('a[href="#violation-2"]').click()`))
	told(p.Anomalies[1])
	b.Do(t, chromedp.Navigate("about:blank"), chromedp.Navigate(address+"#violation-3"), settled)
	told(p.Anomalies[2])

	// An operation filters the logs, too, and each line leads to the whole log.
	op := p.Anomalies[0].Rows[0]
	b.Do(t, chromedp.Evaluate[chromedp.Void](fmt.Sprintf(`location.hash = "#op-%d"`, op.Index)))
	waitFor(t, b, fmt.Sprintf(`document.querySelector("#lines-of").textContent.startsWith("around operation #%d")`, op.Index))
	link := text(`document.querySelector("#log-lines tr:not([class*=fault]) a[href*=nodes]").href`)
	if whole := "file://" + dir + "/nodes/n"; !strings.HasPrefix(link, whole) || !strings.Contains(link, ".log#:~:text=2026%2D11%2D21T02%3A27%3A") {
		t.Errorf("a line of the logs leads to %q, want %q", link, whole)
	}
	if line := text(`document.querySelector("#log-lines code").textContent`); strings.Contains(line, "2026") {
		t.Errorf("a line has the time of the wall clock: %q", line)
	}

	b.Do(t, chromedp.EmulateViewport(700, 900), settled)
	if edge("log-lines", "top") < edge("timeline-box", "bottom") {
		t.Error("on a narrow screen, the logs are not below the timeline")
	}
	if !browsertest.Value(t, b, chromedp.Evaluate[bool](`document.getElementById("back").hidden`)) {
		t.Error("a report from a disk links to a list of runs")
	}
	b.NoProblems(t)
}

func TestDetailsOpenInSight(t *testing.T) {
	need.Full(t)
	dir, _ := logged(t)
	b := newBrowser(t)
	address := (&url.URL{Scheme: "file", Path: filepath.Join(dir, history.ReportFile)}).String()
	for _, width := range []int64{1280, 800, 400} {
		b.Do(t, chromedp.Navigate("about:blank"), chromedp.EmulateViewport(width, 800), chromedp.Navigate(address), settled,
			chromedp.Evaluate[chromedp.Void](`document.querySelector("#timeline-box").scrollIntoView({ block: "end" });
				document.querySelector("#timeline-box canvas").focus()`),
			chromedp.KeyEvent("n"), chromedp.WaitVisible(chromedp.CSS("#detail dl")))
		hidden := browsertest.Value(t, b, chromedp.Evaluate[[]string](`["detail", "timeline-box"].filter((id) => {
			const box = document.getElementById(id).getBoundingClientRect();
			return box.top < 0 || box.bottom > innerHeight + 1;
		})`))
		if len(hidden) > 0 {
			t.Errorf("at a width of %d, %q are not on the screen", width, hidden)
		}
	}
	b.NoProblems(t)
}

// waitFor waits until a condition holds in the page.
func waitFor(t *testing.T, b *browsertest.Browser, condition string) {
	t.Helper()
	b.Do(t, chromedp.Evaluate[chromedp.Void](fmt.Sprintf(`new Promise((done, fail) => {
		const end = performance.now() + 20000;
		const look = () => { if (%s) done(true); else if (performance.now() > end) fail(new Error("never came")); else requestAnimationFrame(look); };
		look();
	})`, condition), chromedp.EvalAwaitPromise))
}

// TestReportsLinkBack opens a report as `rift serve` shows it, and as a server of files does.
func TestReportsLinkBack(t *testing.T) {
	need.Full(t)
	run, rep := small["invalid"].run()
	html := written(t, HTML, run, rep)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(html) }))
	defer server.Close()
	b := browsertest.Start(t, nil)
	for path, want := range map[string]string{
		"/runs/register/20261121T022700.000-42/files/report.html": server.URL + "/",
		"/behind/runs/register/1/files/report.html":               server.URL + "/behind/",
		"/artifacts/report.html":                                  "",
	} {
		b.Do(t, chromedp.Navigate(server.URL+path))
		if got := browsertest.Value(t, b, chromedp.Evaluate[string](`document.getElementById("back").checkVisibility() ? document.getElementById("back").href : ""`)); got != want {
			t.Errorf("%s links back to %q, want %q", path, got, want)
		}
	}
}
