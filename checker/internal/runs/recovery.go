package runs

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/history/logline"
)

// Recovery checks that the system recovers once every fault is healed: all nodes run, and serve
// again within the declared time. Only faults that the system claims to survive count against it.
// While no fault is active, no outage may last longer than that time either, and no request to a
// node may hang for longer.
//
// A slow machine is not the system's fault, so time counts only while the machine has spare
// capacity. A node that exits with the same error at every start, or that a simulation sees hang,
// is a violation however busy the machine is. Any other failure to recover gives an unknown
// verdict.
type Recovery struct {
	Phases   []history.Phase
	Evidence []history.Evidence
	Within   time.Duration // the declared recovery time; 0: none
	Survives []string      // the fault kinds that the system claims to survive
	Restarts []string      // further kinds after which nodes must restart, however slowly
	Nodes    int           // the number of nodes that serve clients
	Logs     []string      // log paths; a node is named after its file
	Remote   bool          // the nodes run on other machines

	// A node that is Alone in its test must also start at the first attempt after a crash. Exits
	// and Views show whether it did.
	Alone bool
	Exits []history.NodeExit
	Views []history.View

	// Holds are the delays that a simulation has added. Their time is not the system's fault.
	Holds []history.Hold
}

// The anomalies of recovery.
const (
	noRestart  = "no-restart"
	noRecovery = "no-recovery"
)

// longerTry is the multiple of the declared time after which a system counts as not recovering.
const longerTry = 3

// Check implements Checker.
func (c Recovery) Check(_ context.Context, h history.History) verdict.Result {
	r := c.check(h)
	r.Summary += c.operatorSteps()
	return r
}

// operatorSteps returns a sentence that says when an operator stepped in, or "" if none did.
func (c Recovery) operatorSteps() string {
	steps := slices.DeleteFunc(slices.Clone(c.Phases), func(p history.Phase) bool { return p.Name != history.OperatorPhase })
	if len(steps) == 0 {
		return ""
	}
	last, times := steps[len(steps)-1], ""
	if len(steps) > 1 {
		times = fmt.Sprintf("%d times, last ", len(steps))
	}
	return fmt.Sprintf(" An operator stepped in %s%s, and %s.", times, words.At(last.Start), strings.TrimSuffix(last.Note, "."))
}

func (c Recovery) check(h history.History) verdict.Result {
	r := verdict.Result{Checker: "recovery", Category: verdict.Outage, Method: "whether nodes start and serve after the last fault is healed"}
	at := slices.IndexFunc(c.Phases, func(p history.Phase) bool { return p.Recovery != nil })
	if at < 0 {
		r.Summary = "The run ended before the recovery phase, so recovery was not tested."
		return r
	}
	for _, e := range c.Evidence {
		if outageIn(e) > 0 && slices.Contains(c.Survives, "partition") { // it has done no more harm than one
			c.Survives = append(slices.Clip(c.Survives), e.Kind)
		}
	}
	back := c.Phases[at].Recovery
	r.Counts = map[string]int{"took_ms": int(back.Took.Milliseconds())}
	if back.Served {
		if a, failed := c.failedStart(h); failed {
			conclude(&r, a, excuse{})
			r.Advice = "If the store is meant to exit and be restarted, make `run:` start it in a loop."
			return r
		}
		if c.checkTimes(&r, h, c.Phases[at]); r.Verdict == verdict.Valid {
			c.checkHangs(&r, h, back)
		}
		if r.Verdict == verdict.Valid {
			c.checkStuckWrites(&r, h)
		}
		return r
	}
	switch {
	case len(back.Exits) > 0:
		c.checkExits(&r, h, back)
	case len(back.Hung) > 0 && len(back.Down) == 0:
		c.checkHung(&r, h, c.Phases[at])
	default:
		c.checkOutage(&r, h, c.Phases[at])
	}
	return r
}

const restartRule = "A node can restart from the files that it left behind."

// checkExits explains a node that exits at every start.
func (c Recovery) checkExits(r *verdict.Result, h history.History, back *history.Recovery) {
	exit := back.Exits[0]
	a := verdict.Anomaly{Kind: noRecovery, Node: exit.Node, Rule: restartRule, Quote: exit.Line, Exited: true, Steps: c.quote(back.Down)}
	if len(back.Down) > 0 {
		a.Kind = noRestart
	}
	a.Summary = fmt.Sprintf("%s cannot restart: it exited %d times in a row, and logged nothing.", exit.Node, exit.Count)
	if exit.Line != "" {
		a.Summary = fmt.Sprintf("%s cannot restart: it exited %d times in a row after logging: %s.",
			exit.Node, exit.Count, strings.TrimSuffix(exit.Line, "."))
	}
	a.Time = c.failingSince(h, exit.Node)
	e := c.excuseRestart(h, exit.Node, a.Time)
	if e.why == "" && exit.Line == "" {
		e = c.excuseTime(back.Short, 0, 0) // the kernel may have killed it
	}
	conclude(r, a, e)
}

// checkHung explains a node that is in an endless loop or a deadlock. Waiting longer would not
// help, so it needs no declared recovery time.
func (c Recovery) checkHung(r *verdict.Result, h history.History, end history.Phase) {
	hung := end.Recovery.Hung[0]
	conclude(r, verdict.Anomaly{
		Kind: noRecovery, Node: hung.Node, Rule: c.rule(), Steps: c.quote([]string{hung.Node}),
		Summary: fmt.Sprintf("%s hangs, and did not recover within %s after the main phase: %s.",
			hung.Node, words.Lasting(end.Recovery.Took), hung.How),
	}, c.excuseRestart(h, hung.Node, history.Never))
}

