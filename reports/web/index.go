package web

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/internal/base/lists"
	"rift/internal/prose"
	"rift/internal/search/ledger/finding"
	"rift/reports"
	"rift/reports/store"
)

// lately is the time before the newest run that counts as the last day.
const lately = 24 * time.Hour

// indexPage is the list of runs, after a list of failures.
type indexPage struct {
	Query   query
	Filters []filter
	Store   string
	First   string // command line for a first run
	Total   int    // runs in the store
	Found   int    // runs that match the query
	Runs    []store.Run
	Pages   int
	Now     standing // zero if the query selects some runs
	Night   night
	Lately  []count   // the runs of the last day
	Failing []failure // seen in the last day
	Earlier []failure // not seen in the last day
}

// filter is a list of values from which the user can choose one.
type filter struct {
	Label, Name, Chosen string
	List                []string
}

// heading is a column of the list by which it can be sorted.
type heading struct {
	Query        query
	Column, Name string
	Number       bool
}

// Columns returns the headings of the list.
func (p indexPage) Columns() (all []heading) {
	for _, h := range []heading{
		{Column: "verdict", Name: "verdict"},
		{Column: "started", Name: "started"},
		{Column: "test", Name: "test"},
		{Column: "system", Name: "system"},
		{Name: "faults"},
		{Name: "seed", Number: true},
		{Column: "duration", Name: "duration", Number: true},
		{Column: "operations", Name: "operations", Number: true},
		{Column: "p99", Name: "p99", Number: true},
	} {
		h.Query = p.Query
		all = append(all, h)
	}
	return all
}

// Verdicts returns the values of the filter by verdict.
func (indexPage) Verdicts() []string {
	return []string{"invalid", "unknown", "valid", string(store.Running), string(store.Unjudged)}
}

// period is a time before the newest run.
type period struct {
	Days int
	Text string
}

// Periods returns the values of the filter by time.
func (indexPage) Periods() []period {
	return []period{{0, "all time"}, {1, "last day"}, {7, "last week"}, {30, "last month"}}
}

// Before returns the number of the previous page.
func (p indexPage) Before() int { return p.Query.Page - 1 }

// After returns the number of the next page.
func (p indexPage) After() int { return p.Query.Page + 1 }

// night sums up the runs of the last day.
type night struct {
	From, To                      time.Time // the last day, without its first moment
	Runs, Valid, Invalid, Unknown int
	New                           int // findings that were never seen before
}

// failure is a finding: a group of one system's runs that probably show the same bug.
type failure struct {
	reports.Finding
	Best    store.Run       // the run that shows it best
	key     string          // for the query
	dirs    map[string]bool // of its runs
	Latest  store.Run       // the newest of these runs
	Again   string          // the command line that shows it again; may be empty
	Address string          // of a list with the group's runs
	First   time.Time       // when the first of them started
	Runs    int
	Lately  int    // how many of them are of the last day
	New     bool   // whether all of them are
	Where   string // the workloads and systems in which it was seen
}

func (s *Server) index(w http.ResponseWriter, r *http.Request, runs []store.Run) {
	q := readQuery(r.URL.Query())
	chosen := q.choose(runs)
	if q.Finding != "" {
		found := findings(chosen)
		at := slices.IndexFunc(found, func(f failure) bool { return f.key == q.Finding })
		chosen = slices.DeleteFunc(chosen, func(r store.Run) bool { return at < 0 || !found[at].dirs[r.Dir] })
	}
	p := indexPage{
		Query: q, Filters: q.filters(runs), Store: s.Store.Dir, First: s.makeRun("run", "--time", "60s"),
		Total: len(runs), Found: len(chosen), Pages: (len(chosen) + perPage - 1) / perPage,
	}
	if !q.Narrow() {
		p.Now = standingOf(s.readSoaks())
	}
	p.Night, p.Failing, p.Earlier = q.failures(p.Now.others(chosen))
	for _, groups := range [][]failure{p.Failing, p.Earlier} {
		for i, g := range groups {
			if shrunk, err := s.Store.Run(path.Join(g.Best.Dir, g.Example.Shrunk)); err == nil {
				groups[i].Best = shrunk
			}
			if all := s.commands(groups[i].Best); len(all) > 0 {
				groups[i].Again = all[0].Value
			}
		}
	}
	if p.Night.Runs > 0 {
		day := q
		day.After = p.Night.From.UnixMilli()
		p.Lately = day.counts(runs)
	}
	from := min(len(chosen), (q.Page-1)*perPage)
	p.Runs = chosen[from:min(len(chosen), from+perPage)]
	s.show(w, "index.tmpl", frame{Title: p.Night.title(), Here: "runs", Going: going(runs), Page: p})
}

// going returns how many runs are running.
func going(runs []store.Run) int {
	return lists.Count(runs, func(r store.Run) bool { return r.State == store.Running })
}

// going returns how many runs of the store are running, for pages that do not list them.
func (s *Server) going() int {
	runs, _ := s.Store.Runs() // pages that list them say what is wrong
	return going(runs)
}

