package web

import (
	"cmp"
	"iter"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/reports/store"
)

// query selects runs. It is part of the page's address.
type query struct {
	Text     string // words that must all be found
	Verdict  string // valid, invalid, unknown, running, unjudged
	Name     string // of the test
	System   string
	Workload string
	Fault    string // a kind of fault that was planned
	Proven   bool   // whether that fault must have taken effect
	Broke    string // a signature
	Finding  string // the key of one; only the list of runs applies it
	Days     int    // since the newest run; 0: all
	After    int64  // when runs started, in milliseconds since 1970; 0: all
	Night    string // the date of an evening; see the function evening
	Pinned   bool
	Sort     string // a column; a leading - means descending
	Page     int    // from 1
}

// perPage is how many runs a page lists.
const perPage = 100

// columns has the columns by which runs can be sorted.
var columns = map[string]func(a, b *store.Run) int{
	"verdict": func(a, b *store.Run) int { return strings.Compare(status(*a), status(*b)) },
	"started": func(a, b *store.Run) int { return a.Started.Compare(b.Started) },
	"test": func(a, b *store.Run) int {
		return cmp.Or(strings.Compare(a.Name, b.Name), strings.Compare(a.Workload, b.Workload))
	},
	"system":     func(a, b *store.Run) int { return strings.Compare(a.System, b.System) },
	"duration":   func(a, b *store.Run) int { return cmp.Compare(a.Duration, b.Duration) },
	"operations": func(a, b *store.Run) int { return cmp.Compare(a.Operations, b.Operations) },
	"p99":        func(a, b *store.Run) int { return cmp.Compare(a.P99, b.P99) },
}

// newest is the default order.
const newest = "-started"

func readQuery(v url.Values) query {
	q := query{
		Text: strings.TrimSpace(v.Get("q")), Verdict: v.Get("verdict"), Name: v.Get("name"), System: v.Get("system"), Workload: v.Get("workload"),
		Fault: v.Get("fault"), Proven: v.Get("proven") != "", Broke: v.Get("broke"), Finding: v.Get("finding"),
		Pinned: v.Get("pinned") != "", Sort: v.Get("sort"),
		Night: v.Get("night"),
	}
	q.After, _ = strconv.ParseInt(v.Get("after"), 10, 64)
	q.Days, _ = strconv.Atoi(v.Get("days")) // anything but a number means no limit
	q.Page, _ = strconv.Atoi(v.Get("page"))
	q.Days, q.Page = max(0, q.Days), max(1, q.Page)
	if columns[strings.TrimPrefix(q.Sort, "-")] == nil {
		q.Sort = newest
	}
	return q
}

// Address returns the address of the index page with this query.
func (q query) Address() string {
	v := url.Values{}
	set := func(name, value string) {
		if value != "" && value != "0" {
			v.Set(name, value)
		}
	}
	set("q", q.Text)
	set("verdict", q.Verdict)
	set("name", q.Name)
	set("system", q.System)
	set("workload", q.Workload)
	set("fault", q.Fault)
	set("broke", q.Broke)
	set("finding", q.Finding)
	set("days", strconv.Itoa(q.Days))
	set("after", strconv.FormatInt(q.After, 10))
	set("night", q.Night)
	if q.Proven {
		set("proven", "1")
	}
	if q.Pinned {
		set("pinned", "1")
	}
	if q.Sort != newest {
		set("sort", q.Sort)
	}
	if q.Page > 1 {
		set("page", strconv.Itoa(q.Page))
	}
	if len(v) == 0 {
		return "/"
	}
	return "/?" + v.Encode()
}

// Since returns the time after which the runs started.
func (q query) Since() time.Time { return time.UnixMilli(q.After) }

// By returns the address of the same runs sorted by a column. If they already are, the order is
// reversed.
func (q query) By(column string) string {
	first := "-" + column
	if column == "test" || column == "system" {
		first = column
	}
	switch q.Sort {
	case first:
		q.Sort = strings.TrimPrefix("-"+first, "--")
	default:
		q.Sort = first
	}
	q.Page = 1
	return q.Address()
}

