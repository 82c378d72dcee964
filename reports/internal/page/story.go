package page

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/prose"
	"rift/internal/search/ledger/finding"
	"rift/reports/internal/blame"
	"rift/reports/internal/fault"
	"rift/reports/internal/moment"
	"rift/reports/internal/nodelog"
)

// headlined moves the violation that the reason quotes to the front, and keeps the order of the
// others.
func headlined(list []checker.Anomaly, reason string) []checker.Anomaly {
	at := slices.IndexFunc(list, func(a checker.Anomaly) bool { return quotes(reason, a) })
	if at <= 0 {
		return list
	}
	return slices.Concat(list[at:at+1], list[:at], list[at+1:])
}

func quotes(reason string, a checker.Anomaly) bool {
	return a.Summary != "" && strings.HasPrefix(reason, a.Summary)
}

// Headlined reports whether the reason quotes the first violation.
func (p Page) Headlined() bool { return len(p.Anomalies) > 0 && p.Anomalies[0].InReason }

// Scale returns what the reason says besides the first violation, such as the number of keys.
func (p Page) Scale() string {
	if !p.Headlined() {
		return ""
	}
	return strings.TrimSpace(strings.TrimPrefix(p.Reason, p.Anomalies[0].Summary))
}

// explain adds the story of each violation that the page shows, and groups all violations by cause.
// It returns the anomalies, including any examples that the analysis added.
func (p *Page) explain(r moment.Run, rep checker.Report, shown []checker.Anomaly) []checker.Anomaly {
	run, ops := r.Run, r.Ops
	analysis := blame.Analyze(run, ops, rep.Results, shown)
	p.Causes = analysis.Causes
	for i, a := range analysis.Anomalies {
		f, suspect, logged := newFocus(ops, a), analysis.Suspects[i], p.logged(r, a)
		f.Marks = orEmpty(r.Marks(a, logged))
		switch {
		case a.Observed > 0:
			f.at(int64(a.Observed))
		case f.From >= 0, len(f.Marks) == 0, run.Test.Exec != nil:
		case logged > 0:
			f.at(int64(logged))
			suspect.Story = analysis.NodeStory(a.Node, "logged this", logged)
		default:
			if f.atMarks(); a.Kind == blame.NoRestart && r.Recorded(a) > 0 {
				suspect.Story = analysis.NodeStory(a.Node, "first failed to start", a.Time)
			}
		}
		var traces []finding.Trace
		if i == 0 {
			traces = finding.Traces(run, a, r.Logs)
			p.traces = traces
		}
		leadUp := finding.LeadUp(run, a, traces)
		a.Steps = slices.DeleteFunc(slices.Clone(a.Steps), nodelog.IsNoise)
		v := Violation{Anomaly: a, LeadUp: leadUp, Number: i + 1, InReason: quotes(rep.Reason, a), Suspect: suspect, Rows: rows(ops, a)}
		if f.From >= 0 {
			v.Time, v.Faults = f.time(), f.faults(p.Data.Bands)
		}
		if a.Observed > 0 {
			v.Time = "the check began at " + v.Time
		}
		if len(f.Marks) > 0 && f.Marks[0].LastSuccess {
			v.outage(f, p.Data.Bands)
		}
		if suspect.Acknowledged > 0 {
			v.loss(&f, p.Data.Bands)
		}
		p.Anomalies = append(p.Anomalies, v)
		p.Data.Violations = append(p.Data.Violations, f)
	}
	p.linkAlike()
	return analysis.Anomalies
}

// logged returns when a node logged the line that proves an anomaly, or 0 if it has no such line.
// An anomaly about an exit or an outage only quotes the end of a log, which may be from any time.
func (p *Page) logged(r moment.Run, a checker.Anomaly) time.Duration {
	by := r.Recorded(a)
	if len(a.Ops) > 0 || a.Exited || blame.IsOutage(a.Kind) || a.Quote == "" && by > 0 {
		return 0
	}
	return min(nodelog.Quoted(p.Data.Logs, a, by), cmp.Or(by, history.Never))
}

