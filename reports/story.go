package reports

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/harness/history"
)

// headlined puts the violation that the report's reason tells of first, and keeps the order of the
// others.
func headlined(list []checker.Anomaly, reason string) []checker.Anomaly {
	at := slices.IndexFunc(list, func(a checker.Anomaly) bool { return tells(reason, a) })
	if at <= 0 {
		return list
	}
	return slices.Concat(list[at:at+1], list[:at], list[at+1:])
}

func tells(reason string, a checker.Anomaly) bool {
	return a.Summary != "" && strings.HasPrefix(reason, a.Summary)
}

// Headlined reports whether the report's reason tells of the first violation.
func (p pageData) Headlined() bool { return len(p.Anomalies) > 0 && p.Anomalies[0].InReason }

// Scale returns what the reason says besides the first violation, such as the number of keys.
func (p pageData) Scale() string {
	if !p.Headlined() {
		return ""
	}
	return strings.TrimSpace(strings.TrimPrefix(p.Reason, p.Anomalies[0].Summary))
}

// tell writes the story of each violation that the page explains, and groups all violations by
// their causes. It returns the violations, with those that it explains itself.
func (p *pageData) tell(run *history.Run, rep checker.Report, ops []history.Operation, shown []checker.Anomaly) []checker.Anomaly {
	g := grouping{scene: newScene(run, faults(run)), ops: ops}
	var stale []outdated
	if len(shown) > 0 && countable(ops, rep.Results) {
		stale = outdatedAnswers(ops)
		g.fresh, g.passedOn = freshnessOf(ops, stale), passedOn(ops, stale)
	}
	var suspects []suspect
	for i, a := range shown {
		suspects = append(suspects, g.explain(a, i+1))
	}
	if len(stale) > 0 {
		further := g.count(stale, shown)
		for _, a := range further {
			suspects = append(suspects, g.suspect(ops, a))
		}
		shown = slices.Concat(shown, further)
	}
	p.Causes = g.list()
	for i, a := range shown {
		f, is := newFocus(ops, a), suspects[i]
		if f.From < 0 {
			if line := quoted(p.Data.Logs, a); line != nil {
				f.at(line.At)
				is.Story = g.wrote(line, a.Kind)
			}
		}
		a.Steps = slices.DeleteFunc(slices.Clone(a.Steps), applied.MatchString)
		v := violation{Anomaly: a, Number: i + 1, InReason: tells(rep.Reason, a), Suspect: is, Rows: rows(ops, a)}
		if f.From >= 0 {
			v.Time, v.Faults = f.time(), f.faults(p.Data.Bands)
		}
		if is.Lost > 0 {
			v.loss(&f, p.Data.Bands)
		}
		p.Anomalies = append(p.Anomalies, v)
		p.Data.Violations = append(p.Data.Violations, f)
	}
	p.linkAlike()
	return shown
}

// at shows the second before and after a moment.
func (f *focus) at(t int64) {
	f.Began, f.When = t, t
	f.From, f.To = max(0, t-int64(time.Second)), t+int64(time.Second)
}

// longLoss is how long something may be missed before the timeline shows only when it was lost.
const longLoss = 10 * time.Second

// loss adds when something was lost, and which faults were on then. That may be long before
// somebody missed it.
func (v *violation) loss(f *focus, list []band) {
	lost := v.Suspect.Lost
	v.Time = fmt.Sprintf("acknowledged at %s, missing at %s", moment(lost), moment(time.Duration(f.When)))
	v.Faults = focus{Began: int64(lost), When: int64(lost + soon)}.faults(list)
	if v.Kind != lostOnNode && time.Duration(f.To-f.From) > longLoss {
		f.From, f.To = max(0, int64(lost-time.Second)), int64(lost+2*time.Second)
	}
}

// linkAlike gives each violation the others of its cause.
func (p *pageData) linkAlike() {
	for _, c := range p.states() {
		for _, n := range c.Numbers {
			v := &p.Anomalies[n-1]
			for _, other := range c.Numbers {
				if other == n {
					continue
				}
				o := &p.Anomalies[other-1]
				text := o.Kind
				switch {
				case o.Key != "" && !slices.ContainsFunc(v.Alike, func(a alike) bool { return a.Text == "key "+o.Key }):
					text = "key " + o.Key
				case p.Data.Violations[other-1].From >= 0:
					text = "at " + moment(time.Duration(p.Data.Violations[other-1].Began))
				}
				v.Alike = append(v.Alike, alike{other, text})
			}
		}
	}
}

// time says from when to when the violation lasted.
func (f focus) time() string {
	if moment(time.Duration(f.Began)) == moment(time.Duration(f.When)) {
		return moment(time.Duration(f.When))
	}
	return fmt.Sprintf("%s to %s", moment(time.Duration(f.Began)), moment(time.Duration(f.When)))
}

// maxFaultsNamed is how many faults the story of a violation names.
const maxFaultsNamed = 4

// faults names the faults that were on during the violation, and those that had just ended.
func (f focus) faults(list []band) string {
	var on, over []string
	for _, b := range list {
		text := fmt.Sprintf("%s (%s to %s)", b.Label, moment(time.Duration(b.From)), moment(time.Duration(b.To)))
		switch {
		case b.From > f.When || b.To < f.Began-int64(lately):
		case b.To < f.Began:
			over = append(over, text)
		default:
			on = append(on, text)
		}
	}
	var sentences []string
	for _, part := range []struct {
		name string
		list []string
	}{{"", on}, {"just over: ", over}} {
		if len(part.list) == 0 {
			continue
		}
		text := part.name + strings.Join(part.list[:min(len(part.list), maxFaultsNamed)], ", ")
		if more := len(part.list) - maxFaultsNamed; more > 0 {
			text += fmt.Sprintf(", and %d more", more)
		}
		sentences = append(sentences, text)
	}
	if len(sentences) == 0 {
		return "none"
	}
	return strings.Join(sentences, "; ")
}
