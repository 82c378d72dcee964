package reports

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/performance"
	"github.com/chromedp/chromedp"

	"rift/harness/need"
	"rift/internal/browsertest"
	"rift/reports/internal/page"
)

// mostBytes is what a report may weigh, whatever the run.
const mostBytes = 5_000_000

// long is a run with about as many operations as its name says.
var long = []struct {
	name string
	pace time.Duration
}{{"10,000", 480 * time.Millisecond}, {"100,000", 45 * time.Millisecond}, {"1,000,000", 1500 * time.Microsecond}}

func longRun(pace time.Duration) scenario {
	return scenario{name: "stale", keys: 200, workers: 80, length: 62 * time.Second, pace: pace, broken: 3}
}

func TestALongRunMakesASmallPageWithTheWholeViolation(t *testing.T) {
	need.Full(t)
	run, rep := longRun(long[1].pace).run()
	html := written(t, HTML, run, rep)
	if len(html) > mostBytes {
		t.Errorf("the page has %d bytes, of which %d are allowed", len(html), mostBytes)
	}
	var block page.Data
	if err := json.NewDecoder(bytes.NewReader(dataBlock(t, html))).Decode(&block); err != nil {
		t.Fatal(err)
	}
	if block.Ops.Total != len(run.History)/2 || len(block.Ops.Index) >= block.Ops.Total {
		t.Errorf("the page has %d of %d operations, and calls them %d", len(block.Ops.Index), len(run.History)/2, block.Ops.Total)
	}
	for _, a := range rep.Results[0].Anomalies {
		for _, index := range page.ProofOf(a) {
			if !slices.Contains(block.Ops.Index, index) {
				t.Errorf("operation %d, which shows a violation, was left out", index)
			}
		}
	}
}

// zoom zooms a canvas in and out, a step a frame, and tells how long each frame lasted, in
// milliseconds.
const zoom = `(async (selector, frames) => {
	const canvas = document.querySelector(selector);
	canvas.scrollIntoView({ block: "center" });
	const frame = () => new Promise((done) => requestAnimationFrame(done));
	canvas.dispatchEvent(new KeyboardEvent("keydown", { key: "0" }));
	let last = await frame();
	const took = [];
	for (let i = 0; i < frames; i++) {
		canvas.dispatchEvent(new KeyboardEvent("keydown", { key: i % 24 < 12 ? "+" : "-" }));
		const now = await frame();
		took.push(now - last);
		last = now;
	}
	return took;
})`

// emptyCanvas is a page with only a canvas of the timeline's size, on which each step draws one
// bar. It shows the min cost of a frame on this machine.
const emptyCanvas = `data:text/html,<body><canvas id="bare" width="1190" height="480"></canvas><script>
	const c = document.getElementById("bare").getContext("2d");
	c.canvas.addEventListener("keydown", () => requestAnimationFrame((now) => { c.clearRect(0, 0, 1190, 480); c.fillRect(now % 1000, 0, 100, 480); }));
</script>`

// spent is the processor time, in milliseconds, that the page's main thread has taken so far, and
// that of its scripts: how busy the machine is with other things does not change them.
func spent(t *testing.T, b *browsertest.Browser) (all, scripts float64) {
	t.Helper()
	b.Do(t, chromedp.Func(func(ctx context.Context, target *chromedp.Target) error {
		got, err := cdp.Call(ctx, target, performance.GetMetrics, cdp.Empty{})
		for _, m := range got.Metrics {
			switch m.Name {
			case "TaskDuration":
				all = m.Value * 1000
			case "ScriptDuration":
				scripts = m.Value * 1000
			}
		}
		return err
	}))
	return all, scripts
}

// measureFrames zooms a canvas and logs what a frame took. Browsers show a frame at the beats of
// the screen, here 60 a second: a frame is in time, or late by one beat or more.
func measureFrames(t *testing.T, b *browsertest.Browser, canvas string) {
	t.Helper()
	const frames = 96
	all, scripts := spent(t, b)
	took := browsertest.Value(t, b, chromedp.Evaluate[[]float64](fmt.Sprintf("%s(%q, %d)", zoom, canvas, frames), chromedp.EvalAwaitPromise))
	allAfter, scriptsAfter := spent(t, b)
	sum, late := 0.0, 0
	for _, ms := range took {
		sum += ms
		if ms > 17.5 {
			late++
		}
	}
	slices.Sort(took)
	t.Logf("  zooming %s: scripts %.1f ms a frame, with drawing %.1f ms; a frame every %.1f ms (median %.1f), %d of %d late", canvas,
		(scriptsAfter-scripts)/frames, (allAfter-all)/frames, sum/frames, took[frames/2], late, frames)
}

// TestFigures measures what a long run's page costs: its size, the time to write it, to paint it
// and to draw a frame.
func TestFigures(t *testing.T) {
	need.Asked(t, os.Getenv("RIFT_FIGURES") != "", "make bench-report sets RIFT_FIGURES")
	for _, l := range long {
		run, rep := longRun(l.pace).run()
		b := newBrowser(t)
		began := time.Now()
		address := draw(t, run, rep)
		wrote := time.Since(began)
		info, err := os.Stat(strings.TrimPrefix(address, "file://"))
		if err != nil {
			t.Fatal(err)
		}
		if info.Size() > mostBytes {
			t.Errorf("%s operations make a page of %d bytes", l.name, info.Size())
		}
		b.Do(t, chromedp.Func(func(ctx context.Context, target *chromedp.Target) error {
			_, err := cdp.Call(ctx, target, performance.Enable, performance.EnableParams{TimeDomain: performance.EnableTimeDomainThreadTicks})
			return err
		}), chromedp.EmulateViewport(1280, 860), chromedp.Navigate(address), settled)
		loaded, _ := spent(t, b)
		paint := browsertest.Value(t, b, chromedp.Evaluate[float64](`new Promise((done) => new PerformanceObserver((seen) => {
			for (const e of seen.getEntriesByName("first-contentful-paint")) done(e.startTime);
		}).observe({ type: "paint", buffered: true }))`, chromedp.EvalAwaitPromise))
		t.Logf("%d operations: written in %s, %d kB, first contentful paint after %.0f ms, processor time until all is drawn %.0f ms",
			len(run.History)/2, wrote.Round(time.Millisecond), info.Size()/1000, paint, loaded)
		b.Do(t, chromedp.Evaluate[chromedp.Void](`{
			const label = [...document.querySelectorAll("#tools label")].find((l) => l.firstChild.textContent === "Key");
			const key = label.querySelector("select"); // all operations are harder to draw than those of one key
			key.value = "";
			key.dispatchEvent(new Event("change"));
		}`), settled)
		for _, canvas := range []string{"#timeline-box canvas", "#plot-panels canvas"} {
			measureFrames(t, b, canvas)
		}
		b.Do(t, chromedp.Navigate(emptyCanvas), settled)
		measureFrames(t, b, "#bare")
	}
}
