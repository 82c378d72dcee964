package runs

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// Recovery checks that the system recovers once every fault is healed: all nodes run, and serve
// again within the declared time. Only faults that the system claims to survive count against it.
// While no fault is active, requests to a node must not hang for longer than that time either.
//
// A slow machine is not the system's fault, so time counts only while the machine has spare
// capacity. A node that exits with the same error at every start is a violation however busy the
// machine is. Any other failure to recover gives an unknown verdict.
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
}

// The anomalies of recovery.
const (
	noRestart  = "no-restart"
	noRecovery = "no-recovery"
)

// longerTry is the multiple of the declared time after which a system counts as not recovering.
const longerTry = 3

// An excuse is a reason why a failure to recover may not be a violation, with advice on how to find
// out. The zero value is no excuse.
type excuse struct{ why, advice string }

// Check implements Checker.
func (c Recovery) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "recovery", Method: "whether nodes start and serve after the last fault is healed"}
	at := slices.IndexFunc(c.Phases, func(p history.Phase) bool { return p.Recovery != nil })
	if at < 0 {
		r.Summary = "The run ended before the recovery phase, so recovery was not tested."
		return r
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
		return r
	}
	a := verdict.Anomaly{Kind: noRecovery, Steps: c.quote(back.Down), Rule: c.rule()}
	a.Summary = fmt.Sprintf("The cluster did not recover within %s after the last fault was healed: %s.",
		words.Lasting(back.Took), strings.TrimSuffix(back.Missing, "."))
	if len(back.Down) > 0 {
		a.Kind, a.Node = noRestart, back.Down[0]
		a.Summary = fmt.Sprintf("%s failed to restart within %s.", strings.Join(back.Down, ", "), words.Lasting(back.Took))
	}
	e := c.excuseFaults(c.Survives)
	if c.Within == 0 && c.excuseFaults(slices.Concat(c.Survives, c.Restarts)).why == "" {
		e = excuse{
			"the system declares no recovery time",
			"Set `recovery:` in the system file, and add `durable: true` if the limit also applies after power failures.",
		}
	}
	e = cmp.Or(e, c.excuseTime(back.Short, back.Able, longerTry*c.Within))
	if back.Backlog > 0 && len(back.Down) == 0 && back.Took-back.Backlog < longerTry*c.Within {
		e = cmp.Or(e, excuseBacklog(back.Backlog))
	}
	if len(back.Exits) > 0 {
		exit := back.Exits[0]
		a.Node, a.Rule, a.Quote = exit.Node, "A node can restart from the files that it left behind.", exit.Line
		a.Summary = fmt.Sprintf("%s cannot restart: it exited %d times in a row with %s.",
			exit.Node, exit.Count, strings.TrimSuffix(cmp.Or(exit.Line, "no output"), "."))
		a.Exited, c.Evidence = true, withoutOvercome(c.Evidence, h, exit.Node)
		if e = c.excuseFaults(slices.Concat(c.Survives, c.Restarts)); e.why == "" && exit.Line == "" {
			e = c.excuseTime(back.Short, 0, 0) // the kernel may have killed it
		}
	}
	conclude(&r, a, e)
	return r
}

// conclude sets the result to the anomaly. It is invalid, or unknown if there is an excuse.
func conclude(r *verdict.Result, a verdict.Anomaly, e excuse) {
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
		return t.took <= c.Within || c.before(t.from).excuseFaults(c.Survives).why != ""
	})
	if len(late) == 0 {
		return
	}
	worst := slices.MaxFunc(late, func(a, b recoveryTime) int { return cmp.Compare(a.able-a.backlog, b.able-b.backlog) })
	a := verdict.Anomaly{
		Kind: slowRecovery, Rule: c.rule(),
		Summary: fmt.Sprintf("The cluster was unavailable for %s after all faults were healed %s; its declared recovery time is %s.",
			words.Lasting(worst.took), words.At(worst.from), words.Lasting(c.Within)),
	}
	e := c.excuseTime(end.Recovery.Short, worst.able, c.Within+history.SpareInterval)
	if worst.took-worst.backlog <= c.Within {
		e = excuseBacklog(worst.backlog)
	}
	conclude(r, a, e)
}

// before returns the checker with only the evidence up to a time.
func (c Recovery) before(t time.Duration) Recovery {
	c.Evidence = slices.DeleteFunc(slices.Clone(c.Evidence), func(e history.Evidence) bool { return e.Time > t })
	return c
}

