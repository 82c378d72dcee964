// Package page builds the report of a run, and renders it as HTML, terminal text, Markdown and
// JUnit XML.
//
// New gathers the content into a Page. The templates and scripts of the HTML report are in assets.
package page

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/lists"
	"rift/internal/history/logline"
	"rift/internal/prose"
	"rift/internal/search/ledger/finding"
	"rift/reports/internal/blame"
	"rift/reports/internal/chart"
	"rift/reports/internal/fault"
	"rift/reports/internal/moment"
	"rift/reports/internal/nodelog"
	"rift/reports/internal/render"
)

// Page is the content of a run's report. Data is for the scripts that draw the timeline and the
// plots; the templates render the rest.
type Page struct {
	Name       string // of the test
	Store      string // the system under test, with its version
	Verdict    checker.Verdict
	Reason     string
	Meaning    string // of the verdict
	Facts      []render.Fact
	Commands   []render.Command
	Notes      []string
	Suspicions []render.Suspicion
	Failures   []failure
	Anomalies  []Violation   // the one in the reason comes first
	Causes     []blame.Cause // groups of all violations
	Found      int           // number of anomalies; the page may show only some
	OfCommand  bool          // a command has no operations to plot
	Latencies  []chart.Series
	Leaders    []chart.Leadership
	Clocks     []chart.ClockRange // empty if no clock was recorded
	Skewed     bool               // whether any clock was skewed
	Faults     []fault.Fault
	// Main is when the main phase began, or empty if unknown. Planned times count from there.
	Main     string
	Errors   errorOutcomes
	Omitted  int // faults that took effect but are left out of a long list
	Tallies  []fault.Tally
	Events   []string // what faults fell on, and the triggers that never fired
	Points   fault.Points
	Cluster  []clusterEvent
	Coverage *fault.Coverage // nil if the nodes were not polled
	Results  []result
	Held     []string // see HeldThreads
	Decision *decision
	Outages  []outage
	Logs     []nodelog.Excerpt
	Plan     history.Plan
	Phases   []history.Phase
	Data     Data

	traces []finding.Trace // in the story of the first violation
}

// Data is the page's data block. Times are nanoseconds since the run's start.
type Data struct {
	Length     int64          `json:"length"`
	Ops        *columns       `json:"ops"`
	Violations []focus        `json:"violations"`
	Bands      []fault.Band   `json:"bands"`
	Plots      chart.Latency  `json:"plots"`
	Roles      chart.Roles    `json:"roles"`
	Curves     []chart.Curve  `json:"curves"`
	Logs       []nodelog.Line `json:"logs"`
	// links to the whole logs, by node
	Files  map[string]string `json:"files"`
	Phases []chart.Period    `json:"phases"`
	Clocks []chart.ClockLine `json:"clocks"`
	Around around            `json:"around"`
}

