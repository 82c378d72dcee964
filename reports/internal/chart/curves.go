package chart

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
)

// maxPoints is the maximum number of points in a line. A longer line keeps the highest point of
// each interval, since peaks matter most.
const maxPoints = 300

// Curve is one metric of all nodes over time.
type Curve struct {
	Name  string `json:"name"`
	Title string `json:"title"`
	Unit  string `json:"unit"` // ms, bytes, cores or empty
	Lines []line `json:"lines"`
}

// line is the curve of one node. Times are nanoseconds since the run's start. A negative value is a
// gap: the node was down.
type line struct {
	Node  string    `json:"node"`
	At    []int64   `json:"at"`
	Value []float64 `json:"value"`
}

// titles has the titles of metrics that Rift knows. For others, the name is the title.
var titles = []struct{ name, title string }{
	{"fsync_ms", "Mean log fsync time"},
	{"snapshot_ms", "Mean snapshot write time"},
	{history.MetricCPU, "CPU usage"},
	{history.MetricMemory, "Memory"},
}

// Curves returns what the nodes reported about their logs, and their metrics.
func Curves(run *history.Run) []Curve {
	list := []Curve{}
	for _, c := range []struct {
		title string
		value func(history.View) uint64
	}{
		{"Committed log entries", func(v history.View) uint64 { return v.Commit }},
		{"Entries committed but not yet applied", func(v history.View) uint64 { return v.Commit - min(v.Applied, v.Commit) }},
		{"Log entries in the latest snapshot", func(v history.View) uint64 { return v.Snapshot }},
		{"Term", func(v history.View) uint64 { return v.Term }},
	} {
		points := points{}
		for _, v := range run.Views {
			if v.Term == 0 && v.Commit == 0 { // it did not respond, or does not report these
				points.add(v.Node, v.Time, -1)
				continue
			}
			points.add(v.Node, v.Time, float64(c.value(v)))
		}
		list = points.curve(list, c.title, c.title, "")
	}
	return append(list, metricCurves(run.Metrics)...)
}

func metricCurves(samples []history.MetricSample) []Curve {
	byName := make(map[string]points)
	for _, s := range samples {
		for name, v := range s.Values {
			if byName[name] == nil {
				byName[name] = points{}
			}
			byName[name].add(s.Node, s.Time, v)
		}
	}
	for _, s := range samples {
		if s.Down {
			for _, p := range byName {
				p.add(s.Node, s.Time, -1)
			}
		}
	}
	order := func(name string) int {
		return slices.IndexFunc(titles, func(t struct{ name, title string }) bool { return t.name == name })
	}
	names := slices.SortedFunc(maps.Keys(byName), func(a, b string) int { return cmp.Or(cmp.Compare(order(a), order(b)), cmp.Compare(a, b)) })
	var list []Curve
	for _, name := range names {
		title := strings.ReplaceAll(name, "_", " ")
		if at := order(name); at >= 0 {
			title = titles[at].title
		}
		list = byName[name].curve(list, name, title, unitOf(name))
	}
	return list
}

// unitOf returns the unit at the end of a metric's name, or "" if the page does not know it.
func unitOf(name string) string {
	unit := name[strings.LastIndexByte(name, '_')+1:]
	if slices.Contains([]string{"ms", "bytes", "cores"}, unit) {
		return unit
	}
	return ""
}

// points collects the values of one metric, by node.
type points map[string]line

func (p points) add(node string, at time.Duration, value float64) {
	p[node] = line{Node: node, At: append(p[node].At, int64(at)), Value: append(p[node].Value, value)}
}

// curve adds the metric to a list, unless it has no values.
func (p points) curve(list []Curve, name, title, unit string) []Curve {
	c := Curve{Name: name, Title: title, Unit: unit, Lines: []line{}}
	seen := false
	for _, l := range p {
		seen = seen || slices.Max(l.Value) > 0
		c.Lines = append(c.Lines, l.thinned())
	}
	if !seen {
		return list
	}
	slices.SortFunc(c.Lines, func(a, b line) int { return compareNames(a.Node, b.Node) })
	return append(list, c)
}

// thinned returns the points in order of time, at most maxPoints of them.
func (l line) thinned() line {
	places := make([]int, len(l.At))
	for i := range places {
		places[i] = i
	}
	slices.SortStableFunc(places, func(a, b int) int { return cmp.Compare(l.At[a], l.At[b]) })
	thin := line{Node: l.Node}
	step := (len(places) + maxPoints - 1) / maxPoints
	for part := range slices.Chunk(places, max(1, step)) {
		best := part[0]
		for _, i := range part {
			if l.Value[i] < 0 { // keep gaps
				best = i
				break
			}
			if l.Value[i] > l.Value[best] {
				best = i
			}
		}
		thin.At, thin.Value = append(thin.At, l.At[best]), append(thin.Value, l.Value[best])
	}
	return thin
}
