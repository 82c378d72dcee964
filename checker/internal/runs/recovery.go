package runs

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// Recovery checks that the system comes back when every fault is healed: all nodes run, and serve
// again. It is invalid if it does not come back after nothing but faults that it promises to
// survive. A slow machine is no fault of the system, so it gets three times as long as it states,
// and only time counts in which the machine had time to spare. In all other cases the verdict is
// unknown.
type Recovery struct {
	Phases   []history.Phase
	Evidence []history.Evidence
	Within   time.Duration // that the system states; 0: it states nothing
	Survives []string      // the kinds of fault that it promises to survive
	Logs     []string      // the nodes' logs, by their paths; a node is named after its file
}

// The kinds of what a recovery can show.
const (
	noRestart  = "no-restart"
	noRecovery = "no-recovery"
)

// longerTry is how many times the stated time a system must have had before it is blamed.
const longerTry = 3

// Check implements Checker; of the history only the faults count.
func (c Recovery) Check(context.Context, history.History) verdict.Result {
	r := verdict.Result{Checker: "recovery", Method: "nodes and service after the last fault's healing"}
	at := slices.IndexFunc(c.Phases, func(p history.Phase) bool { return p.Recovery != nil })
	if at < 0 {
		r.Summary = "The run ended before the system was to come back, so nothing is known of that."
		return r
	}
	back := c.Phases[at].Recovery
	r.Counts = map[string]int{"took_ms": int(back.Took.Milliseconds())}
	if back.Served {
		r.Verdict = verdict.Valid
		r.Summary = fmt.Sprintf("All nodes served again %s after the last fault was healed.", words.Lasting(back.Took))
		return r
	}
	kind, what := noRecovery, fmt.Sprintf("The cluster did not serve again within %s of the last fault's healing: %s.", words.Lasting(back.Took), strings.TrimSuffix(back.Missing, "."))
	if len(back.Down) > 0 {
		kind, what = noRestart, fmt.Sprintf("%s did not start again, in %s of trying.", strings.Join(back.Down, ", "), words.Lasting(back.Took))
	}
	rule := "When all faults are healed, the system serves again, with all nodes."
	if c.Within > 0 {
		rule = fmt.Sprintf("After such faults the system serves again within %s, with all nodes.", words.Lasting(c.Within))
	}
	a := verdict.Anomaly{Kind: kind, Summary: what, Steps: c.quote(back.Down), Rule: rule}
	if len(back.Down) > 0 {
		a.Node = back.Down[0]
	}
	r.Anomalies = []verdict.Anomaly{a}
	if excuse := c.excuse(back); excuse != "" {
		r.Summary = what + " That is not held against the system: " + excuse + "."
		return r
	}
	r.Verdict, r.Summary = verdict.Invalid, what
	return r
}

// excuse says why a system that did not come back may be right, or may not have had the chance;
// empty if neither is so.
func (c Recovery) excuse(back *history.Recovery) string {
	healed := make(map[int]bool)
	for _, e := range c.Evidence {
		if e.Step == history.StepHeal && e.Error == "" && (e.Proven || e.Skipped) {
			healed[e.Fault] = true
		}
	}
	for _, e := range c.Evidence {
		switch {
		case e.Step != history.StepInject || e.Skipped:
		case !slices.Contains(c.Survives, e.Kind):
			return fmt.Sprintf("it does not promise to survive the fault %s", e.Kind)
		case !healed[e.Fault]:
			return fmt.Sprintf("fault %d, %s, was not shown to be healed", e.Fault, e.Kind)
		}
	}
	switch {
	case c.Within == 0:
		return "it states no time for it"
	case back.Short != "":
		return "the machine was short of " + back.Short
	case back.Able < longerTry*c.Within:
		return fmt.Sprintf("the machine was busy, and had only %s to spare for it, where %s are given", words.Lasting(back.Able), words.Lasting(longerTry*c.Within))
	}
	return ""
}

// quoted is how many lines of a log's end are looked at.
const quoted = 12

// quote gives the ends of the logs of some nodes, or of all if none is named. Lines that a node
// repeats at each start, or that another node has written already, are quoted once.
func (c Recovery) quote(nodes []string) (lines []string) {
	told := make(map[string]bool)
	for _, path := range c.Logs {
		node := strings.TrimSuffix(filepath.Base(path), ".log")
		if len(nodes) > 0 && !slices.Contains(nodes, node) {
			continue
		}
		last, err := lastLines(path, quoted)
		if err != nil {
			lines = append(lines, fmt.Sprintf("The log of %s cannot be read: %v.", node, err))
			continue
		}
		if len(last) == 0 {
			lines = append(lines, fmt.Sprintf("The log of %s is empty.", node))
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
			lines = append(lines, node+" says the same.")
		}
	}
	return lines
}

// digits are what differs between lines that say the same: times, numbers of processes and nodes.
var digits = regexp.MustCompile(`[0-9]+`)

// lastLines are the last few lines of a file.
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
