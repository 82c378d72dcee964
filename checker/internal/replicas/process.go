package replicas

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"rift/checker/internal/words"
	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/internal/history/injection"
	"rift/internal/history/logline"
)

// A process is a process of a node, with the lines that some patterns have recognized.
type process struct {
	logline.Process
	end     time.Duration // when the node was started again, or forever
	matches []*match
}

// A match is a line that a pattern has recognized.
type match struct {
	logline.Line
	pattern
	values  values
	process *process

	repeated bool // an earlier process has logged the same, so it may be an old line
	replayed bool // it is among the last lines of an earlier process, which this one has all repeated
	stored   bool // a crash cannot undo its term or its vote
	presumed bool // the same, but only if the log is exact
	alone    bool // it is an election in which no other node is known to have voted
}

// matchProcesses applies some patterns to the processes of one node.
func matchProcesses(logged []logline.Process, patterns []pattern) (all []*process) {
	for i, l := range logged {
		p := &process{Process: l, end: forever}
		if i+1 < len(logged) {
			p.end = logged[i+1].Start.Time
		}
		for _, line := range l.Lines {
			for _, pattern := range patterns {
				if v := pattern.read(line.Text); v != nil {
					p.matches = append(p.matches, &match{Line: line, pattern: pattern, values: v, process: p})
				}
			}
		}
		all = append(all, p)
	}
	markRepeats(all)
	return all
}

// markRepeats marks the lines that a node's processes may have copied from earlier ones. A start
// script with tail -F, for example, prints the end of a log file again at each start.
func markRepeats(all []*process) {
	earlier := make(map[string]bool)
	for i, p := range all {
		own, replayed := make(map[string]bool), make(map[string]bool)
		for _, m := range p.matches {
			own[m.Text] = true
		}
		for _, before := range all[:i] {
			for j := len(before.matches) - 1; j >= 0 && own[before.matches[j].Text]; j-- {
				replayed[before.matches[j].Text] = true
			}
		}
		for _, m := range p.matches {
			m.repeated, m.replayed = earlier[m.Text], replayed[m.Text]
		}
		maps.Copy(earlier, own)
	}
}

func matchesOf(all []*process) (matches []*match) {
	for _, p := range all {
		matches = append(matches, p.matches...)
	}
	return matches
}

// syncTime is how long a node may take to store what it has logged, unless something hinders it.
const syncTime = time.Second

// outlived returns the offset before which the process has had the time to store whatever its lines
// announce: it still responded syncTime after it had logged them.
func (p *process) outlived(r *history.Run) (offset int64) {
	if p.hindered(r) {
		return 0
	}
	var responded time.Duration
	for _, v := range r.Views {
		if v.Node == p.Node && v.Time < p.end && v.State != history.Unreachable && v.State != history.NoMember && v.State != history.Retired {
			responded = max(responded, v.Time)
		}
	}
	return loggedBefore(r.Views, p.Node, responded-syncTime+1)
}

// hindered reports whether a fault or a held thread may have kept the process from storing
// something while it still responded.
func (p *process) hindered(r *history.Run) bool {
	return slices.ContainsFunc(r.Holds, func(h history.Hold) bool {
		return h.Node == p.Node && h.For >= syncTime/2 && h.Time < p.end && h.Time+h.For > p.Start.Time
	}) || slices.ContainsFunc(r.Evidence, func(e history.Evidence) bool {
		harmless := e.Has(history.EffectExit) || e.FaultClass() == faultclass.Network || e.FaultClass() == faultclass.Clocks
		hits := len(e.Nodes) == 0 || slices.Contains(e.Nodes, p.Node) || e.FaultClass() == faultclass.Objects
		return e.Step == history.StepInject && !e.Skipped && !harmless && hits && e.Time < p.end && injection.Healed(r.Evidence, e) > p.Start.Time
	})
}

// loggedBefore returns how much of its log a node had certainly written before a time.
func loggedBefore(views []history.View, node string, t time.Duration) (size int64) {
	if t == forever {
		return math.MaxInt64
	}
	for _, v := range views {
		if v.Node == node && v.Time < t {
			size = max(size, v.Logged)
		}
	}
	return size
}

// quote describes the line for a finding.
func (m *match) quote() string {
	const width = 300
	text, when := withoutColours(m.Text), ""
	if len(text) > width {
		text = strings.ToValidUTF8(text[:width], "") + "..."
	}
	if m.Timed {
		when = " " + words.At(m.At)
	}
	return fmt.Sprintf("%s logged%s: %s", m.process.Node, when, text)
}
