package page

import (
	"fmt"
	"maps"
	"slices"
	"sort"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/prose"
	"rift/reports/internal/blame"
	"rift/reports/internal/moment"
)

// around is what the page shows around the violations, besides operations, faults and logs.
type around struct {
	Messages []message `json:"messages"`
	// Recorded means that the messages are those of the simulated network, and not only what the
	// clients have noted.
	Recorded bool               `json:"recorded"`
	Calls    []history.DiskCall `json:"calls"`
	Logged   []logged           `json:"logged"`
	Labels   map[string]string  `json:"labels"` // of the nodes that have roles
}

// logged says that what a node logged at some time belongs to an operation.
type logged struct {
	Node string        `json:"node"`
	At   time.Duration `json:"at"`
	Op   int           `json:"op"`
}

// failedCheck is a check of the system file that has found a violation.
type failedCheck struct {
	Name  string `json:"name"`
	Reads string `json:"reads"`
}

// Moments returns the times around which a report wants to show messages, file calls and log lines.
func Moments(run *history.Run, rep checker.Report) (times []time.Duration) {
	const most = 12
	p := New(run, rep)
	for _, number := range append([]int{1}, p.clearest()...) {
		for i := 0; number <= len(p.Data.Violations) && i < len(p.Data.Violations[number-1].Marks); i++ {
			m := p.Data.Violations[number-1].Marks[i]
			for _, at := range []time.Duration{m.At, m.Began} {
				if !slices.Contains(times, at) && len(times) < most {
					times = append(times, at)
				}
			}
		}
	}
	if times == nil {
		return []time.Duration{run.Length()}
	}
	return times
}

// mark frames the marks of each violation, and returns the positions of the operations that the
// page needs for them.
func (p *Page) mark(r moment.Run, results []checker.Result, shown []checker.Anomaly) (positions []int) {
	const neighbours = 50 // on each side of a mark
	for i, a := range shown {
		f := &p.Data.Violations[i]
		f.Check = checkOf(r.Test, results, a)
		if len(a.Ops) == 0 && a.Frontier == nil && len(f.Marks) > 0 {
			f.frame(r.Phases)
		}
		for _, m := range f.Marks {
			if m.Op != nil {
				positions = append(positions, blame.Positions(r.Ops, []int{*m.Op})...)
			}
			next := sort.Search(len(r.Ops), func(i int) bool { return r.Ops[i].Invoked > m.At })
			for at := max(0, next-neighbours); i == 0 && at < min(len(r.Ops), next+neighbours); at++ {
				positions = append(positions, at)
			}
		}
	}
	return positions
}

// frame makes the timeline show the marks that are near the first, and nothing of the set-up unless
// they are in it.
func (f *focus) frame(phases []history.Phase) {
	const near, leastMargin = 3 * time.Second, 50 * time.Millisecond
	from, to := f.Marks[0].Began, f.Marks[0].At
	for _, m := range f.Marks {
		if m.Kind == moment.Violation {
			f.When = int64(m.At)
		}
		if (m.At - f.Marks[0].At).Abs() <= near {
			from, to = min(from, m.Began), max(to, m.At)
		}
	}
	if f.From < 0 {
		f.Began = f.When
	}
	margin, earliest := max((to-from)/4, leastMargin), time.Duration(0)
	if at := slices.IndexFunc(phases, func(p history.Phase) bool { return p.Name == history.MainPhase }); at >= 0 && phases[at].Start < from {
		earliest = phases[at].Start
	}
	f.From, f.To = int64(max(earliest, from-margin)), int64(to+margin)
}

// checkOf returns the check that has found an anomaly, if it is one that reads something.
func checkOf(t history.Test, results []checker.Result, a checker.Anomaly) *failedCheck {
	for _, c := range t.Checks {
		if c.Reads != "" && slices.ContainsFunc(results, func(r checker.Result) bool {
			return r.Checker == "check-"+c.Name && slices.ContainsFunc(r.Anomalies, func(b checker.Anomaly) bool { return b.Summary == a.Summary })
		}) {
			return &failedCheck{c.Name, prose.Clip(c.Reads, longValue)}
		}
	}
	return nil
}

// addAround adds the messages and file calls. It returns the positions of their operations.
func (p *Page) addAround(r moment.Run, shown []checker.Anomaly) []int {
	owners := r.Follow()
	view := around{Messages: recordedMessages(r.Run, owners), Calls: orEmpty(r.DiskCalls), Logged: []logged{}, Labels: make(map[string]string)}
	if view.Recorded = view.Messages != nil; !view.Recorded {
		view.Messages = orEmpty(exchangedMessages(r.Ops, p.exchanges(r.Dir, shown)))
	}
	for _, l := range r.Output {
		if op, ok := owners[l.Serves]; ok {
			view.Logged = append(view.Logged, logged{r.Test.Label(l.Node), l.Time, op})
		}
	}
	view.Logged = slices.Compact(view.Logged)
	for i := range r.Test.Roles {
		node := fmt.Sprintf("n%d", i+1)
		view.Labels[node] = r.Test.Label(node)
	}
	p.Data.Around = view
	return blame.Positions(r.Ops, slices.Collect(maps.Values(owners)))
}

// exchanges returns the requests and responses of the violations' operations, and of those that
// faults hit before a check failed.
func (p *Page) exchanges(dir string, shown []checker.Anomaly) map[int][]history.Call {
	calls, hit := make(map[int][]history.Call), make(map[int]bool)
	for i, a := range shown[:min(len(shown), maxNear)] {
		for _, e := range a.Exchanges {
			calls[e.Op] = e.Calls
		}
		for _, m := range p.Data.Violations[i].Marks {
			if m.Op != nil && a.Observed > 0 {
				hit[*m.Op] = true
			}
		}
	}
	if len(hit) > 0 && dir != "" {
		read, _ := history.ReadExchanges(dir, hit) // the page can do without
		maps.Copy(calls, read)
	}
	return calls
}