// New builds the report of a run.
func New(run *history.Run, rep checker.Report) Page {
	ops, err := run.History.Operations()
	found, failed := headlined(anomalies(rep.Results), rep.Reason), failures(run, rep)
	own, shrunk := lists.Find(failed, func(f failure) bool { return f.Example.Shrunk == finding.Itself })
	if shrunk && len(found) > 0 && found[0].Kind != own.Example.Anomaly {
		rep.Reason = own.Last() // the run was shrunk for this failure, so the others are by-products
		found = headlined(found, rep.Reason)
	}
	list := fault.List(run)
	p := Page{
		Name: run.Test.Name, Store: storeText(run.Test),
		Verdict: rep.Verdict, Reason: rep.Reason, Meaning: meaning(run.Test, rep),
		Facts: facts(run, rep), Commands: commands(run, rep.Verdict), Notes: notes(run, rep), Suspicions: suspicions(rep), Failures: failed,
		Tallies: fault.Tallies(list), Coverage: fault.Cover(run, list), Errors: newErrorOutcomes(ops, run.Test.Reads...),
		Events: fault.EventLines(list), Points: fault.Points(run.Points), Held: HeldThreads(run, rep),
		Results: shorten(rep.Results), Plan: run.Plan, Phases: run.Phases, Outages: newOutages(run, rep.Verdict),
	}
	if run.Test.Exec != nil { // the verdict says where its faults fell
		p.Events, p.OfCommand = nil, true
	}
	if run.Test.Subject["source"] == "" { // an imported history has no seed
		p.Name += fmt.Sprintf(", seed %d", run.Test.Seed)
	}
	if err != nil {
		p.Notes = append(p.Notes, fmt.Sprintf("Cannot draw the operations: %v.", err))
	}
	p.Faults, p.Omitted = fault.Shorten(list)
	p.Cluster = clusterEvents(run, list)
	drawn := chart.NewLatency(ops, run.Length())
	p.Latencies = drawn.Series
	p.Data = Data{
		Length: int64(run.Length()), Violations: []focus{},
		Bands: fault.Bands(list, ops), Plots: drawn.Busiest(),
		Roles: chart.NewRoles(run), Curves: chart.Curves(run), Phases: []chart.Period{},
	}
	for _, ph := range run.Phases {
		p.Data.Phases = append(p.Data.Phases, chart.Period{Name: ph.Name, From: int64(ph.Start), To: int64(ph.End)})
		if ph.Name == history.MainPhase {
			p.Main = prose.Seconds(ph.Start)
		}
	}
	logs := logline.Read(run)
	p.Data.Logs = nodelog.Lines(logs)
	p.Decision = newDecision(run, list, p.Data.Logs)
	whole := moment.Run{Run: run, Ops: ops, Faults: p.Data.Bands, Logs: logs}
	shown := p.explain(whole, rep, found[:min(len(found), maxAnomalies)])
	p.Found = len(found) + len(shown) - min(len(found), maxAnomalies)
	marked := p.mark(whole, rep.Results, shown)
	p.Data.Ops = choose(ops, shown, append(marked, p.addAround(whole, shown)...), p.clearest()...).table(ops)
	p.Data.Clocks, p.Clocks = chart.Clocks(run.Clocks)
	p.Skewed = chart.Skewed(p.Clocks)
	p.Leaders = chart.Leaderships(run)
	p.addLogs(run, logs)
	p.nameRoles(run.Test)
	return p
}

// HasRoles reports whether the nodes' roles are worth a section: there were several nodes to poll.
func (p Page) HasRoles() bool { return len(p.Data.Roles.Nodes) > 1 }

// HasTimeline reports whether there is anything to show in the order of time. A command has no
// operations, but may have its output and file calls.
func (p Page) HasTimeline() bool {
	return !p.OfCommand || len(p.Anomalies) > 0 && len(p.Data.Logs)+len(p.Data.Around.Calls) > 0
}

// clearest returns the numbers of the clearest violations of the first few causes.
func (p *Page) clearest() []int {
	numbers := lists.Map(p.states(), func(c blame.Cause) int { return c.Numbers[0] })
	return numbers[:min(len(numbers), maxNear)]
}

// states returns the groups of violations as they were before any were merged.
func (p *Page) states() (list []blame.Cause) {
	for _, c := range p.Causes {
		list = append(list, c.Parts()...)
	}
	return list
}

// addLogs adds the nodes' logs: as lines beside the timeline, and as text around the first
// violation.
func (p *Page) addLogs(run *history.Run, logs []logline.Log) {
	var windows []nodelog.Window
	for _, f := range p.Data.Violations {
		windows = append(windows, nodelog.Window{From: time.Duration(f.From), To: time.Duration(f.To)})
	}
	for i := 0; len(windows) > 0 && i < len(p.Data.Violations[0].Marks); i++ {
		m := p.Data.Violations[0].Marks[i]
		windows = append(windows, nodelog.Window{From: m.Began, To: m.At})
	}
	for _, t := range p.traces {
		windows = append(windows, nodelog.Window{From: t.At, To: t.At})
	}
	p.Data.Logs, p.Data.Files = nodelog.Limit(p.Data.Logs, windows), make(map[string]string)
	var first *nodelog.Window
	if len(p.Data.Violations) > 0 && p.Data.Violations[0].From >= 0 {
		f := p.Data.Violations[0]
		first = &nodelog.Window{From: time.Duration(f.Began), To: time.Duration(f.When)}
	}
	for _, l := range nodelog.Link(run, logs) {
		if l.File != "" {
			p.Data.Files[run.Test.Label(l.Node)] = l.File
		}
		around, traced := first, slices.IndexFunc(p.traces, func(t finding.Trace) bool { return t.Node == l.Node })
		if traced >= 0 {
			around = &nodelog.Window{From: p.traces[traced].At, To: p.traces[traced].At, OfTrace: true}
		}
		e := l.Excerpt(around)
		e.Open = traced >= 0 || first != nil && l.Node == p.Anomalies[0].Suspect.Node
		p.Logs = append(p.Logs, e)
	}
}

