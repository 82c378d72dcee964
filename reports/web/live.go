package web

import (
	"bytes"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/reports"
	"rift/reports/store"
)

// window is how much of a run in progress is drawn.
const window = 120 // seconds

// livePage shows a run in progress at this moment.
type livePage struct {
	Phase    string
	Doc      string // what happens in the phase
	Elapsed  time.Duration
	Percent  int // of the main phase that has passed; -1: another phase is running
	OK       int
	Fail     int
	Info     int
	Rate     float64 // successes a second, over the last few seconds
	P50, P99 time.Duration
	Leader   string
	Nodes    []history.View
	Faults   []faultOn
	Early    early
	Rates    chart
	Delays   chart
}

// faultOn is a fault that is active now.
type faultOn struct {
	Kind, Whom, Summary string
	For                 time.Duration
}

// early is the result of the fast checkers so far.
type early struct {
	Able   bool // whether the workload has a fast checker
	Judged int  // events that were checked
	Result checker.Result
}

// docs explains each phase.
var docs = map[string]string{
	"set-up":              "starting the nodes",
	history.MainPhase:     "running the workload and injecting faults",
	"heal":                "healing the remaining faults",
	history.LivenessPhase: "a healthy majority must make progress",
	history.QuiescePhase:  "waiting for the cluster to recover",
	history.FinalPhase:    "performing the final reads",
	history.RestorePhase:  "restoring backups",
	"checking":            "checking the history",
}

// after returns the phase that follows the last one that has ended.
func after(phases []history.Phase, t history.Test) string {
	order := []string{"set-up", history.MainPhase, "heal"}
	if t.Liveness > 0 {
		order = append(order, history.LivenessPhase)
	}
	order = append(order, history.QuiescePhase, history.FinalPhase)
	if len(phases) == 0 {
		return order[0]
	}
	if at := slices.Index(order, phases[len(phases)-1].Name); at >= 0 && at+1 < len(order) {
		return order[at+1]
	}
	return "checking" // after the final phase, or after a simulation has shut down
}

// look returns the current state of a run in progress.
func (w *watches) look(run store.Run) livePage {
	one := w.follow(run)
	one.mu.Lock()
	defer one.mu.Unlock()
	p := livePage{
		Phase: after(one.phases, one.test), Percent: -1, OK: one.counts[history.OK], Fail: one.counts[history.Fail], Info: one.counts[history.Info],
		Leader: one.leader(), Early: early{one.early != nil, one.checked.events, one.checked.result},
	}
	p.Doc = docs[p.Phase]
	var begun time.Duration
	if n := len(one.phases); n > 0 {
		begun = one.phases[n-1].End
	}
	// slightly more than the run's own clock, which starts after its directory was created
	now := time.Since(one.test.Started)
	if n := len(one.ops); n > 0 {
		now = max(min(now, one.ops[n-1].Time+5*time.Second), one.ops[n-1].Time)
	}
	p.Elapsed = max(0, now-begun)
	if total := time.Duration(one.test.Time); p.Phase == history.MainPhase && total > 0 {
		p.Percent = int(min(100, 100*p.Elapsed/total))
	}
	p.figures(one.seconds)
	for _, node := range slices.Sorted(maps.Keys(one.views)) {
		p.Nodes = append(p.Nodes, one.views[node])
	}
	for _, e := range one.faults {
		p.Faults = append(p.Faults, faultOn{e.Kind, strings.Join(e.Nodes, ", "), e.Summary, max(0, now-e.Time)})
	}
	p.Rates, p.Delays = rates(one.seconds, one.periods), delays(one.seconds, one.periods)
	return p
}

// figures sets the rate and the latencies. They cover the last three seconds, since values that
// change too fast are hard to read.
func (p *livePage) figures(seconds []second) {
	whole := seconds[:max(0, len(seconds)-1)]
	last := whole[max(0, len(whole)-3):]
	for _, s := range last {
		p.Rate += float64(s.count[history.OK]) / float64(len(last))
		p.P50, p.P99 = max(p.P50, s.p50), max(p.P99, s.p99)
	}
}

// idlePage suggests a command when no run is in progress.
type idlePage struct{ Store, Run string }

// goingOn redirects to the run in progress, or to the newest if there are several.
func (s *Server) goingOn(w http.ResponseWriter, r *http.Request, runs []store.Run) {
	for _, run := range runs {
		if run.State == store.Running {
			http.Redirect(w, r, runPath(run.Dir), http.StatusSeeOther)
			return
		}
	}
	s.show(w, "idle.tmpl", frame{Title: "No run in progress", Here: "live", Refresh: 3, Page: idlePage{s.Store.Dir, s.makeRun("run", "--time", "60s")}})
}

// events sends the live part of a run's page each second, as HTML. When the run has ended, it sends
// a last event.
func (s *Server) events(w http.ResponseWriter, r *http.Request, run store.Run) {
	w.Header().Set("Content-Type", "text/event-stream")
	out := http.NewResponseController(w)
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for run.State == store.Running {
		var b bytes.Buffer
		if err := pages().ExecuteTemplate(&b, "live", s.live.look(run)); err != nil {
			s.Log.Error("write live view", "error", err)
			return
		}
		fmt.Fprintf(w, "event: look\ndata: %s\n\n", bytes.ReplaceAll(b.Bytes(), []byte("\n"), []byte("\ndata: ")))
		if out.Flush() != nil {
			return
		}
		select {
		case <-tick.C:
		case <-r.Context().Done():
			return
		case <-s.live.ctx.Done():
			return
		}
		var err error
		if run, err = s.Store.Run(run.Dir); err != nil {
			break
		}
	}
	fmt.Fprint(w, "event: end\ndata: \n\n")
	_ = out.Flush()
}

// Share returns a count with its percentage of all operations.
func (p livePage) Share(n int) string {
	all := p.OK + p.Fail + p.Info
	if all == 0 || n == 0 {
		return reports.Grouped(n)
	}
	return fmt.Sprintf("%s (%.1f%%)", reports.Grouped(n), 100*float64(n)/float64(all))
}
