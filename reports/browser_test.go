package reports

import (
	"bytes"
	"context"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"rift/checker"
	"rift/harness/history"
	"rift/harness/need"
	"rift/internal/browsertest"
)

// newBrowser starts a browser for reports. In a report, console messages and requests are problems,
// too.
func newBrowser(t testing.TB) *browsertest.Browser {
	t.Helper()
	b := browsertest.Start(t, func(event any) string {
		switch e := event.(type) {
		case *runtime.EventConsoleAPICalled:
			return "console: " + string(e.Type)
		case *network.EventRequestWillBeSent:
			if !strings.HasPrefix(e.Request.URL, "file://") && !strings.HasPrefix(e.Request.URL, "data:") {
				return "request: " + e.Request.URL
			}
		}
		return ""
	})
	b.Do(t, chromedp.Func(func(ctx context.Context, target *chromedp.Target) error {
		_, err := cdp.Call(ctx, target, network.Enable, network.EnableParams{})
		return err
	}))
	return b
}

// draw writes a run's HTML report into a file, and returns its address.
func draw(t testing.TB, run *history.Run, rep checker.Report) string {
	t.Helper()
	var b bytes.Buffer
	if err := HTML.Write(&b, run, rep); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), history.ReportFile)
	if err := os.WriteFile(path, b.Bytes(), 0o644); err != nil {
		t.Fatal(err)
	}
	return (&url.URL{Scheme: "file", Path: path}).String()
}

// settled waits for two frames, so that the page has drawn everything.
var settled = chromedp.Evaluate[chromedp.Void](
	`new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(() => done(true))))`, chromedp.EvalAwaitPromise)

// TestPictures photographs the reports of all scenarios into the folder RIFT_PICTURES, to be looked
// at, or that of the run whose folder RIFT_RUN names.
func TestPictures(t *testing.T) {
	dir := os.Getenv("RIFT_PICTURES")
	need.Asked(t, dir != "", "RIFT_PICTURES names no directory for the pictures")
	b := newBrowser(t)
	if from := os.Getenv("RIFT_RUN"); from != "" {
		run, err := history.Load(from)
		if err != nil {
			t.Fatal(err)
		}
		results, err := os.ReadFile(filepath.Join(from, history.ResultsFile))
		if err != nil {
			t.Fatal(err)
		}
		rep, err := checker.ParseReport(results)
		if err != nil {
			t.Fatal(err)
		}
		photograph(t, b, filepath.Join(dir, "run"), draw(t, run, rep))
		return
	}
	for name, s := range scenarios {
		if only := os.Getenv("RIFT_SCENARIO"); only == "" || strings.Contains(only, name) {
			run, rep := s.run()
			photograph(t, b, filepath.Join(dir, name), draw(t, run, rep))
		}
	}
	b.NoProblems(t)
}

