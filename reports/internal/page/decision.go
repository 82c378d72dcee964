package page

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/history/difference"
	"rift/internal/prose"
	"rift/reports/internal/fault"
	"rift/reports/internal/nodelog"
)

// The size of the plot's area, and how many events are listed.
const (
	decisionWidth, decisionHeight = 600, 100
	maxDecisive                   = 30
)

// decision shows when a simulated run's violation became likely, and how it differs from runs that
// pass.
type decision struct {
	Comparison *difference.Comparison // may be nil

	Summary    string
	Points     []decisionPoint
	From, To   string  // the labels of the time axis
	X, Width   float64 // of the mark on the decisive step; the width is 0 if there is none
	Events     []decisiveEvent
	MoreEvents int
	Active     []string // the faults that were already in force
}

type decisionPoint struct {
	X, Y  float64
	Title string
}

type decisiveEvent struct {
	at             time.Duration
	At, Node, Text string
}

// newDecision returns nil if the run has been neither branched nor compared.
func newDecision(run *history.Run, faults []fault.Fault, lines []nodelog.Line) *decision {
	all, comparison := run.Branches, difference.Load(run.Dir)
	if len(all) == 0 && comparison == nil {
		return nil
	} else if len(all) == 0 {
		return &decision{Comparison: comparison}
	}
	first, last := time.Duration(all[0].At), time.Duration(all[len(all)-1].At)
	x := func(at history.Duration) float64 {
		return decisionWidth * float64(time.Duration(at)-first) / float64(max(1, last-first))
	}
	d := &decision{Comparison: comparison, Summary: all.Summary(), From: prose.Moment(first), To: prose.Moment(last)}
	for _, p := range all {
		title := fmt.Sprintf("%s: %d of %d", prose.Moment(time.Duration(p.At)), p.Hits, p.Tries)
		d.Points = append(d.Points, decisionPoint{x(p.At), decisionHeight * (1 - p.Rate()), title})
	}
	if i := all.Decided(); 0 < i && i < len(all) {
		d.X, d.Width = x(all[i-1].At), max(3, x(all[i].At)-x(all[i-1].At))
		d.addEvents(time.Duration(all[i-1].At), time.Duration(all[i].At), run.Evidence, lines)
		for _, f := range faults {
			if from := time.Duration(all[i-1].At); f.Injected() && f.Start < from && from <= f.End {
				d.Active = append(d.Active, f.Label+", since "+prose.Moment(f.Start))
			}
		}
	}
	return d
}

// addEvents lists the steps of faults and the log lines between two times.
func (d *decision) addEvents(from, to time.Duration, evidence []history.Evidence, lines []nodelog.Line) {
	for _, e := range evidence {
		if !e.Skipped && e.Time <= to && from <= e.Time+e.Took {
			d.Events = append(d.Events, decisiveEvent{at: e.Time, Node: fmt.Sprint("fault ", e.Fault), Text: e.Summary})
		}
	}
	for _, l := range lines {
		// Timestamps have whole milliseconds.
		if at := time.Duration(l.At); from-time.Millisecond <= at && at <= to {
			d.Events = append(d.Events, decisiveEvent{at: at, Node: l.Node, Text: l.Text})
		}
	}
	d.Events, d.MoreEvents = d.Events[:min(len(d.Events), maxDecisive)], max(0, len(d.Events)-maxDecisive)
	slices.SortStableFunc(d.Events, func(a, b decisiveEvent) int { return cmp.Compare(a.at, b.at) })
	for i, e := range d.Events {
		d.Events[i].At = prose.Moment(e.at)
	}
}
