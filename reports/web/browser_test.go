package web

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"rift/checker"
	"rift/harness/history"
	"rift/harness/need"
	"rift/internal/browsertest"
	"rift/reports"
	"rift/reports/store"
)

// reader is a user with a real browser.
type reader struct {
	t       testing.TB
	browser *browsertest.Browser
	home    string // address of the server
}

// newReader starts a browser. That is slow, so tests share it.
func newReader(t testing.TB) *reader {
	t.Helper()
	r := &reader{t: t, browser: browsertest.Start(t, nil)}
	r.do(chromedp.EmulateViewport(1280, 900))
	return r
}

// visits begins a test with the browser, on the server at home.
func (r *reader) visits(t testing.TB, home string) {
	r.t, r.home = t, home
	r.browser.Forget()
}

func (r *reader) do(actions ...chromedp.Action[chromedp.Void]) {
	r.t.Helper()
	r.browser.Do(r.t, actions...)
}

// open goes to a page of the server.
func (r *reader) open(path string) {
	r.t.Helper()
	r.do(chromedp.Navigate(r.home + path))
}

// click clicks on what a selector finds first, and waits for what the next page must show.
func (r *reader) click(selector, then string) {
	r.t.Helper()
	r.do(chromedp.Click(chromedp.CSS(selector)))
	r.sees(then)
}

// sees waits until the page shows a text.
func (r *reader) sees(text string) {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.browser.Context, time.Minute)
	defer cancel()
	var shown string
	for ctx.Err() == nil {
		// A page that still loads does not count: the browser is yet to renumber its nodes.
		if shown, _ = chromedp.Run(ctx, chromedp.Evaluate[string](`document.readyState === "complete" ? document.body?.innerText ?? "" : ""`)); strings.Contains(shown, text) {
			return
		}
		select {
		case <-time.After(20 * time.Millisecond):
		case <-ctx.Done():
		}
	}
	r.t.Fatalf("the page does not show %q but:\n%s", text, shown)
}

// value returns the value of an expression on the page.
func value[T any](r *reader, expression string) T {
	r.t.Helper()
	return browsertest.Value(r.t, r.browser, chromedp.Evaluate[T](expression))
}

func (r *reader) noProblems() {
	r.t.Helper()
	r.browser.NoProblems(r.t)
}

func TestReaders(t *testing.T) {
	need.Full(t)
	r := newReader(t)
	for name, test := range map[string]func(*testing.T, *reader){
		"find what failed, and keep order": findAndKeepOrder,
		"see what is open":                 seeWhatIsOpen,
		"watch a run":                      watchARun,
		"need the token":                   needTheToken,
		"are safe from hostile runs":       safeFromHostileRuns,
		"can read every page":              readEveryPage,
	} {
		t.Run(name, func(t *testing.T) { test(t, r) })
	}
}

func findAndKeepOrder(t *testing.T, r *reader) {
	dir := t.TempDir()
	failed := fill(t, dir)
	r.visits(t, serve(t, dir, "").URL)

	r.open("/")
	r.sees("2 of 4 runs failed")
	r.click("#failures .button", "the script ran") // the report, in an origin of its own
	if origin := value[string](r, "origin"); origin != "null" {
		t.Errorf("a report has the origin %s", origin)
	}

	r.open("/")
	r.do(chromedp.Evaluate[chromedp.Void](`{
		const list = document.querySelector("[name=workload]");
		list.value = "list-append";
		list.dispatchEvent(new Event("change", { bubbles: true }));
	}`))
	r.sees("14 runs of 56")
	if address := value[string](r, "location.search"); address != "?workload=list-append" {
		t.Errorf("a filtered list has the address %s", address)
	}

	r.do(chromedp.Click(chromedp.CSS("tbody tr:nth-child(1) input")), chromedp.Click(chromedp.CSS("tbody tr:nth-child(2) input")))
	r.click("[formaction='/compare']", "Compare runs (older on the left)")
	r.sees("They differ in seed")

	r.open(runPath(failed))
	r.click("[formaction='/pin']", "This run is pinned")
	r.open("/?q=4711")
	r.do(chromedp.Click(chromedp.CSS("tbody tr:nth-child(1) input")))
	r.click("[formaction='/delete']", "Nothing to delete")
	r.open(runPath(failed))
	r.click("[formaction='/unpin']", "protects the run from deletion")
	r.click("form[action='/delete'] button:not([formaction])", "Permanently delete 1 run?")
	r.click(".danger", "All 55 runs")
	if _, err := os.Stat(filepath.Join(dir, failed)); !os.IsNotExist(err) {
		t.Errorf("a deleted run's folder gives %v", err)
	}
	r.noProblems()
}

