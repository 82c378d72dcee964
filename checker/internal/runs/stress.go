package runs

import (
	"math"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/history/faultclass"
)

// strainOf returns the largest strain among a fault's effects.
func strainOf(e history.Evidence) strain {
	s := corrupted
	for s > unstrained && !e.Has(strains[s].effect) {
		s--
	}
	return s
}

// stress is an interval in which a node had reason to stop.
type stress struct {
	interval
	node   string
	strain strain
}

// stresses returns the intervals in which faults gave nodes reason to stop. restarted has the
// restarts that were not part of a fault.
func stresses(evidence []history.Evidence, restarted []history.Restart) (all []stress) {
	spans := faultSpans(evidence)
	for i, f := range spans {
		rule := strains[f.strain]
		for _, node := range f.nodes {
			add := func(during interval) {
				during.to = min(during.to, history.Never-rule.after) + rule.after
				all = append(all, stress{during, node, f.strain})
			}
			if f.strain != unstrained {
				add(f.interval)
			}
			if !rule.restarts {
				continue
			}
			for _, later := range spans[i+1:] {
				if later.restarts && slices.Contains(later.nodes, node) {
					add(later.interval)
				}
			}
			for _, r := range restarted {
				if r.Node == node && r.Time > f.from {
					add(interval{r.Time, r.Time})
				}
			}
		}
	}
	return all
}

// strainDuring returns the largest strain that a node was under at some time in an interval.
func strainDuring(all []stress, node string, when interval) strain {
	s := unstrained
	for _, x := range all {
		if x.node == node && x.from <= when.to && when.from < x.to {
			s = max(s, x.strain)
		}
	}
	return s
}

// faultSpan is a fault from the beginning of its injection to the end of its heal.
type faultSpan struct {
	interval
	id       int
	kind     string
	class    faultclass.Class
	nodes    []string
	strain   strain
	restarts bool
}

// faultSpans returns the injected faults in order. Faults that affected no call have no nodes.
func faultSpans(evidence []history.Evidence) (spans []faultSpan) {
	at := make(map[int]int)
	for _, e := range evidence {
		i, begun := at[e.Fault]
		switch {
		case e.Step == history.StepInject && !e.Skipped && !begun:
			at[e.Fault] = len(spans)
			spans = append(spans, faultSpan{interval{e.Time, history.Never}, e.Fault, e.Kind, e.FaultClass(), e.Nodes, strainOf(e), restarts(e)})
		case e.Step == history.StepHeal && begun:
			spans[i].to = e.Time + e.Took - outageIn(e)
			if e.Unmet {
				spans[i].nodes = nil
			}
		}
	}
	slices.SortStableFunc(spans, func(a, b faultSpan) int { return int(a.from - b.from) })
	return spans
}

// outageIn returns for how long a heal has waited in vain for the system to serve. The fault was no
// longer active then.
func outageIn(heal history.Evidence) time.Duration {
	return time.Duration(heal.Measures[history.MeasureOutage] * float64(time.Millisecond))
}

// logStress is a byte range of a node's log that was written under stress.
type logStress struct {
	from, to int64
	strain   strain
}

// A logSample is the size of a log at some time.
type logSample struct {
	time time.Duration
	size int64
}

// logSamples returns the sizes of a node's log that its views and exits show. Some views record no
// size, so a size of 0 counts only before the first one that is larger.
func logSamples(views []history.View, exits []history.NodeExit) (all []logSample) {
	for _, v := range views {
		all = append(all, logSample{v.Time, v.Logged})
	}
	for _, e := range exits {
		all = append(all, logSample{e.Time, e.Logged})
	}
	var firstOutput time.Duration = -1
	for _, s := range all {
		if s.size > 0 && (firstOutput < 0 || s.time < firstOutput) {
			firstOutput = s.time
		}
	}
	return slices.DeleteFunc(all, func(s logSample) bool { return s.size == 0 && s.time >= firstOutput })
}

// inLog returns the parts of a node's log that may have been written under stress. Without samples,
// any part may have been.
func inLog(node string, all []stress, samples []logSample) (parts []logStress) {
	for _, s := range all {
		if s.node != node {
			continue
		}
		part := logStress{0, math.MaxInt64, s.strain}
		for _, sample := range samples {
			switch {
			case sample.time < s.from:
				part.from = max(part.from, sample.size)
			case sample.time >= s.to:
				part.to = min(part.to, sample.size)
			}
		}
		parts = append(parts, part)
	}
	return parts
}

// strainAt returns the largest strain under which a byte of a log was written.
func strainAt(parts []logStress, offset int64) strain {
	s := unstrained
	for _, p := range parts {
		if p.from <= offset && offset < p.to {
			s = max(s, p.strain)
		}
	}
	return s
}