// filters returns the filters, with the values that occur in the store.
func (q query) filters(runs []store.Run) []filter {
	names, systems, workloads, faults := map[string]bool{}, map[string]bool{}, map[string]bool{}, map[string]bool{}
	for _, r := range runs {
		names[r.Name], systems[r.System], workloads[r.Workload] = true, true, true
		for _, k := range r.Faults {
			faults[k.Kind] = true
		}
	}
	sorted := func(m map[string]bool) []string {
		delete(m, "")
		return slices.Sorted(maps.Keys(m))
	}
	return []filter{
		{"Test", "name", q.Name, sorted(names)},
		{"Workload", "workload", q.Workload, sorted(workloads)},
		{"System", "system", q.System, sorted(systems)},
		{"Fault", "fault", q.Fault, sorted(faults)},
	}
}

// findings groups the failures of each system's runs by cause. Replays and shrunk runs repeat
// another run, so they do not count.
func findings(runs []store.Run) (all []failure) {
	systems := make(map[string][]store.Run)
	for _, r := range runs {
		if r.State == store.Judged && r.Verdict == checker.Invalid && !r.Derived() {
			system := strings.Join(append([]string{r.System}, r.Bugs...), "+")
			systems[system] = append(systems[system], r)
		}
	}
	for _, system := range slices.Sorted(maps.Keys(systems)) {
		var failures []reports.Failure
		var owners []store.Run
		for _, r := range systems[system] {
			for _, f := range r.AllFailures() {
				failures, owners = append(failures, f), append(owners, r)
			}
		}
		for _, f := range finding.Group(failures) {
			symptom := strings.TrimSpace(strings.Join([]string{f.Symptoms[0], f.Example.Function, f.Example.Follows.Anomaly}, " "))
			g := failure{Finding: f, Best: owners[f.Members[0]], key: system + "/" + cmp.Or(f.ID, symptom), dirs: make(map[string]bool)}
			g.Latest, g.First = g.Best, g.Best.Started
			for _, i := range f.Members {
				g.dirs[owners[i].Dir] = true
			}
			all = append(all, g)
		}
	}
	return all
}

// failures returns the findings among the runs that match the query: those seen in the last day,
// new ones first, and then all others.
func (q query) failures(runs []store.Run) (n night, late, earlier []failure) {
	runs = slices.DeleteFunc(slices.Clone(runs), func(r store.Run) bool { return r.State != store.Judged || r.Derived() })
	for _, r := range runs {
		if r.Started.After(n.To) {
			n.To = r.Started
		}
	}
	n.From = n.To.Add(-lately)
	for _, r := range runs {
		if n.has(r.Started) {
			n.count(r.Verdict)
		}
	}
	for _, g := range findings(runs) {
		g.count(runs, n)
		q.Finding = g.key
		if g.Address = q.List(); g.New {
			n.New++
		}
		if g.Lately > 0 {
			late = append(late, g)
		} else {
			earlier = append(earlier, g)
		}
	}
	order := func(a, b failure) int {
		if a.New != b.New {
			return map[bool]int{true: -1, false: 1}[a.New]
		}
		return cmp.Or(b.Latest.Started.Compare(a.Latest.Started), strings.Compare(a.key, b.key))
	}
	slices.SortFunc(late, order)
	slices.SortFunc(earlier, order)
	return n, late, earlier
}

// count fills in when and where the finding was seen among some runs.
func (g *failure) count(runs []store.Run, n night) {
	workloads := make(map[string]bool)
	for _, r := range runs {
		if !g.dirs[r.Dir] {
			continue
		}
		if g.Runs, workloads[r.Workload] = g.Runs+1, true; n.has(r.Started) {
			g.Lately++
		}
		if r.Started.After(g.Latest.Started) {
			g.Latest = r
		}
		if r.Started.Before(g.First) {
			g.First = r.Started
		}
	}
	g.New, g.Where = n.has(g.First), prose.FirstFew(slices.Sorted(maps.Keys(workloads)), 3)+" on "+g.Best.System
}

// has reports whether a time is in the last day, or after it.
func (n night) has(t time.Time) bool { return t.UnixMilli() > n.From.UnixMilli() }

func (n *night) count(v checker.Verdict) {
	n.Runs++
	switch v {
	case checker.Valid:
		n.Valid++
	case checker.Invalid:
		n.Invalid++
	default:
		n.Unknown++
	}
}

// title returns the page's title, which browsers show in the tab.
func (n night) title() string {
	if n.Runs == 0 {
		return "Runs"
	}
	return n.Sentence()
}

// Sentence sums up the last day's runs.
func (n night) Sentence() string {
	all := reports.Counted(n.Runs, "run")
	switch {
	case n.New > 0:
		return fmt.Sprintf("%d of %s failed; %s", n.Invalid, all, reports.Counted(n.New, "new finding"))
	case n.Invalid > 0:
		return fmt.Sprintf("%d of %s failed; nothing new", n.Invalid, all)
	case n.Valid == 0:
		return fmt.Sprintf("%s, all inconclusive", all)
	}
	return "No runs failed"
}

// Verdict returns the verdict over all runs of the last day.
func (n night) Verdict() checker.Verdict {
	switch {
	case n.Invalid > 0:
		return checker.Invalid
	case n.Valid == 0:
		return checker.Unknown
	}
	return checker.Valid
}
