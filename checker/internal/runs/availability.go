package runs

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"rift/checker/internal/breach"
	"rift/checker/internal/timeline"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// Availability measures outages, in which no operation succeeds. It reports the longest outage of
// the main phase and, for each fault, the longest outage it overlaps and the time from its heal to
// the next success. The verdict is invalid only if a limit is set and exceeded. It takes O(n log n
// + n·f) time for n operations and f faults.
type Availability struct {
	Phases       []history.Phase
	Evidence     []history.Evidence
	MostGap      time.Duration // limit between two successes in the main phase; 0: none
	MostRecovery time.Duration // limit from a heal to the next success; 0: none
}

const (
	unavailable  = "unavailable"
	slowRecovery = "slow-recovery"
)

// outage is the time from one success to the next, or to a boundary of the main phase.
type outage struct {
	interval
	// indexes of the surrounding successes; -1 or len at a boundary of the phase
	before, after int
}

// successes holds the successful operations, sorted by completion.
type successes struct {
	timeline.View
	spans []timeline.Span
	main  interval
	idle  []interval // long times in which no request was pending, in order
}

// injectedFault describes one injected fault.
type injectedFault struct {
	what     string
	in       time.Duration // when its injection began
	healed   time.Duration // when its heal ended; history.Never if it was not healed
	recovery time.Duration // from then to the next success; history.Never if there was none
	outage   outage        // the longest that it overlaps
}

// Check implements Checker.
func (c Availability) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "availability", Category: verdict.Outage, Method: "gaps between successful operations"}
	s, total, err := c.successes(h)
	if err != nil {
		return breach.Unreadable(r, err)
	}
	r.Counts = map[string]int{verdict.CountOperations: total, "ok": len(s.spans)}
	outages := s.outages()
	if len(s.spans) == 0 || len(outages) == 0 {
		r.Summary = "No operation succeeded, so availability could not be measured."
		return r
	}
	b := breach.New(
		breach.Guarantee{Kind: unavailable, Breaks: breach.Checked, Rule: fmt.Sprintf("Some operation succeeds at least every %s.", words.Lasting(c.MostGap))},
		breach.Guarantee{Kind: slowRecovery, Breaks: breach.Checked, Rule: fmt.Sprintf("Some operation succeeds within %s after a fault is healed.", words.Lasting(c.MostRecovery))},
	)
	longest := slices.MaxFunc(outages, func(a, b outage) int { return cmp.Compare(a.length(), b.length()) })
	faults := c.faults(s, outages)
	r.Counts["longest_gap_ms"] = int(longest.length().Milliseconds())
	r.Summary = fmt.Sprintf("The longest outage lasted %s, from %.3f to %.3f s%s.",
		words.Lasting(longest.length()), longest.from.Seconds(), longest.to.Seconds(), during(faults, longest))
	if len(faults) > 0 {
		r.Table = availabilityTable(faults)
		slowest := slices.MaxFunc(faults, func(a, b injectedFault) int { return cmp.Compare(a.recovery, b.recovery) })
		if slowest.recovery != history.Never {
			r.Counts["slowest_recovery_ms"] = int(slowest.recovery.Milliseconds())
			r.Summary += fmt.Sprintf(" Operations succeeded again within %s of each fault's end; recovery from %s was the slowest.", words.Lasting(slowest.recovery), slowest.what)
		}
	}
	r.Verdict = verdict.Valid
	c.check(s, outages, faults, b)
	b.Settle(&r)
	return r
}

func (i interval) length() time.Duration { return i.to - i.from }

// successes collects the successful operations, and also returns the number of all operations.
func (c Availability) successes(h history.History) (successes, int, error) {
	s := successes{View: timeline.View{Events: h}}
	all, err := s.View.Spans()
	if err != nil {
		return s, 0, err
	}
	var busy time.Duration // until then, some request was pending
	for i, x := range all {
		if s.Outcome(x) == history.OK {
			s.spans = append(s.spans, x)
		}
		o := s.Operation(x)
		if i > 0 && o.Invoked-busy > minIdle {
			s.idle = append(s.idle, interval{busy, o.Invoked})
		}
		busy = max(busy, o.Completed)
	}
	slices.SortFunc(s.spans, func(a, b timeline.Span) int { return cmp.Compare(a.End, b.End) })
	if n := len(h); n > 0 {
		s.main.to = h[n-1].Time
	}
	for _, p := range c.Phases {
		if p.Name == history.MainPhase {
			s.main = interval{p.Start, p.End}
		}
	}
	return s, len(all), nil
}

// minIdle is how long the clients must send nothing before that no longer counts as an outage.
const minIdle = 10 * time.Second

// asked returns when the clients next needed the system, from a time on.
func (s successes) asked(t time.Duration) time.Duration {
	if i := sort.Search(len(s.idle), func(i int) bool { return s.idle[i].to > t }); i < len(s.idle) && s.idle[i].from <= t {
		return s.idle[i].to
	}
	return t
}

