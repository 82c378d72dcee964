package web

import (
	"fmt"
	"slices"
	"time"

	"rift/reports/store"
)

// figure is what is measured of each run. It is 0 if it is not known.
type figure struct {
	name         string
	status       string // of a night in which it is worse; see worse
	worse        string // what a test did then; the figure follows
	lessIsBetter bool
	of           func(store.Run) float64
	text         func(float64) string
}

// measured lists what is compared night by night.
var measured = []figure{
	{"Throughput (ok)", "slower", "had lower throughput:", false, func(r store.Run) float64 { return r.Throughput }, rate},
	{"Latency, p99", "slower", "had higher p99 latency:", true, func(r store.Run) float64 { return float64(r.P99) }, lasting},
	{
		"Slowest recovery from a fault", "slower", "took longer to recover from faults:", true,
		func(r store.Run) float64 { return float64(r.SlowestRecovery) }, lasting,
	},
	{"Planned faults that took effect", "unknown", "had fewer faults take effect:", false, coverage, percent},
}

func lasting(nanoseconds float64) string { return rough(time.Duration(nanoseconds)) }

func percent(part float64) string { return fmt.Sprintf("%.0f%%", 100*part) }

// measure is one figure over the nights, with the median of each night.
type measure struct {
	Name   string
	Chart  chart
	Last   string // the value of the last night that has one
	Before string // the median of the nights before
	Worse  bool   // whether the test's last night is recent, and was much worse than those before
	status string // see worse
	change string // what became worse, as the rest of a sentence about the test
}

// coverage returns the fraction of a run's planned faults that took effect, or 0 if none
// was planned.
func coverage(r store.Run) float64 {
	planned, proven := 0, 0
	for _, k := range r.Faults {
		planned, proven = planned+k.Planned, proven+k.Proven
	}
	if planned == 0 {
		return 0
	}
	return max(float64(proven)/float64(planned), 1e-6) // 0 would mean that it is not known
}

// notable is the factor by which the last night must be worse than the nights before to be marked.
const notable = 1.25

// measure returns the medians of a figure in each night. It ignores runs in which the figure is 0,
// because it is unknown there.
func (t trend) measure(f figure) measure {
	m := measure{Name: f.name, Chart: chart{Width: nightWidth * len(t.nights), Height: nightHeight}}
	medians, highest := make([]float64, len(t.nights)), 0.0
	for i, n := range t.nights {
		medians[i] = median(n.runs, f.of)
		highest = max(highest, medians[i])
	}
	var values []float64
	for i, v := range medians {
		if v == 0 {
			continue
		}
		h := max(2, short(v/highest*nightHeight))
		m.Chart.Bars = append(m.Chart.Bars, bar{
			float64(i*nightWidth) + 1, nightHeight - h, nightWidth - 2, h, "figure",
			nightText(t.nights[i].night) + ": " + f.text(v),
		})
		values = append(values, v)
	}
	if len(values) == 0 {
		return m
	}
	before, last := values[:len(values)-1], values[len(values)-1]
	m.Last = f.text(last)
	if len(before) > 0 {
		slices.Sort(before)
		typical := before[len(before)/2]
		m.Before = f.text(typical)
		m.Worse = t.isRecent() && median(t.last().runs, f.of) > 0 && (f.lessIsBetter && last > notable*typical || !f.lessIsBetter && last*notable < typical)
		m.status = f.status
		m.change = fmt.Sprintf("%s %s, compared with %s on previous nights", f.worse, m.Last, m.Before)
	}
	return m
}

func median(runs []store.Run, of func(store.Run) float64) float64 {
	var values []float64
	for _, r := range runs {
		if v := of(r); v > 0 {
			values = append(values, v)
		}
	}
	if len(values) == 0 {
		return 0
	}
	slices.Sort(values)
	return values[len(values)/2]
}
