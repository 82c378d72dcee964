package web

import (
	"fmt"
	"math"
	"strings"
	"time"

	"rift/harness/history"
	"rift/reports"
)

// The size of a chart in its own units. The page stretches it to its width.
const (
	chartWidth  = 600
	chartHeight = 120
)

// chart is a drawing over time: stacked bars, or lines.
type chart struct {
	Width, Height int
	Bars          []bar
	Lines         []line
	Top           string // the value at the upper edge
	From, To      string // the times at the left and right edges
	Text          string // the chart in words
}

// bar is one part of a column.
type bar struct {
	X, Y, W, H float64
	Class      string
	Text       string
}

// line connects points.
type line struct{ Points, Class string }

// drawnSeconds returns the complete seconds of the window, and the number of the first.
func drawnSeconds(seconds []second) ([]second, int) {
	whole := seconds[:max(0, len(seconds)-1)]
	first := max(0, len(whole)-window)
	return whole[first:], first
}

// newChart returns a chart of n seconds, and the width of a second. For a run that has just begun,
// the chart has more seconds than n. It has a band for each period in which a fault was active. A
// fault that is still active ends with the n seconds that are drawn.
func newChart(faults []faultPeriod, first, n int) (c chart, w float64) {
	shown := max(window/2, n)
	c = chart{Width: chartWidth, Height: chartHeight, From: fmt.Sprintf("%d s", first), To: fmt.Sprintf("%d s", first+shown)}
	w = chartWidth / float64(shown)
	place := func(t time.Duration) float64 { return short(min(float64(n), max(0, t.Seconds()-float64(first))) * w) }
	for _, f := range faults {
		if from, to := place(f.from), place(f.to); to > from {
			c.Bars = append(c.Bars, bar{from, 0, short(to - from), chartHeight, "fault", f.what})
		}
	}
	return c, w
}

// rates draws the outcomes of operations in each second.
func rates(all []second, faults []faultPeriod) chart {
	seconds, first := drawnSeconds(all)
	c, w := newChart(faults, first, len(seconds))
	highest := 1
	for _, s := range seconds {
		highest = max(highest, s.count[history.OK]+s.count[history.Fail]+s.count[history.Info])
	}
	top := roundUp(float64(highest))
	c.Top = reports.Grouped(int(top)) + "/s"
	for i, s := range seconds {
		y := float64(chartHeight)
		for _, t := range []history.Type{history.OK, history.Fail, history.Info} {
			if h := float64(s.count[t]) / top * chartHeight; h > 0 {
				y -= h
				c.Bars = append(c.Bars, bar{
					short(float64(i) * w), short(y), short(w - 0.6), short(h), t.String(),
					fmt.Sprintf("%d %s in second %d", s.count[t], t, first+i),
				})
			}
		}
	}
	c.Text = fmt.Sprintf("Operations per second, max %d", highest)
	return c
}

// delays draws the latencies of successful operations in each second.
func delays(all []second, faults []faultPeriod) chart {
	seconds, first := drawnSeconds(all)
	c, w := newChart(faults, first, len(seconds))
	var highest time.Duration
	for _, s := range seconds {
		highest = max(highest, s.p99)
	}
	top := roundUp(max(1, float64(highest.Microseconds())))
	c.Top = rough(time.Duration(top) * time.Microsecond)
	draw := func(class string, of func(second) time.Duration) {
		var points strings.Builder
		end := func() {
			if points.Len() > 0 {
				c.Lines = append(c.Lines, line{points.String(), class})
			}
			points.Reset()
		}
		for i, s := range seconds {
			if of(s) == 0 { // nothing succeeded
				end()
				continue
			}
			y := chartHeight * (1 - float64(of(s).Microseconds())/top)
			fmt.Fprintf(&points, "%.1f,%.1f %.1f,%.1f ", float64(i)*w, y, float64(i+1)*w, y)
		}
		end()
	}
	draw("p50", func(s second) time.Duration { return s.p50 })
	draw("p99", func(s second) time.Duration { return s.p99 })
	c.Text = "Latency of successful operations per second, max " + rough(highest)
	return c
}

// roundUp returns the next round number: 1, 2 or 5 times a power of ten.
func roundUp(v float64) float64 {
	power := math.Pow(10, math.Floor(math.Log10(v)))
	for _, step := range []float64{1, 2, 5} {
		if v <= step*power {
			return step * power
		}
	}
	return 10 * power
}

// short rounds a coordinate, which keeps pages small.
func short(v float64) float64 { return math.Round(v*10) / 10 }