// Order returns the value of aria-sort for a column.
func (q query) Order(column string) string {
	switch q.Sort {
	case column:
		return "ascending"
	case "-" + column:
		return "descending"
	}
	return "none"
}

// On returns the address of another page of the same list.
func (q query) On(page int) string {
	q.Page = page
	return q.Address()
}

// Narrow reports whether the query has any filter.
func (q query) Narrow() bool {
	q.Sort, q.Page = "", 0
	return q != query{}
}

// choose returns the runs that match the query, sorted.
func (q query) choose(runs []store.Run) []store.Run {
	chosen := slices.AppendSeq(make([]store.Run, 0, len(runs)), q.among(runs))
	compare := columns[strings.TrimPrefix(q.Sort, "-")]
	slices.SortStableFunc(chosen, func(a, b store.Run) int {
		if strings.HasPrefix(q.Sort, "-") {
			return compare(&b, &a)
		}
		return compare(&a, &b)
	})
	return chosen
}

// among returns the runs that match the query. The first of all runs is the newest.
func (q query) among(runs []store.Run) iter.Seq[store.Run] {
	words := strings.Fields(strings.ToLower(q.Text))
	var since time.Time
	if q.Days > 0 && len(runs) > 0 {
		since = runs[0].Started.AddDate(0, 0, -q.Days)
	}
	return func(yield func(store.Run) bool) {
		for _, r := range runs {
			if !r.Started.Before(since) && q.has(r) && found(words, r) && !yield(r) {
				return
			}
		}
	}
}

// has reports whether a run matches the query's filters. A test also matches the name of its
// directory, which may have been renamed.
func (q query) has(r store.Run) bool {
	folder, _, _ := strings.Cut(r.Dir, "/")
	return matches(q.Verdict, status(r)) && (matches(q.Name, r.Name) || q.Name == folder) && matches(q.System, r.System) && matches(q.Workload, r.Workload) &&
		(q.Broke == "" || q.Broke == r.Signature()) && (!q.Pinned || r.Pinned) && q.faulty(r) &&
		(q.After == 0 || r.Started.UnixMilli() > q.After) && (q.Night == "" || q.Night == evening(r.Started).Format(time.DateOnly))
}

// matches reports whether a value is the wanted one, or any is wanted.
func matches(wanted, value string) bool { return wanted == "" || wanted == value }

func (q query) faulty(r store.Run) bool {
	return q.Fault == "" || slices.ContainsFunc(r.Faults, func(k store.FaultKind) bool { return k.Kind == q.Fault && (k.Proven > 0 || !q.Proven) })
}

// found reports whether every word occurs in the description of a run.
func found(words []string, r store.Run) bool {
	if len(words) == 0 {
		return true
	}
	fields := []string{
		r.Dir, r.Name, r.System, r.Workload, r.Cluster, status(r), r.Reason, r.Signature(),
		strconv.FormatInt(r.Seed, 10), strings.Join(r.Bugs, " "),
	}
	for _, k := range r.Faults {
		fields = append(fields, k.Kind)
	}
	all := strings.ToLower(strings.Join(fields, "\n"))
	return !slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(all, w) })
}

// status returns a run's verdict, or why it has none.
func status(r store.Run) string {
	if r.State != store.Judged {
		return string(r.State)
	}
	return r.Verdict.String()
}

// count is a number of runs with the same status. Its address is that of a list with just these
// runs.
type count struct {
	Runs    int
	Status  string // see the function status
	Address string
}

// counts counts the runs that match the query by their status. All pages count with it, so that
// they agree with each other and with the lists to which they lead. Runs in progress are left out.
func (q query) counts(runs []store.Run) []count {
	number := make(map[string]int)
	for r := range q.among(runs) {
		if !r.Derived() {
			number[status(r)]++
		}
	}
	var all []count
	for _, s := range []string{"invalid", "unknown", "valid", string(store.Unjudged)} {
		if s != string(store.Unjudged) || number[s] > 0 {
			q.Verdict = s
			all = append(all, count{number[s], s, q.List()})
		}
	}
	return all
}

// List returns the address of the list of runs that match the query, from its first page on.
func (q query) List() string {
	q.Page = 1
	return q.Address() + "#runs"
}