// checkOutage explains a system that never served again.
func (c Recovery) checkOutage(r *verdict.Result, h history.History, end history.Phase) {
	back := end.Recovery
	a := verdict.Anomaly{Kind: noRecovery, Steps: c.quote(back.Down), Rule: c.rule()}
	a.Summary = fmt.Sprintf("The cluster did not recover within %s after the main phase: %s.",
		words.Lasting(back.Took), strings.TrimSuffix(back.Missing, "."))
	if len(back.Down) > 0 {
		a.Kind, a.Node = noRestart, back.Down[0]
		a.Summary = fmt.Sprintf("%s failed to restart within %s.", strings.Join(back.Down, ", "), words.Lasting(back.Took))
	}
	c = c.withoutPast(lastServed(h), end.Start+back.Took-c.Within)
	e := c.excuseFaults(c.Survives)
	if c.Within == 0 && c.excuseFaults(slices.Concat(c.Survives, c.Restarts)).why == "" {
		e = excuse{
			"the system declares no recovery time",
			"Set `recovery:` in the system file, and add `durable: true` if the limit also applies after power failures.",
			c.excuseTime(back.Short, back.Able, back.Took/longerTry).kind,
		}
	}
	e = cmp.Or(e, c.excuseTime(back.Short, back.Able, longerTry*c.Within))
	if back.Backlog > 0 && len(back.Down) == 0 && back.Took-back.Backlog < longerTry*c.Within {
		e = cmp.Or(e, excuseBacklog(back.Backlog))
	}
	if c.Within == 0 && back.Backlog > back.Took/2 {
		e.kind = verdict.Unsure
	}
	conclude(r, a, e)
}

// conclude sets the result to the anomaly. It is invalid, or unknown if there is an excuse.
func conclude(r *verdict.Result, a verdict.Anomaly, e excuse) {
	a.Excuse = e.kind
	r.Verdict, r.Summary, r.Anomalies = verdict.Invalid, a.Summary, []verdict.Anomaly{a}
	if e.why != "" {
		r.Verdict, r.Advice = verdict.Unknown, e.advice
		r.Summary += " This does not count as a violation: " + e.why + "."
	}
}

func (c Recovery) rule() string {
	if c.Within > 0 {
		return fmt.Sprintf("After the faults are healed, all nodes serve again within %s.", words.Lasting(c.Within))
	}
	return "After the faults are healed, all nodes serve again."
}

// checkTimes compares the recovery times with the declared one.
func (c Recovery) checkTimes(r *verdict.Result, h history.History, end history.Phase) {
	r.Verdict = verdict.Valid
	r.Summary = fmt.Sprintf("After all faults were healed, the cluster passed its readiness check in %s.", words.Lasting(end.Recovery.Took))
	if c.Within == 0 {
		return
	}
	late := slices.DeleteFunc(c.times(h, end), func(t recoveryTime) bool {
		return t.took <= c.Within || c.excusesOutage(h, interval{t.from, t.from + t.took})
	})
	if len(late) == 0 {
		return
	}
	worst := slices.MaxFunc(late, func(a, b recoveryTime) int { return cmp.Compare(a.able-a.backlog, b.able-b.backlog) })
	a := verdict.Anomaly{
		Kind: slowRecovery, Rule: c.rule(), Time: worst.from + worst.took,
		Summary: fmt.Sprintf("The cluster was unavailable for %s after all faults were healed %s; its declared recovery time is %s.",
			words.Lasting(worst.took), words.At(worst.from), words.Lasting(c.Within)),
	}
	if worst.unprovoked {
		a.Rule = fmt.Sprintf("While no fault is active, the cluster is never unavailable for longer than %s.", words.Lasting(c.Within))
		a.Summary = fmt.Sprintf("The cluster was unavailable for %s, starting %s, although no fault was active; its declared recovery time is %s.",
			words.Lasting(worst.took), words.At(worst.from), words.Lasting(c.Within))
	}
	e := c.excuseTime(end.Recovery.Short, worst.able, c.Within+history.SpareInterval)
	if worst.took-worst.backlog <= c.Within {
		e = excuseBacklog(worst.backlog)
	}
	conclude(r, a, cmp.Or(e, c.excuseHolds(worst.from, worst.took)))
}

// quoted is how many lines from the end of a log are considered.
const quoted = 12

// quote returns the last log lines of the given nodes, or of all nodes if none is given. A line
// that repeats, on the same node or another, is quoted once.
func (c Recovery) quote(nodes []string) (lines []string) {
	told := make(map[string]bool)
	for _, path := range c.Logs {
		node := logline.NodeOf(path)
		if len(nodes) > 0 && !slices.Contains(nodes, node) {
			continue
		}
		last, err := lastLines(path, quoted)
		if err != nil {
			lines = append(lines, fmt.Sprintf("Cannot read %s's log: %v.", node, err))
			continue
		}
		if len(last) == 0 {
			lines = append(lines, fmt.Sprintf("%s's log is empty.", node))
			continue
		}
		before := len(lines)
		for _, line := range last {
			if like := digits.ReplaceAllString(line, "0"); !told[like] {
				told[like] = true
				lines = append(lines, node+": "+line)
			}
		}
		if len(lines) == before {
			lines = append(lines, node+" logged the same.")
		}
	}
	return lines
}

// digits matches what differs between otherwise equal lines: times, process IDs and node numbers.
var digits = regexp.MustCompile(`[0-9]+`)

// lastLines returns the last limit lines of a file.
func lastLines(path string, limit int) (lines []string, err error) {
	err = logline.Each(path, func(line logline.Line) error {
		if lines = append(lines, beginning(line.Text)); len(lines) > limit {
			lines = lines[1:]
		}
		return nil
	})
	return lines, err
}