// atMarks focuses on the period from the first mark to the last one of the violation itself.
func (f *focus) atMarks() {
	f.at(int64(f.Marks[0].At))
	for _, m := range f.Marks {
		if m.Kind == moment.Violation {
			f.When = int64(m.At)
		}
	}
}

// at focuses on the second before and after a time.
func (f *focus) at(t int64) {
	f.Began, f.When = t, t
	f.From, f.To = max(0, t-int64(time.Second)), t+int64(time.Second)
}

// outage says what the times of an outage mean, and which faults were active during it. The one
// that caused it may have begun a moment after the last success.
func (v *Violation) outage(f focus, list []fault.Band) {
	if v.Time = "last success at " + prose.Moment(time.Duration(f.Began)); f.When > f.Began {
		v.Time += ", serving again at " + prose.Moment(time.Duration(f.When))
	}
	f.When = max(f.When, f.Began+int64(blame.Recent))
	v.Faults = f.faults(list)
}

// longLoss is how long after a loss it may be noticed before the timeline shows only the loss.
const longLoss = 10 * time.Second

// loss adds when data was lost, and which faults were active then. That may be long before a read
// noticed it.
func (v *Violation) loss(f *focus, list []fault.Band) {
	lost := v.Suspect.Acknowledged
	v.Time = fmt.Sprintf("acknowledged at %s, found missing by %s", prose.Moment(lost), prose.Moment(time.Duration(f.When)))
	v.Faults = focus{Began: int64(lost), When: int64(lost + blame.LossWindow)}.faults(list)
	if v.Kind != blame.LostOnNode && time.Duration(f.To-f.From) > longLoss {
		f.From, f.To = max(0, int64(lost-time.Second)), int64(lost+2*time.Second)
	}
}

// linkAlike links each violation to the others with the same cause.
func (p *Page) linkAlike() {
	for _, c := range p.states() {
		for _, n := range c.Numbers {
			v := &p.Anomalies[n-1]
			for _, other := range c.Numbers {
				if other == n {
					continue
				}
				o := &p.Anomalies[other-1]
				text := prose.Kind(o.Kind)
				switch {
				case o.Key != "" && !slices.ContainsFunc(v.Alike, func(a alike) bool { return a.Text == "key "+o.Key }):
					text = "key " + o.Key
				case p.Data.Violations[other-1].From >= 0:
					text = "at " + prose.Moment(time.Duration(p.Data.Violations[other-1].Began))
				}
				v.Alike = append(v.Alike, alike{other, text})
			}
		}
	}
}

// time formats the period of the violation.
func (f focus) time() string {
	if prose.Moment(time.Duration(f.Began)) == prose.Moment(time.Duration(f.When)) {
		return prose.Moment(time.Duration(f.When))
	}
	return fmt.Sprintf("%s to %s", prose.Moment(time.Duration(f.Began)), prose.Moment(time.Duration(f.When)))
}

// maxFaultsNamed is how many faults the story of a violation names.
const maxFaultsNamed = 4

// faults lists the faults that were active during the violation, and those just healed.
func (f focus) faults(list []fault.Band) string {
	var on, over []string
	for _, b := range list {
		text := fmt.Sprintf("%s (%s to %s)", b.Label, prose.Moment(time.Duration(b.From)), prose.Moment(time.Duration(b.To)))
		if b.Event != "" {
			text = fmt.Sprintf("%s, %s)", strings.TrimSuffix(text, ")"), b.Event)
		}
		switch {
		case b.From > f.When || b.To < f.Began-int64(blame.Recent):
		case b.To < f.Began:
			over = append(over, text)
		default:
			on = append(on, text)
		}
	}
	var sentences []string
	if len(on) == 0 {
		sentences = append(sentences, "none")
	}
	for _, part := range []struct {
		name string
		list []string
	}{{"", on}, {"healed shortly before: ", over}} {
		if len(part.list) == 0 {
			continue
		}
		text := part.name + strings.Join(part.list[:min(len(part.list), maxFaultsNamed)], ", ")
		if more := len(part.list) - maxFaultsNamed; more > 0 {
			text += fmt.Sprintf(", and %d more", more)
		}
		sentences = append(sentences, text)
	}
	return strings.Join(sentences, "; ")
}