func watchARun(t *testing.T, r *reader) {
	dir := t.TempDir()
	run := begin(t, dir)
	run.work(3, 19)
	r.visits(t, serve(t, dir, "").URL)
	r.open("/live")
	r.sees("No violation in the first")
	r.sees("process 4711 is gone")
	run.call("read", "1", 19*time.Second, time.Millisecond, "null", "3") // it was never written
	r.sees("Found by linearizable during the run")
	report := checker.NewReport([]checker.Result{{Checker: "linearizable", Verdict: checker.Invalid, Summary: "A value was read that was never written."}}, nil)
	must(t, history.WriteJSON(filepath.Join(run.path, history.ResultsFile), report))
	loaded, err := history.Load(run.path)
	must(t, err)
	must(t, store.WriteSummary(loaded, report))
	run.end()
	r.sees("A value was read that was never written.")
	r.sees("Recheck")
	r.noProblems()
}

func needTheToken(t *testing.T, r *reader) {
	dir := t.TempDir()
	fill(t, dir)
	r.visits(t, serve(t, dir, "correct-horse-battery").URL)
	r.open("/?token=wrong-horse-battery")
	r.sees("The token is missing or wrong")
	r.open("/?token=correct-horse-battery")
	r.sees("2 of 4 runs failed")
	r.open("/trends")
	r.sees("Workload × fault")
	if cookie := value[string](r, "document.cookie"); cookie != "" {
		t.Errorf("scripts can read the cookie: %s", cookie)
	}
}

// readEveryPage looks for what keeps people from reading: too little contrast, things without a
// name, meaning that hangs on colour.
func readEveryPage(t *testing.T, r *reader) {
	problems, err := os.ReadFile("../testdata/readable.js")
	must(t, err)
	printed, err := os.ReadFile("../testdata/printed.js")
	must(t, err)
	dir := t.TempDir()
	failed := fill(t, dir)
	runs, err := store.Open(dir).Runs()
	must(t, err)
	name, _, _ := strings.Cut(failed, "/")
	must(t, reports.WriteSoak(filepath.Join(dir, name), &reports.Soak{Version: reports.SoakVersion, Name: name, Verdict: checker.Valid, Counts: reports.SoakCounts{Valid: 3, Unmade: 1}}))
	going := begin(t, dir)
	going.work(3, 19)
	r.visits(t, serve(t, dir, "").URL)
	for _, address := range []string{
		"/", runPath(failed), runPath(going.dir), "/trends", "/soaks", "/soaks/" + name + "/soak.html", "/delete?run=" + failed, "/compare?run=" + runs[0].Dir + "&run=" + runs[1].Dir, "/nothing",
	} {
		r.open(address)
		for _, scheme := range []string{"dark", "light"} {
			r.do(browsertest.Medium("screen", scheme), chromedp.Evaluate[chromedp.Void](`for (const d of document.querySelectorAll("details")) d.open = true`))
			for _, p := range value[[]string](r, "("+string(problems)+")()") {
				t.Errorf("%s, %s: %s", address, scheme, p)
			}
		}
		r.do(browsertest.Medium("print", "light"), chromedp.EmulateViewport(700, 900))
		for _, p := range value[[]string](r, "("+string(printed)+")()") {
			t.Errorf("%s on paper: %s", address, p)
		}
		r.do(browsertest.Medium("screen", "light"), chromedp.EmulateViewport(1280, 900))
	}
}

