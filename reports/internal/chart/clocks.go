package chart

import (
	"maps"
	"slices"
	"sort"
	"strconv"
	"time"

	"rift/harness/history"
)

const (
	maxClocks      = 24   // nodes whose clocks are drawn
	maxClockPoints = 4000 // of one node; if it has more, every second point is left out, repeatedly
)

// ClockLine compares one node's clocks with the host's. The slices have one element for each point
// at which a clock changed. Until the next point, the clocks run at the rates given there. A rate
// of 0 means that the node was down. Times and offsets are nanoseconds.
type ClockLine struct {
	Node          string    `json:"node"`
	At            []int64   `json:"at"`
	Wall          []int64   `json:"wall"`
	WallRate      []float64 `json:"wallRate"`
	Swing         []int64   `json:"swing"`
	Monotonic     []int64   `json:"monotonic"`
	MonotonicRate []float64 `json:"monotonicRate"`
}

// ClockRange holds the largest errors of a node's clocks.
type ClockRange struct {
	Node                     string
	Ahead, Behind            time.Duration // of the wall clock
	MonotonicAhead, Lost     time.Duration // of the monotonic clock
	SlowestRate, FastestRate float64       // of the wall clock
}

// Clocks joins the samples of each node into a line, and returns each node's largest errors.
func Clocks(samples []history.ClockSample) (lines []ClockLine, ranges []ClockRange) {
	lines = []ClockLine{}
	byNode := make(map[string][]history.ClockSample)
	for _, s := range samples {
		byNode[s.Node] = append(byNode[s.Node], s)
	}
	nodes := slices.SortedFunc(maps.Keys(byNode), compareNames)
	for _, node := range nodes[:min(len(nodes), maxClocks)] {
		list := byNode[node]
		sort.SliceStable(list, func(i, j int) bool { return list[i].Time < list[j].Time })
		lines = append(lines, newClockLine(node, turns(list)))
		ranges = append(ranges, newClockRange(node, list))
	}
	return lines, ranges
}

// turns returns the samples at which a clock changed, and the last one.
func turns(list []history.ClockSample) []history.ClockSample {
	var kept []history.ClockSample
	for i, s := range list {
		if n := len(kept); n == 0 || i == len(list)-1 || !kept[n-1].Foretells(s) {
			kept = append(kept, s)
		}
	}
	for len(kept) > maxClockPoints {
		for i := range len(kept) / 2 {
			kept[i] = kept[2*i]
		}
		kept = kept[:len(kept)/2]
	}
	return kept
}

func newClockLine(node string, points []history.ClockSample) ClockLine {
	l := ClockLine{Node: node}
	for _, p := range points {
		l.At = append(l.At, int64(p.Time))
		l.Wall = append(l.Wall, int64(p.Wall))
		l.WallRate = append(l.WallRate, p.WallRate)
		l.Swing = append(l.Swing, int64(p.Swing))
		l.Monotonic = append(l.Monotonic, int64(p.Monotonic))
		l.MonotonicRate = append(l.MonotonicRate, p.MonotonicRate)
	}
	return l
}

func newClockRange(node string, list []history.ClockSample) ClockRange {
	r := ClockRange{Node: node, SlowestRate: 1, FastestRate: 1}
	see := func(s history.ClockSample) {
		r.Ahead, r.Behind = max(r.Ahead, s.Wall+s.Swing), min(r.Behind, s.Wall-s.Swing)
		r.MonotonicAhead, r.Lost = max(r.MonotonicAhead, s.Monotonic), min(r.Lost, s.Monotonic)
	}
	for i, s := range list {
		if s.Down {
			continue
		}
		see(s)
		r.SlowestRate, r.FastestRate = min(r.SlowestRate, s.WallRate), max(r.FastestRate, s.WallRate)
		if i+1 < len(list) {
			see(s.After(list[i+1].Time - s.Time)) // just before it changed
		}
	}
	return r
}

// Skewed reports whether any clock was off by more than the measurement error.
func Skewed(ranges []ClockRange) bool {
	const slack = time.Millisecond
	return slices.ContainsFunc(ranges, func(r ClockRange) bool { return max(r.Ahead, -r.Behind, r.MonotonicAhead, -r.Lost) > slack })
}

// Rates returns the range of the wall clock's rates as text.
func (r ClockRange) Rates() string {
	if r.SlowestRate == 1 && r.FastestRate == 1 {
		return "1"
	}
	return strconv.FormatFloat(r.SlowestRate, 'g', 4, 64) + " to " + strconv.FormatFloat(r.FastestRate, 'g', 4, 64)
}