// notes returns the report's notes and the run's problems, without duplicates.
func notes(run *history.Run, rep checker.Report) []string {
	return lists.AddOnce(slices.Clone(rep.Notes), run.Problems...)
}

// Limits of what a page shows of one result.
const (
	maxParts = 60
	maxRows  = 200
)

// result is a checker's result with long tables and lists shortened.
type result struct {
	checker.Result
	Parts   []result
	Omitted string // says what was left out, if anything
}

// shorten cuts long tables. If there are too many parts, it prefers invalid ones, then unknown
// ones.
func shorten(list []checker.Result) []result {
	short := make([]result, 0, len(list))
	for _, r := range list {
		s := result{Result: r}
		if r.Table != nil && len(r.Table.Rows) > maxRows {
			s.Table = &checker.Table{Columns: r.Table.Columns, Rows: r.Table.Rows[:maxRows]}
			s.Omitted = fmt.Sprintf("Showing %d of %s rows; the rest are in results.json.", maxRows, plural.Thousands(len(r.Table.Rows)))
		}
		parts := slices.Clone(r.Parts)
		slices.SortStableFunc(parts, func(a, b checker.Result) int { return severity(b.Verdict) - severity(a.Verdict) })
		if len(parts) > maxParts {
			s.Omitted = fmt.Sprintf("%s Showing the %d most severe of %s parts; the rest are in results.json.",
				s.Omitted, maxParts, plural.Thousands(len(parts)))
			parts = parts[:maxParts]
		}
		s.Parts = shorten(parts)
		short = append(short, s)
	}
	return short
}

// severity returns a number to sort verdicts by: invalid is higher than unknown, and unknown higher
// than valid.
func severity(v checker.Verdict) int {
	return [...]int{checker.Valid: 0, checker.Unknown: 1, checker.Invalid: 2}[v]
}

// nameRoles writes each node's role beside its name. Without roles it does nothing.
func (p *Page) nameRoles(t history.Test) {
	if len(t.Roles) == 0 {
		return
	}
	name := func(node *string) { *node = t.Label(*node) }
	for i := range p.Data.Ops.Nodes {
		name(&p.Data.Ops.Nodes[i])
	}
	for i, s := range p.Data.Roles.Nodes {
		name(&p.Data.Roles.Nodes[i].Node)
		for j := range s.Spans {
			name(&s.Spans[j].Leads)
		}
	}
	for i, c := range p.Data.Roles.Cuts {
		name(&p.Data.Roles.Cuts[i].Node)
		for j := range c.Peers {
			name(&c.Peers[j])
		}
	}
	for _, c := range p.Data.Curves {
		for i := range c.Lines {
			name(&c.Lines[i].Node)
		}
	}
	for i := range p.Data.Clocks {
		name(&p.Data.Clocks[i].Node)
	}
	for i := range p.Data.Logs {
		name(&p.Data.Logs[i].Node)
	}
	for _, a := range p.Anomalies {
		for i := range a.Rows {
			name(&a.Rows[i].Node)
		}
	}
}

func suspicions(rep checker.Report) []render.Suspicion {
	return lists.Map(rep.Suspicions, func(s verdict.Suspicion) render.Suspicion { return render.Suspicion{Suspicion: s} })
}

// clusterEvent is something that Kubernetes did to a node.
type clusterEvent struct {
	history.ClusterEvent
	During string // the faults that were active on the node: "pause 3, clock 5"
}

// clusterEvents pairs each Kubernetes event with the faults that were active on its node.
func clusterEvents(run *history.Run, faults []fault.Fault) (events []clusterEvent) {
	for _, e := range run.Cluster {
		var during []string
		for _, f := range faults {
			if f.Start <= e.Time && e.Time <= f.End && slices.Contains(f.Nodes, e.Node) {
				during = append(during, fmt.Sprintf("%s %d", f.Kind, f.ID))
			}
		}
		events = append(events, clusterEvent{e, strings.Join(during, ", ")})
	}
	return events
}
