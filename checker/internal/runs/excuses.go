package runs

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/internal/history/injection"
)

// An excuse is a reason why a failure to recover may not be a violation, with advice on how to find
// out. The zero value is no excuse.
type excuse struct {
	why, advice string
	kind        verdict.Excuse // empty if the system file says nothing about such a failure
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
		case !slices.Contains(promised, e.Kind) && !slices.Contains(promised, e.BaseKind()):
			return excuse{fmt.Sprintf("the system does not claim to survive %s faults", e.Kind), c.adviceOn(e), c.allowance(promised)}
		case !healed[e.Fault]:
			return excuse{fmt.Sprintf("fault %d (%s) was not confirmed to be healed", e.Fault, e.Kind), "Run `rift doctor`, which tests that fault on its own.", verdict.Unsure}
		}
	}
	return excuse{}
}

// allowance says whether a system may stay down after the faults that it does not claim to survive.
// One with a recovery time has listed those that it does survive. Any system may refuse damaged
// files, and power failures are among the promised faults unless its file has ruled them out.
func (c Recovery) allowance(promised []string) verdict.Excuse {
	if c.Within > 0 || slices.ContainsFunc(c.Evidence, func(e history.Evidence) bool {
		class := e.FaultClass()
		return !e.Skipped && (class == faultclass.Damage || class == faultclass.Power) && !slices.Contains(slices.Concat(promised, c.Restarts), e.BaseKind())
	}) {
		return verdict.Allowed
	}
	return ""
}

// adviceOn returns how to make a failure after a fault count.
func (c Recovery) adviceOn(e history.Evidence) string {
	kind := e.Kind
	claim := fmt.Sprintf("list %s in `survives:` in the system file, along with the other faults that it survives", kind)
	if e.FaultClass() == faultclass.Power {
		claim = "set `durable: true` in the system file"
	}
	if c.Within == 0 {
		claim = "set `recovery:` and " + strings.TrimPrefix(claim, "set ")
	}
	return fmt.Sprintf("If it should, %s; otherwise remove %s from --nemesis.", claim, kind)
}

// excuseRestart returns the excuse for a node that cannot start, and has been failing since a time.
func (c Recovery) excuseRestart(h history.History, node string, since time.Duration) excuse {
	served := lastServed(h)
	c = c.without(func(f faultSpan) bool { return f.from > since })
	c = c.withoutPast(served, since)
	c.Evidence = withoutOvercome(c.Evidence, served, node)
	return c.excuseFaults(slices.Concat(c.Survives, c.Restarts))
}

// failingSince returns when a node first exited with the line of its last exit, without serving
// afterwards. It returns Never if that is unknown.
func (c Recovery) failingSince(h history.History, node string) time.Duration {
	since, served, last := time.Duration(history.Never), lastServed(h)[node], ""
	for _, e := range slices.Backward(c.Exits) {
		if e.Node != node || e.Signal() == "SIGKILL" {
			continue
		}
		line := digits.ReplaceAllString(e.LastLine(c.Logs), "0")
		if line == "" || last != "" && line != last || e.Time < served {
			break
		}
		since, last = e.Time, line
	}
	return since
}

// excusesOutage reports whether an earlier fault may be why the system did not serve for longer
// than its recovery time.
func (c Recovery) excusesOutage(h history.History, outage interval) bool {
	c = c.before(outage.from)
	if c.excuseFaults(c.Survives).why == "" {
		return false
	}
	return c.withoutPast(lastServed(until(h, outage.from)), outage.to-c.Within).excuseFaults(c.Survives).why != ""
}

// without returns the checker without the evidence of some faults.
func (c Recovery) without(drop func(faultSpan) bool) Recovery {
	dropped := make(map[int]bool)
	for _, f := range faultSpans(c.Evidence) {
		dropped[f.id] = drop(f)
	}
	c.Evidence = slices.DeleteFunc(slices.Clone(c.Evidence), func(e history.Evidence) bool { return dropped[e.Fault] })
	return c
}

// withoutPast returns the checker without the faults that can no longer cause a failure at some
// time. served has when each node last served a request.
func (c Recovery) withoutPast(served map[string]time.Duration, at time.Duration) Recovery {
	var anyServed time.Duration
	for _, t := range served {
		anyServed = max(anyServed, t)
	}
	spans := faultSpans(c.Evidence)
	return c.without(func(f faultSpan) bool {
		steps := slices.DeleteFunc(slices.Clone(c.Evidence), func(e history.Evidence) bool { return e.Fault != f.id })
		heal := steps[len(steps)-1]
		switch {
		case heal.Step != history.StepHeal || heal.Error != "" || !heal.Proven && !heal.Skipped:
			return false
		case f.strain == failing: // a failed write may have left damage for the next start to find
			return heal.Unmet || f.nodes != nil && f.overcome(spans, served, f.nodes)
		case !passes(f, steps[0]):
			return false
		case anyServed > f.to && !slices.ContainsFunc(f.nodes, func(node string) bool { return served[node] <= f.to }):
			return f.to+clockOffset(steps) <= at
		}
		// A node that ran out of a resource may have lost a thread for good.
		return f.strain != starved && (slices.Contains(c.Restarts, f.kind) || slices.Contains(c.Restarts, heal.Base)) && f.to+max(stopTime, clockOffset(steps)) <= at
	})
}

