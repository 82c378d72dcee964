package runs

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/checker/internal/breach"
	"rift/checker/internal/decode"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// Liveness checks that a majority of the nodes, the core, makes progress while the others are
// permanently killed, paused or cut off. Within the time limit, the core must respond to every
// function that worked before. The verdict is unknown if the faults did not take effect or no
// client invoked an operation. It takes O(n log n) time.
type Liveness struct {
	Plan     history.Plan
	Evidence []history.Evidence
	Phases   []history.Phase
	Within   time.Duration
}

const noProgress = "no-progress"

// enoughTries is how many failed attempts of a function make a violation.
const enoughTries = 10

// trials counts the operations of one function or node in the liveness phase.
type trials struct {
	tried, answered int
	// the time of the first response, or history.Never
	first time.Duration
	vain  []history.Operation // the first few operations without a response
}

func (t *trials) add(o history.Operation, until time.Duration) {
	if t.tried == 0 {
		t.first = history.Never
	}
	t.tried++
	switch {
	case answered(o) && o.Completed <= until:
		t.answered++
		t.first = min(t.first, o.Completed)
	case len(t.vain) < breach.MaxExplained:
		t.vain = append(t.vain, o)
	}
}

// answered reports whether the system served an operation. A cas mismatch counts as served.
func answered(o history.Operation) bool { return o.Type == history.OK || decode.Observes(o) }

// Check implements Checker.
func (c Liveness) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "liveness", Category: verdict.Outage, Method: "operations on the healthy majority while the minority is faulty"}
	from, ended, gone, problem := c.broken()
	if problem != "" {
		r.Summary = fmt.Sprintf("Liveness was not tested: %s.", problem)
		return r
	}
	all, err := h.Operations()
	if err != nil {
		return breach.Unreadable(r, err)
	}
	until := from + c.Within
	tried := c.count(all, from, until)
	core, served := strings.Join(c.Plan.Core, ", "), tried.served
	if len(tried.functions) == 0 {
		r.Summary = fmt.Sprintf("%s, no client of %s invoked an operation.", gone, core)
		return r
	}
	r.Table = livenessTable(c.Plan.Core, tried.nodes, from)
	if len(served) == 0 && ended < until {
		r.Summary = fmt.Sprintf("%s, the phase ended after %s, before the limit of %s.", gone, words.Lasting(ended-from), words.Lasting(c.Within))
		return r
	}
	r.Counts = map[string]int{"ok": len(served)}
	b := breach.New(breach.Guarantee{Kind: noProgress, Breaks: breach.Checked, Rule: fmt.Sprintf("A healthy majority serves its clients within %s, without the other nodes.",
		words.Lasting(c.Within))})
	for _, f := range slices.Sorted(maps.Keys(tried.functions)) {
		if t := tried.functions[f]; t.answered == 0 && (len(served) == 0 || tried.before[f] && t.tried >= enoughTries) {
			b.Add(noProgress, t.vain, "%s, no %s completed within %s, out of %s on %s.",
				gone, f, words.Lasting(c.Within), words.Count(t.tried, "attempt"), core)
		}
	}
	if b.Settle(&r) {
		return r
	}
	r.Verdict = verdict.Valid
	r.Counts["first_ms"] = int((served[0] - from).Milliseconds())
	r.Summary = fmt.Sprintf("%s, the majority (%s) served its first request after %s, and completed %s in %s; the longest gap was %s.",
		gone, core, words.Lasting(served[0]-from), words.Count(len(served), "operation"), words.Lasting(c.Within), words.Lasting(longestWait(served, until)))
	return r
}

// tried holds the operations on the core while the other nodes were faulty.
type tried struct {
	nodes, functions map[string]*trials
	before           map[string]bool // functions that were served before the faults
	served           []time.Duration // the times of all responses, sorted
}

func (c Liveness) count(all []history.Operation, from, until time.Duration) tried {
	t := tried{nodes: make(map[string]*trials), functions: make(map[string]*trials), before: make(map[string]bool)}
	for _, o := range all {
		switch {
		case o.Completed < from:
			t.before[o.F] = t.before[o.F] || answered(o)
		case o.Invoked >= from && o.Invoked < until && slices.Contains(c.Plan.Core, o.Node):
			trialsOf(t.nodes, o.Node).add(o, until)
			trialsOf(t.functions, o.F).add(o, until)
			if answered(o) && o.Completed <= until {
				t.served = append(t.served, o.Completed)
			}
		}
	}
	slices.Sort(t.served)
	return t
}

func trialsOf(all map[string]*trials, name string) *trials {
	if all[name] == nil {
		all[name] = &trials{}
	}
	return all[name]
}

// broken returns when all faults of the liveness phase were active, when the phase ended, and a
// description of the faults. If any of that is unknown, problem says why.
func (c Liveness) broken() (from, ended time.Duration, gone, problem string) {
	at := slices.IndexFunc(c.Phases, func(p history.Phase) bool { return p.Name == history.LivenessPhase })
	if at < 0 {
		return 0, 0, "", "the run ended before its liveness phase"
	}
	from, ended = c.Phases[at].Start, c.Phases[at].End
	var done []string
	for _, p := range c.Plan.Faults {
		if p.Phase != history.LivenessPhase {
			continue
		}
		proven := slices.IndexFunc(c.Evidence, func(e history.Evidence) bool {
			return e.Fault == p.ID && e.Step == history.StepInject && e.Proven
		})
		if proven < 0 {
			return 0, 0, "", fmt.Sprintf("%s of %s did not take effect", p.Kind, p.Target)
		}
		e := c.Evidence[proven]
		e.Kind = p.Kind
		from = max(from, e.Time+e.Took)
		done = append(done, strings.Join(e.Nodes, ", ")+" "+brokenBy(e))
	}
	if len(done) == 0 {
		return from, ended, "With no minority to fail", ""
	}
	return from, ended, "With " + strings.Join(done, " and "), ""
}

// brokenBy describes what a fault did to its nodes.
func brokenBy(e history.Evidence) string {
	switch {
	case e.Has(history.EffectKill):
		return "killed"
	case e.Has(history.EffectPause):
		return "paused"
	case e.Has(history.EffectCut):
		return "cut off"
	}
	return "hit by " + e.Kind
}

// longestWait returns the longest gap between the sorted times, or from the last one to until.
func longestWait(served []time.Duration, until time.Duration) (longest time.Duration) {
	for i, t := range served {
		next := until
		if i+1 < len(served) {
			next = served[i+1]
		}
		longest = max(longest, next-t)
	}
	return longest
}

func livenessTable(core []string, nodes map[string]*trials, from time.Duration) *verdict.Table {
	t := &verdict.Table{Columns: []string{"node", "requests", "responses", "first response"}}
	for _, node := range core {
		of := cmp.Or(nodes[node], &trials{})
		row := []string{node, strconv.Itoa(of.tried), strconv.Itoa(of.answered), "none"}
		if of.answered > 0 {
			row[3] = "after " + words.Lasting(of.first-from)
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}