// done returns the completion time of the i-th success.
func (s successes) done(i int) time.Duration { return s.Events[s.spans[i].End].Time }

// first returns the index of the first success after t.
func (s successes) first(t time.Duration) int {
	return sort.Search(len(s.spans), func(i int) bool { return s.done(i) > t })
}

// outages returns the gaps between successes in the main phase.
func (s successes) outages() []outage {
	var all []outage
	from := outage{interval{s.main.from, 0}, -1, 0}
	for i := s.first(s.main.from - 1); i < len(s.spans) && s.done(i) <= s.main.to; i++ {
		from.to, from.after = s.done(i), i
		all = append(all, from)
		from = outage{interval{min(s.asked(s.done(i)), s.main.to), 0}, i, 0}
	}
	from.to, from.after = s.main.to, len(s.spans)
	return append(all, from)
}

// faults returns the injected faults, sorted by time.
func (c Availability) faults(s successes, outages []outage) []injectedFault {
	at := make(map[int]int)
	var faults []injectedFault
	for _, e := range c.Evidence {
		k, known := at[e.Fault]
		switch {
		case e.Step == history.StepInject && !known && !e.Skipped && e.Error == "":
			at[e.Fault] = len(faults)
			what := strings.TrimSpace(fmt.Sprintf("the %s fault on %s", e.Kind, strings.Join(e.Nodes, ", ")))
			if len(e.Nodes) == 0 {
				what = "the " + e.Kind + " fault"
			}
			faults = append(faults, injectedFault{what: what, in: e.Time, healed: history.Never, recovery: history.Never})
		case e.Step == history.StepHeal && known && e.Error == "":
			faults[k].healed = e.Time + e.Took
		}
	}
	for i := range faults {
		f := &faults[i]
		if f.healed != history.Never {
			if next := s.first(f.healed); next < len(s.spans) {
				f.recovery = s.done(next) - s.asked(f.healed)
			}
		}
		for _, o := range outages {
			if o.from < f.healed && o.to > f.in && o.length() > f.outage.length() {
				f.outage = o
			}
		}
	}
	slices.SortStableFunc(faults, func(a, b injectedFault) int { return cmp.Compare(a.in, b.in) })
	return faults
}

// during names the faults that an outage overlaps. If there are many, it names the first ones.
func during(faults []injectedFault, o outage) string {
	const maxNames = 3
	var names []string
	for _, f := range faults {
		if o.from < f.healed && o.to > f.in {
			names = append(names, f.what)
		}
	}
	if len(names) == 0 {
		return ""
	}
	if len(names) > maxNames {
		return fmt.Sprintf(", during %d faults, including %s", len(names), strings.Join(names[:maxNames-1], " and "))
	}
	return ", during " + strings.Join(names, " and ")
}

func availabilityTable(faults []injectedFault) *verdict.Table {
	t := &verdict.Table{Columns: []string{"fault", "injected", "healed", "longest outage", "first success after healing"}}
	for _, f := range faults {
		row := []string{f.what, words.Seconds(f.in), "never", words.Lasting(f.outage.length()), "none"}
		if f.healed != history.Never {
			row[2] = words.Seconds(f.healed)
		}
		if f.recovery != history.Never {
			row[4] = "after " + words.Lasting(f.recovery)
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

// check compares the outages and recovery times with the limits.
func (c Availability) check(s successes, outages []outage, faults []injectedFault, b *breach.List) {
	for _, o := range outages {
		if c.MostGap > 0 && o.length() > c.MostGap {
			s.addBetween(b, unavailable, [2]int{o.before, o.after}, fmt.Sprintf("No operation succeeded for %s, from %.3f to %.3f s%s; the limit is %s.",
				words.Lasting(o.length()), o.from.Seconds(), o.to.Seconds(), during(faults, o), words.Lasting(c.MostGap)))
		}
	}
	for _, f := range faults {
		if c.MostRecovery > 0 && f.healed != history.Never && f.recovery > c.MostRecovery {
			took := "no operation ever succeeded again"
			if f.recovery != history.Never {
				took = fmt.Sprintf("no operation succeeded for %s", words.Lasting(f.recovery))
			}
			next := s.first(f.healed)
			s.addBetween(b, slowRecovery, [2]int{next - 1, next}, fmt.Sprintf("After %s was healed %s, %s; the limit is %s.",
				f.what, words.At(f.healed), took, words.Lasting(c.MostRecovery)))
		}
	}
}

// addBetween adds an anomaly that shows the successes before and after it.
func (s successes) addBetween(b *breach.List, kind string, around [2]int, summary string) {
	b.Merge(kind, 1, func() verdict.Anomaly {
		a := verdict.Anomaly{Kind: kind, Summary: summary}
		for _, i := range around {
			if i >= 0 && i < len(s.spans) {
				o := s.Operation(s.spans[i])
				a.Ops = append(a.Ops, o.Index)
				a.Steps = append(a.Steps, words.Describe(o)+".")
			}
		}
		return a
	})
}
