package web

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/reports/store"
)

// Limits of the page of trends.
const (
	maxNights = 30
	maxTests  = 12
)

// trendsPage shows the results of tests night by night.
type trendsPage struct {
	Filters []filter
	Nights  []time.Time // the evening of each night with runs, the oldest first
	Worse   []worse
	Tests   []trend
	More    int // tests that are left out
	Map     heatMap
}

// trend shows one test over the nights.
type trend struct {
	Name     string
	Counts   []count // of all its runs, also of earlier nights
	Address  string  // of a list of them
	Latest   string  // the result of its last night
	Verdicts chart
	Rows     []measure

	query  query // that chooses its runs
	runs   int
	nights []tally
}

// tally sums up the runs of one test in one night.
type tally struct {
	night time.Time
	count [checker.Invalid + 1]int // by verdict
	runs  []store.Run
}

// String describes how many of a night's runs failed.
func (n tally) String() string {
	switch failed := n.count[checker.Invalid]; {
	case len(n.runs) == 0:
		return "not run"
	case n.count[checker.Valid]+failed == 0:
		return "inconclusive"
	case failed == 0:
		return "none failed"
	default:
		return fmt.Sprintf("%d of %d failed", failed, len(n.runs))
	}
}

// The size of a night in a chart, in the chart's own units.
const (
	nightWidth  = 20
	nightHeight = 40
)

// evening returns the date of the night that a time belongs to. A night goes from noon to noon.
func evening(t time.Time) time.Time {
	t = t.Local().Add(-12 * time.Hour)
	return time.Date(t.Year(), t.Month(), t.Day(), 12, 0, 0, 0, t.Location())
}

func (s *Server) trends(w http.ResponseWriter, r *http.Request, runs []store.Run) {
	q := readQuery(r.URL.Query())
	q.Sort = newest
	q.Page = 1
	p := trendsPage{Filters: q.filters(runs), Map: q.heatMap(runs)}
	chosen := slices.DeleteFunc(q.choose(runs), func(r store.Run) bool { return r.State != store.Judged || r.Derived() })
	nights := make(map[time.Time]bool)
	for _, run := range chosen {
		nights[evening(run.Started)] = true
	}
	p.Nights = slices.SortedFunc(maps.Keys(nights), time.Time.Compare)
	p.Nights = p.Nights[max(0, len(p.Nights)-maxNights):]
	tests := make(map[string][]store.Run)
	for _, run := range chosen {
		if len(p.Nights) > 0 && !evening(run.Started).Before(p.Nights[0]) {
			tests[run.Name] = append(tests[run.Name], run)
		}
	}
	for name, of := range tests {
		q.Name = name
		t := newTrend(q, of, p.Nights)
		t.Counts = q.counts(runs)
		p.Tests = append(p.Tests, t)
	}
	slices.SortFunc(p.Tests, func(a, b trend) int { return cmp.Or(cmp.Compare(b.runs, a.runs), strings.Compare(a.Name, b.Name)) })
	p.Worse = whatIsWorse(p.Tests)
	if p.More = max(0, len(p.Tests)-maxTests); p.More > 0 {
		p.Tests = p.Tests[:maxTests]
	}
	s.show(w, "trends.tmpl", frame{Title: "Trends", Here: "trends", Going: going(runs), Page: p})
}

// newTrend returns the trend of the test that the query names.
func newTrend(q query, runs []store.Run, nights []time.Time) trend {
	t := trend{Name: q.Name, Address: q.List(), query: q, runs: len(runs), nights: make([]tally, len(nights))}
	for i, night := range nights {
		t.nights[i].night = night
	}
	for _, run := range runs {
		i, _ := slices.BinarySearchFunc(nights, evening(run.Started), time.Time.Compare)
		n := &t.nights[i]
		n.runs = append(n.runs, run)
		n.count[run.Verdict]++
	}
	t.Verdicts = t.drawVerdicts()
	t.Latest = t.last().String()
	for _, f := range measured {
		t.Rows = append(t.Rows, t.measure(f))
	}
	return t
}

// last returns the last night in which the test was run.
func (t trend) last() tally {
	at := len(t.nights) - 1
	for at > 0 && len(t.nights[at].runs) == 0 {
		at--
	}
	return t.nights[at]
}

// isRecent reports whether the test was run in the last night or the one before. By day, the night
// that comes may have some runs already.
func (t trend) isRecent() bool {
	return t.last().night.After(t.nights[len(t.nights)-1].night.AddDate(0, 0, -2))
}

// drawVerdicts draws the verdicts of each night's runs, with invalid ones at the bottom.
func (t trend) drawVerdicts() chart {
	c := chart{Width: nightWidth * len(t.nights), Height: nightHeight}
	highest := 1
	for _, n := range t.nights {
		highest = max(highest, len(n.runs))
	}
	for i, n := range t.nights {
		y := float64(nightHeight)
		for _, v := range []checker.Verdict{checker.Invalid, checker.Unknown, checker.Valid} {
			if n.count[v] == 0 {
				continue
			}
			h := max(3, short(float64(n.count[v])/float64(highest)*nightHeight))
			y -= h
			c.Bars = append(c.Bars, bar{
				float64(i*nightWidth) + 1, max(0, y), nightWidth - 2, h, v.String(), fmt.Sprintf("%s: %d of %d %s",
					nightText(n.night), n.count[v], len(n.runs), v),
			})
		}
	}
	return c
}

// nightText returns the name of a night, which is the date of its evening.
func nightText(evening time.Time) string { return evening.Format("2 Jan") }

// Last returns the last night.
func (p trendsPage) Last() time.Time { return p.Nights[len(p.Nights)-1] }