// photograph takes the whole page, what is seen first and each section, in light and dark, wide and
// narrow, and printed.
func photograph(t *testing.T, b *browsertest.Browser, prefix, address string) {
	keep := func(suffix string, content []byte) {
		if err := os.WriteFile(prefix+suffix, content, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, scheme := range []string{"light", "dark"} {
		for _, width := range []int64{1280, 800, 390} {
			b.Do(t, chromedp.EmulateViewport(width, 860), browsertest.Medium("screen", scheme), chromedp.Navigate(address), settled)
			shot := fmt.Sprintf("-%s-%d", scheme, width)
			keep(shot+".png", browsertest.Value(t, b, chromedp.FullScreenshot(100)))
			keep(shot+"-top.png", browsertest.Value(t, b, chromedp.CaptureScreenshot()))
			for _, section := range []string{"timeline", "plots", "leaders", "clocks", "faults"} {
				// not every run has clocks
				if browsertest.Value(t, b, chromedp.Evaluate[bool](fmt.Sprintf("document.getElementById(%q)?.checkVisibility() === true", section))) {
					keep(shot+"-"+section+".png", browsertest.Value(t, b, chromedp.Screenshot(chromedp.CSS("#"+section))))
				}
			}
		}
	}
	b.Do(t, browsertest.Medium("print", "dark"), chromedp.EmulateViewport(760, 860),
		chromedp.Evaluate[chromedp.Void](`dispatchEvent(new Event("beforeprint"))`), settled)
	keep("-print.png", browsertest.Value(t, b, chromedp.FullScreenshot(100)))
	keep(".pdf", browsertest.Value(t, b, chromedp.PrintToPDF()))
}

func TestReadersFindTheirWay(t *testing.T) {
	need.Full(t)
	run, rep := small["invalid"].run()
	proof := rep.Results[0].Anomalies[0].Ops
	b := newBrowser(t)
	address := draw(t, run, rep)
	text := func(expression string) string { return browsertest.Value(t, b, chromedp.Evaluate[string](expression)) }
	detail := `document.querySelector("#detail").hidden ? "" : document.querySelector("#detail h3").textContent`
	set := func(label, to string) {
		t.Helper()
		b.Do(t, chromedp.Evaluate[chromedp.Void](fmt.Sprintf(`{
			const field = [...document.querySelectorAll("#tools label")].find((l) => l.firstChild.textContent === %q).querySelector("select, input");
			field.value = %q;
			field.dispatchEvent(new Event(field.tagName === "INPUT" ? "input" : "change"));
		}`, label, to)), settled)
	}
	shown := func() string { return text(`document.querySelector("#shown").textContent`) }

	b.Do(t, chromedp.EmulateViewport(1280, 860), chromedp.Navigate(fmt.Sprintf("%s#op-%d", address, proof[2])), settled)
	if got := text(detail); !strings.HasPrefix(got, fmt.Sprintf("Operation #%d: read → ", proof[2])) {
		t.Errorf("a link to an operation shows %q", got)
	}
	b.Do(t, chromedp.Focus(chromedp.CSS("#timeline-box canvas")), chromedp.KeyEvent("p"), settled)
	if got := text(detail); !strings.Contains(got, "Operation #") || strings.Contains(got, fmt.Sprint("#", proof[2], ":")) {
		t.Errorf("the key p shows %q, not the operation before", got)
	}
	if got := text(`location.hash`); !strings.HasPrefix(got, "#op-") {
		t.Errorf("the address of a selected operation ends with %q", got)
	}
	b.Do(t, chromedp.Evaluate[chromedp.Void](`{
		const canvas = document.querySelector("#plot-panels canvas");
		canvas.scrollIntoView();
		canvas.dispatchEvent(new PointerEvent("pointermove", { clientX: canvas.getBoundingClientRect().left + 64 + (canvas.clientWidth - 80) * 1.5 / 12,
			clientY: canvas.getBoundingClientRect().top + 8 }));
	}`), settled)
	if got := text(`document.querySelector(".tip").textContent`); !strings.Contains(got, "Fault 1: kill") || !strings.Contains(got, "process 4711 is gone") {
		t.Errorf("the pointer on a fault's name shows %q", got)
	}
	if got := text(`document.querySelector(".readout").textContent`); !strings.Contains(got, "ok ") {
		t.Errorf("the pointer on the throughput reads %q", got)
	}
	all := shown()
	set("Function", "cas")
	if got := shown(); got == all {
		t.Errorf("the filter on cas leaves %q", got)
	}
	set("Function", "")
	set("Search", fmt.Sprint("#", proof[0]))
	if got := shown(); got != "1 operations" {
		t.Errorf("the search for one operation finds %q", got)
	}
	set("Search", "")
	set("Lanes", "node")
	set("Axis", "order")
	b.Do(t, chromedp.Evaluate[chromedp.Void](`document.querySelector("#table").open = true`), chromedp.WaitVisible(chromedp.CSS("#rows td")))
	rows := text(`document.querySelector("#rows").textContent`)
	if !strings.Contains(rows, fmt.Sprint("#", proof[2])) {
		t.Errorf("the table lacks the operation that shows the violation: %s", rows)
	}
	b.Do(t, chromedp.Click(chromedp.CSS("#theme")), settled, chromedp.Click(chromedp.CSS("#theme")), settled)
	if got := text(`document.documentElement.dataset.theme + getComputedStyle(document.body).backgroundColor`); got != "darkrgb(20, 24, 28)" {
		t.Errorf("two clicks on the theme give %q", got)
	}
	b.NoProblems(t)
}

// TestPaperIsDrawnFor prints a page: plots are drawn again for the width of paper, in light
// colours, and afterwards the screen is as it was.
func TestPaperIsDrawnFor(t *testing.T) {
	need.Full(t)
	run, rep := small["invalid"].run()
	b := newBrowser(t)
	b.Do(t, chromedp.EmulateViewport(1280, 860), browsertest.Medium("screen", "dark"), chromedp.Navigate(draw(t, run, rep)), settled)
	const state = `[...document.querySelectorAll("canvas")].map((c) => c.width).join() + " " + document.querySelectorAll("details[open]").length + getComputedStyle(document.body).colorScheme`
	look := func() string { return browsertest.Value(t, b, chromedp.Evaluate[string](state)) }
	before := look()
	b.Do(t, chromedp.Evaluate[chromedp.Void](`dispatchEvent(new Event("beforeprint"))`))
	if paper := look(); !strings.HasPrefix(paper, "700,700,") || !strings.HasSuffix(paper, "light") {
		t.Errorf("paper has %s", paper)
	}
	printed, err := os.ReadFile("testdata/printed.js")
	if err != nil {
		t.Fatal(err)
	}
	b.Do(t, browsertest.Medium("print", "dark"), chromedp.EmulateViewport(700, 860))
	for _, p := range browsertest.Value(t, b, chromedp.Evaluate[[]string]("("+string(printed)+")()")) {
		t.Error(p)
	}
	b.Do(t, browsertest.Medium("screen", "dark"), chromedp.EmulateViewport(1280, 860))
	b.Do(t, chromedp.Evaluate[chromedp.Void](`dispatchEvent(new Event("afterprint"))`))
	if after := look(); after != before {
		t.Errorf("after printing the screen has %s, before it had %s", after, before)
	}
	b.NoProblems(t)
}

func TestMain(m *testing.M) { os.Exit(browsertest.Main(m)) }

// TestAPageOnADiskNamesItsFolder opens a report that was copied to another place.
func TestAPageOnADiskNamesItsFolder(t *testing.T) {
	need.Full(t)
	b := newBrowser(t)
	run, rep := small["invalid"].run()
	for typed, program := range map[string]string{"bin/rift": "bin/rift", "/home/ci/bin/rift": "rift"} {
		t.Setenv("RIFT_TYPED", typed)
		address := draw(t, run, rep)
		b.Do(t, chromedp.Navigate(address))
		got := browsertest.Value(t, b, chromedp.Evaluate[string](`document.querySelector(".commands code").textContent`))
		if want := program + " replay " + filepath.Dir(strings.TrimPrefix(address, "file://")); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestReadersSeeTheClocks(t *testing.T) {
	need.Full(t)
	run, rep := small["invalid"].run()
	b := newBrowser(t)
	b.Do(t, chromedp.EmulateViewport(1280, 860), chromedp.Navigate(draw(t, run, rep)), settled)
	text := func(expression string) string { return browsertest.Value(t, b, chromedp.Evaluate[string](expression)) }
	if got := text(`[...document.querySelectorAll("#clock-panels strong")].map((e) => e.textContent).join("; ")`); got != "Wall clock skew; Monotonic clock skew" {
		t.Errorf("the panels are %q", got)
	}
	// Plots out of sight are not drawn.
	b.Do(t, chromedp.Evaluate[chromedp.Void](`document.querySelector("#clock-panels").scrollIntoView()`), settled)
	// The scenario has n1 an hour behind from an eighth of the run to a quarter.
	b.Do(t, chromedp.Evaluate[chromedp.Void](`{
		const canvas = document.querySelector("#clock-panels canvas");
		canvas.dispatchEvent(new PointerEvent("pointermove", { clientX: canvas.getBoundingClientRect().left + 64 + (canvas.clientWidth - 80) * 0.2,
			clientY: canvas.getBoundingClientRect().top + 150 }));
	}`), settled)
	if got := text(`document.querySelector("#clock-panels .readout").textContent`); !strings.Contains(got, "n1 −1 h") || !strings.Contains(got, "n3 0") {
		t.Errorf("the pointer on the clocks reads %q", got)
	}
	if got := text(`document.querySelector("#clocks table").textContent`); !strings.Contains(got, "-3600 s") {
		t.Errorf("the table says %q", got)
	}
	b.Do(t, chromedp.Evaluate[chromedp.Void](`{
		const canvas = document.querySelector("#leader-panel canvas");
		canvas.scrollIntoView();
		const box = canvas.getBoundingClientRect();
		canvas.dispatchEvent(new PointerEvent("pointermove", { clientX: box.left + 64 + (box.width - 80) * 0.55, clientY: box.top + 36 }));
	}`), settled)
	if got := text(`document.querySelector(".tip").textContent`); !strings.HasPrefix(got, "n1 at 6.6") || !strings.Contains(got, "follows ") {
		t.Errorf("the pointer on what n1 believed reads %q", got)
	}
	b.NoProblems(t)
}
