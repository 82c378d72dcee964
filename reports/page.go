package reports

import (
	"fmt"
	"slices"
	"time"

	"rift/checker"
	"rift/harness/history"
)

// pageData is the content of the reports for people. The template writes most of it. Data is for
// the scripts, which draw the timeline and the plots.
type pageData struct {
	Name      string // of the test
	Verdict   checker.Verdict
	Reason    string
	Meaning   string // of the verdict
	Facts     []fact
	Commands  []command
	Notes     []string
	Anomalies []violation // first that of the reason, if it tells of one
	Causes    []cause     // groups of all violations
	Found     int         // number of anomalies; the page may show only some
	Latencies []series
	Reigns    []reign
	Clocks    []clockRange // empty if no clock was recorded
	Wrong     bool         // whether any clock was wrong
	Faults    []fault
	// when the main phase began; planned times count from there; empty if it is not known
	Main     string
	Errors   errorOutcomes
	Omitted  int // faults with a proven effect that are left out of a long list
	Tallies  []tally
	Cluster  []clusterEvent
	Coverage *coverage // nil if the nodes were not asked
	Results  []result
	Logs     []excerpt
	Plan     history.Plan
	Phases   []history.Phase
	Data     data
}

// data is the page's data block. Times are nanoseconds since the run's start.
type data struct {
	Length     int64     `json:"length"`
	Ops        *columns  `json:"ops"`
	Violations []focus   `json:"violations"`
	Bands      []band    `json:"bands"`
	Plots      plots     `json:"plots"`
	Beliefs    beliefs   `json:"beliefs"`
	Curves     []curve   `json:"curves"`
	Logs       []logLine `json:"logs"`
	// links to the whole logs, by node
	Files  map[string]string `json:"files"`
	Phases []period          `json:"phases"`
	Clocks []clockLine       `json:"clocks"`
}

// period is a named part of the run.
type period struct {
	Name string `json:"name"`
	From int64  `json:"from"`
	To   int64  `json:"to"`
}

func newPage(run *history.Run, rep checker.Report) pageData {
	ops, err := run.History.Operations()
	found := headlined(anomalies(rep.Results), rep.Reason)
	list := faults(run)
	p := pageData{
		Name:    fmt.Sprintf("%s, seed %d", run.Test.Name, run.Test.Seed),
		Verdict: rep.Verdict, Reason: rep.Reason, Meaning: meaning(run.Test, rep),
		Facts: facts(run, rep), Commands: commands(run, rep.Verdict), Notes: notes(run, rep),
		Tallies: tallies(list), Coverage: cover(run, list), Errors: newErrorOutcomes(ops),
		Results: shorten(rep.Results), Plan: run.Plan, Phases: run.Phases,
	}
	if err != nil {
		p.Notes = append(p.Notes, fmt.Sprintf("The operations cannot be drawn: %v.", err))
	}
	p.Faults, p.Omitted = worthShowing(list)
	p.Cluster = clusterEvents(run, list)
	drawn := plot(ops, run.Length())
	p.Latencies = drawn.Series
	p.Data = data{
		Length: int64(run.Length()), Violations: []focus{},
		Bands: bands(list, ops), Plots: drawn.drawn(), Beliefs: believed(run), Curves: curves(run), Phases: []period{},
	}
	for _, ph := range run.Phases {
		p.Data.Phases = append(p.Data.Phases, period{ph.Name, int64(ph.Start), int64(ph.End)})
		if ph.Name == history.MainPhase {
			p.Main = seconds(ph.Start)
		}
	}
	logs := readLogs(run)
	p.Data.Logs = logLines(run, logs)
	shown := p.tell(run, rep, ops, found[:min(len(found), maxAnomalies)])
	p.Found = len(found) + len(shown) - min(len(found), maxAnomalies)
	p.Data.Ops = choose(ops, shown, p.clearest()...).table(ops)
	p.Data.Clocks, p.Clocks = clocks(run.Clocks)
	p.Wrong = wrong(p.Clocks)
	p.Reigns = reigns(leaders(served(run.Views)))
	p.addLogs(run, logs)
	p.nameRoles(run.Test)
	return p
}

// clearest returns the numbers of the clearest violations of the first few causes.
func (p *pageData) clearest() (numbers []int) {
	for _, c := range p.states() {
		numbers = append(numbers, c.Numbers[0])
	}
	return numbers[:min(len(numbers), maxNear)]
}

// states returns the groups of violations as they were before any were merged.
func (p *pageData) states() (list []cause) {
	for _, c := range p.Causes {
		list = append(list, c.parts()...)
	}
	return list
}

// addLogs adds the nodes' logs: as lines beside the timeline, and as text around the first
// violation.
func (p *pageData) addLogs(run *history.Run, logs []nodeLog) {
	p.Data.Logs, p.Data.Files = fewer(p.Data.Logs, p.Data.Violations), make(map[string]string)
	origin := originOf(run, logs)
	var first *focus
	if len(p.Data.Violations) > 0 && p.Data.Violations[0].From >= 0 {
		first = &p.Data.Violations[0]
	}
	for _, l := range logs {
		if l.File != "" {
			p.Data.Files[run.Test.Label(l.Node)] = l.File
		}
		e := l.excerpt(first, func(at time.Time) time.Duration { return trueTime(run.Clocks, l.Node, at.Sub(origin)) })
		e.Open = first != nil && l.Node == p.Anomalies[0].Suspect.Node
		p.Logs = append(p.Logs, e)
	}
}

// notes returns the report's notes and the run's problems, without duplicates.
func notes(run *history.Run, rep checker.Report) []string {
	all := slices.Clone(rep.Notes)
	for _, p := range run.Problems {
		if !slices.Contains(all, p) {
			all = append(all, p)
		}
	}
	return all
}