// A store may hold what somebody else has recorded.
func safeFromHostileRuns(t *testing.T, r *reader) {
	const attack = `"'><img src=x onerror=alert(1)><script>alert(2)</script>{{.}}`
	dir := t.TempDir()
	path := put(t, dir, made{
		name: strings.ReplaceAll(attack, "/", "∕"), workload: attack, seed: 1, started: lastNight, verdict: checker.Invalid, reason: attack,
		violation: history.Violation{Checker: attack, Anomaly: attack}, faults: []store.FaultKind{{Kind: attack, Planned: 1, Proven: 1}},
	})
	other := put(t, dir, made{name: "harmless", workload: "register", seed: 2, started: lastNight, verdict: checker.Valid})
	must(t, os.WriteFile(filepath.Join(dir, path, history.ReportFile), fmt.Appendf(nil, `<!DOCTYPE html><p>the report</p><form method=post action=/delete><input name=run value=%s></form>
		<script>fetch("/").catch(() => document.body.append("no fetch")); try { localStorage.length } catch { document.body.append("no storage") } document.forms[0].submit()</script>`, other), 0o644))
	must(t, reports.WriteSoak(filepath.Join(dir, "harmless"), &reports.Soak{
		Version: reports.SoakVersion, Name: attack, System: attack, State: attack, Reason: attack, Failures: []reports.SoakGroup{{What: attack, Reason: attack, Runs: []int{1}}},
		Runs: []reports.SoakRun{{Number: 1, Dir: attack, Outcome: attack, Workload: attack, Faults: []string{attack}, Command: attack, Reason: attack}},
	}))
	going := begin(t, dir)
	going.add(history.ViewsFile, history.View{Node: attack, State: attack, Term: 1})
	going.add(history.EvidenceFile, history.Evidence{Fault: 2, Kind: attack, Step: history.StepInject, Nodes: []string{attack}, Summary: attack, Proven: true})
	r.visits(t, serve(t, dir, "").URL)
	for _, address := range []string{"/", runPath(path), "/trends", "/compare?run=" + strings.ReplaceAll(strings.TrimPrefix(runPath(path), "/runs/"), "/", "%2F") + "&run=" + other, runPath(going.dir), "/soaks", "/soaks/harmless/soak.html"} {
		r.open(address)
		r.sees("<img src=x onerror=alert(1)>")
		own := strings.Count(address, "soak.html") // its script for the Copy buttons
		if n := value[int](r, `document.querySelectorAll("img, script:not([src])").length`) - own; n != 0 {
			t.Errorf("%s has %d elements of the attacker's", address, n)
		}
	}
	r.noProblems()
	r.open(runPath(path) + "/report")
	r.sees("no fetch")
	r.sees("no storage")
	if _, err := store.Open(dir).Run(other); err != nil {
		t.Errorf("a report has deleted another run: %v", err)
	}
}

// TestPictures photographs all pages into the directory RIFT_PICTURES, to be looked at.
func TestPictures(t *testing.T) {
	to := os.Getenv("RIFT_PICTURES")
	need.Asked(t, to != "", "RIFT_PICTURES names no directory for the pictures")
	dir := t.TempDir()
	failed := fill(t, dir)
	runs, err := store.Open(dir).Runs()
	must(t, err)
	run := begin(t, dir)
	run.work(3, 19)
	r := newReader(t)
	r.visits(t, serve(t, dir, "").URL)
	for _, scheme := range []string{"light", "dark"} {
		for _, width := range []int64{1280, 800, 400} {
			r.do(chromedp.EmulateViewport(width, 900), browsertest.Medium("screen", scheme))
			for name, address := range map[string]string{
				"index": "/", "live": runPath(run.dir), "trends": "/trends", "run": runPath(failed), "delete": "/delete?run=" + failed,
				"compare": "/compare?run=" + runs[0].Dir + "&run=" + runs[len(runs)-4].Dir, "soaks": "/soaks",
			} {
				r.open(address)
				picture, err := chromedp.Run(r.browser.Context, chromedp.FullScreenshot(100))
				must(t, err)
				must(t, os.WriteFile(filepath.Join(to, fmt.Sprintf("%s-%s-%d.png", name, scheme, width)), picture, 0o644))
			}
		}
	}
}