// passes reports whether a fault leaves the nodes' files and membership as they were.
func passes(f faultSpan, inject history.Evidence) bool {
	switch {
	case f.restarts || f.strain == corrupted || inject.Has(history.EffectChange):
		return false
	case injection.AltersMessages(inject): // a node may have stored what it received
		return false
	}
	return f.class == faultclass.Clocks || f.strain != unstrained || inject.Has(history.EffectPause) || len(inject.Links) > 0
}

// clockOffset returns the largest offset that a clock fault is known to have caused, and 0 for
// other faults. A timer or a lease that was set on that clock may be late by as much.
func clockOffset(steps []history.Evidence) (offset time.Duration) {
	for _, s := range steps {
		for name, value := range s.Measures {
			if s.FaultClass() == faultclass.Clocks && strings.HasSuffix(name, "_ms") {
				offset = max(offset, time.Duration(min(math.Abs(value), 1e12)*float64(time.Millisecond)))
			}
		}
	}
	return offset
}

// withoutOvercome returns the evidence without the faults that cannot explain why a node does not
// start: it and the nodes that they hit have been restarted since, and have served. Corruption may
// go unnoticed for any number of starts, so it is never overcome.
func withoutOvercome(evidence []history.Evidence, served map[string]time.Duration, node string) []history.Evidence {
	spans := faultSpans(evidence)
	overcome := make(map[int]bool)
	for _, f := range spans {
		overcome[f.id] = f.strain != corrupted && f.overcome(spans, served, append([]string{node}, f.nodes...))
	}
	return slices.DeleteFunc(slices.Clone(evidence), func(e history.Evidence) bool { return overcome[e.Fault] })
}

// overcome reports whether each of some nodes has been restarted since the fault, and has served.
func (f faultSpan) overcome(spans []faultSpan, served map[string]time.Duration, nodes []string) bool {
	return !slices.ContainsFunc(nodes, func(node string) bool { return served[node] <= testedBy(f, spans, node) })
}

// testedBy returns when a node was started with the files that a fault left behind, or Never. What
// a failed sync has lost stays in the page cache, so the first power failure tests them anew.
func testedBy(f faultSpan, spans []faultSpan, node string) time.Duration {
	tested := time.Duration(history.Never)
	for _, later := range spans {
		switch {
		case later.from < f.to || !later.restarts || !slices.Contains(later.nodes, node):
		case later.class == faultclass.Power:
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
		return excuse{"the machine ran low on " + short, "Run the test again with more memory or fewer nodes.", verdict.Unsure}
	case able < needed:
		return excuse{
			fmt.Sprintf("the machine was busy, and had spare capacity for only %s of the required %s", words.Lasting(able), words.Lasting(needed)),
			"Run the test again on an idle machine, or with a lower --rate.",
			verdict.Unsure,
		}
	}
	return excuse{}
}

// excuseBacklog returns the excuse for a recovery that spent some time catching up.
func excuseBacklog(spent time.Duration) excuse {
	return excuse{
		fmt.Sprintf("for %s of that time, the nodes were catching up on writes", words.Lasting(spent)),
		"Run the test again with a lower --rate, or raise `recovery:` in the system file.",
		verdict.Unsure,
	}
}

// excuseHolds returns an excuse for a wait that is within the declared time, apart from the time in
// which the simulation held the threads of one node.
func (c Recovery) excuseHolds(from, took time.Duration) excuse {
	byNode := make(map[string][]interval)
	for _, h := range c.Holds {
		if during := (interval{max(from, h.Time), min(from+took, h.Time+h.For)}); during.from < during.to {
			byNode[h.Node] = append(byNode[h.Node], during)
		}
	}
	var held time.Duration
	for _, holds := range byNode {
		held = max(held, length(holds))
	}
	if took-held > c.Within {
		return excuse{}
	}
	return excuse{
		fmt.Sprintf("for %s of that time, the simulation was holding a node's threads", words.Lasting(held)),
		"Run the test again with --holds none.",
		verdict.Unsure,
	}
}