// excuseFaults returns an excuse if a fault is not of a promised kind, or was not healed.
func (c Recovery) excuseFaults(promised []string) excuse {
	healed := make(map[int]bool)
	for _, e := range c.Evidence {
		if e.Step == history.StepHeal && e.Error == "" && (e.Proven || e.Skipped) {
			healed[e.Fault] = true
		}
	}
	for _, e := range c.Evidence {
		switch {
		case e.Step != history.StepInject || e.Skipped:
		case !slices.Contains(promised, e.Kind):
			advice := fmt.Sprintf("If it should, set `recovery:` in the system file and list %s in `survives:`; otherwise remove %[1]s from --nemesis.", e.Kind)
			if e.Kind == "power" {
				advice = "If it should, set `recovery:` and `durable: true` in the system file; otherwise remove power from --nemesis."
			}
			return excuse{fmt.Sprintf("the system does not claim to survive %s faults", e.Kind), advice}
		case !healed[e.Fault]:
			return excuse{fmt.Sprintf("fault %d (%s) was not confirmed to be healed", e.Fault, e.Kind), "Run `rift doctor`, which tests that fault on its own."}
		}
	}
	return excuse{}
}

// withoutOvercome returns the evidence without the faults that cannot explain why a node does not
// start: it and the nodes that they hit have been restarted since, and have served. Corruption may
// go unnoticed for any number of starts, so it is never overcome.
func withoutOvercome(evidence []history.Evidence, h history.History, node string) []history.Evidence {
	served := lastServed(h)
	spans := faultSpans(evidence)
	overcome := make(map[int]bool)
	for _, f := range spans {
		overcome[f.id] = f.strain != corrupted && !slices.ContainsFunc(append([]string{node}, f.nodes...), func(node string) bool {
			return served[node] <= testedBy(f, spans, node)
		})
	}
	return slices.DeleteFunc(slices.Clone(evidence), func(e history.Evidence) bool { return overcome[e.Fault] })
}

// testedBy returns when a node was started with the files that a fault left behind, or Never. What
// a failed sync has lost stays in the page cache, so the first power failure tests them anew.
func testedBy(f faultSpan, spans []faultSpan, node string) time.Duration {
	tested := time.Duration(history.Never)
	for _, later := range spans {
		switch {
		case later.from < f.to || !later.restarts || !slices.Contains(later.nodes, node):
		case later.kind == "power":
			return later.to
		default:
			tested = min(tested, later.to)
		}
	}
	return tested
}

// lastServed returns when each node's last successful operation began.
func lastServed(h history.History) map[string]time.Duration {
	began, served := make(map[int]time.Duration), make(map[string]time.Duration)
	for _, op := range h {
		switch op.Type {
		case history.Invoke:
			began[op.Process] = op.Time
		case history.OK:
			served[op.Node] = max(served[op.Node], began[op.Process])
		}
	}
	return served
}

// excuseTime returns an excuse if the machine ran low on a resource, or had too little spare
// capacity to blame the system.
func (c Recovery) excuseTime(short string, able, needed time.Duration) excuse {
	switch {
	case short != "":
		return excuse{"the machine ran low on " + short, "Run the test again with more memory or fewer nodes."}
	case able < needed:
		return excuse{
			fmt.Sprintf("the machine was busy, and had spare capacity for only %s of the required %s", words.Lasting(able), words.Lasting(needed)),
			"Run the test again on an idle machine, or with a lower --rate.",
		}
	}
	return excuse{}
}

// excuseBacklog returns the excuse for a recovery that spent some time catching up.
func excuseBacklog(spent time.Duration) excuse {
	return excuse{
		fmt.Sprintf("for %s of that time, the nodes were catching up on writes", words.Lasting(spent)),
		"Run the test again with a lower --rate, or raise `recovery:` in the system file.",
	}
}

// quoted is how many lines from the end of a log are considered.
const quoted = 12

// quote returns the last log lines of the given nodes, or of all nodes if none is given. A line
// that repeats, on the same node or another, is quoted once.
func (c Recovery) quote(nodes []string) (lines []string) {
	told := make(map[string]bool)
	for _, path := range c.Logs {
		node := nodeOf(path)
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
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	in := bufio.NewReaderSize(f, maxLogLine)
	for {
		line, err := readLogLine(in)
		if err != nil {
			return lines, nil
		}
		if lines = append(lines, line); len(lines) > limit {
			lines = lines[1:]
		}
	}
}
