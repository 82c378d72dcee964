package runs

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// The anomalies of a node that exited by itself, but not with a signal that means a crash.
const (
	plainExit      = "unexpected-exit"
	unprovokedExit = "exit-without-fault" // before the run's first fault
)

// An ownExit is an exit that no fault brought about directly.
type ownExit struct {
	node      string
	status    string        // as in history.NodeExit; empty if the run did not record it
	when      interval      // contains the exit
	served    bool          // the node had served before, and was down by the time of seen
	seen      time.Duration // the exit, or else when the node stopped responding
	noOOMKill bool
	record    history.NodeExit // zero if the run did not record it
}

// restarted returns the restarts of nodes that the harness found down.
func (n NodeLogs) restarted() (all []history.Restart) {
	for _, p := range n.Phases {
		if p.Recovery != nil {
			all = append(all, p.Recovery.Restarted...)
		}
	}
	return all
}

// ownExits returns the exits after which the harness found a node down, and those during the final
// reads, when no fault is active. It leaves out crashes, which count wherever they occur.
func (n NodeLogs) ownExits() (all []ownExit) {
	phase := func(name string) (p history.Phase) {
		if at := slices.IndexFunc(n.Phases, func(p history.Phase) bool { return p.Name == name }); at >= 0 {
			p = n.Phases[at]
		}
		return p
	}
	main, final := phase(history.MainPhase), phase(history.FinalPhase)
	add := func(e history.NodeExit, noOOMKill bool) {
		if crashSignals[e.Signal()] == "" {
			all = append(all, ownExit{e.Node, e.Status(), interval{e.Time, e.Time}, main.End > 0 && e.Time >= main.Start, e.Time, noOOMKill, e})
		}
	}
	for _, r := range n.restarted() {
		earlier := slices.DeleteFunc(n.exitsOf(r.Node), func(e history.NodeExit) bool { return e.Time >= r.Time }) // a fault may kill it again at once
		if len(earlier) > 0 {
			add(earlier[len(earlier)-1], r.NoOOMKill)
			continue
		}
		down, served := downSince(n.Views, r)
		all = append(all, ownExit{r.Node, "", interval{0, r.Time}, served, down, r.NoOOMKill, history.NodeExit{}})
	}
	for _, e := range n.Exits {
		if final.Start < e.Time && e.Time < final.End {
			add(e, false)
		}
	}
	return all
}

// exitsOf returns the exits of a node in order.
func (n NodeLogs) exitsOf(node string) []history.NodeExit {
	exits := slices.DeleteFunc(slices.Clone(n.Exits), func(e history.NodeExit) bool { return e.Node != node })
	slices.SortStableFunc(exits, func(a, b history.NodeExit) int { return cmp.Compare(a.Time, b.Time) })
	return exits
}

// checkExits adds the nodes' own exits to the findings. After a fault on any node, an exit may be a
// deliberate reaction to it. One that the OOM killer may have caused is not the node's fault.
func (n NodeLogs) checkExits(stressed []stress, found *findings) {
	firstFault := time.Duration(history.Never)
	if spans := faultSpans(n.Evidence); len(spans) > 0 {
		firstFault = spans[0].from
	}
	for _, e := range n.ownExits() {
		if slices.Contains(found.afterSignal, e.record) {
			continue
		}
		s := stop{kind: plainExit, unprovoked: e.served && e.seen < firstFault && e.noOOMKill}
		how := fmt.Sprintf("with %s %s", e.status, words.At(e.seen))
		if e.status == "" {
			how = "and was restarted " + words.At(e.when.to)
		}
		a := verdict.Anomaly{
			Kind: plainExit, Node: e.node, Time: e.when.to, Steps: found.lastLines[e.record], Rule: "A node exits only if a disk or resource fault gives it reason to.",
			Summary: fmt.Sprintf("%s exited unexpectedly %s, with no disk or resource fault to explain it.", e.node, how),
		}
		if s.unprovoked {
			if e.status == "" {
				how = words.At(e.seen)
			}
			a.Kind, a.Rule = unprovokedExit, "A node keeps running while no fault has been injected."
			a.Summary = fmt.Sprintf("%s exited %s, although no fault had been injected.", e.node, how)
		}
		if v := s.under(strainDuring(stressed, e.node, e.when)); v != verdict.Valid {
			found.add(a, v, "See its log for the cause. If the store is meant to exit and be restarted, make `run:` start it in a loop.")
		}
	}
}

// downSince returns when a node stopped responding for the last time before its restart. It returns
// false if the node had never responded, or never failed to.
func downSince(views []history.View, restart history.Restart) (down time.Duration, ok bool) {
	served := false
	for _, v := range views {
		switch {
		case v.Node != restart.Node || v.Time > restart.Time:
		case v.State != history.Unreachable:
			served = v.State != history.NoMember
		case served:
			down, ok, served = v.Time, true, false
		}
	}
	return down, ok
}
