package judge

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/harness"
	"rift/harness/history"
	"rift/internal/search/ledger/finding"
)

// leadTime is how long before a violation's first operation a fault may have caused it.
const leadTime = 2 * time.Second

// maxFaults is the most faults that are named. An element that is missing at the end of a run may
// have been lost in any of dozens.
const maxFaults = 4

// addContext adds the concurrent faults and leaders to each anomaly.
func addContext(run *history.Run, results []checker.Result) {
	for _, a := range anomaliesOf(results) {
		a.Steps = append(a.Steps, finding.StackSteps(run, *a)...)
		if from, to, ok := span(run.History, a.Ops); ok {
			hits := run.RequestFaults(a.Ops)
			if a.Meanwhile = nil; len(hits) == 0 {
				a.Meanwhile = describe(run, from-leadTime, to)
			}
			for _, hit := range hits[:min(len(hits), maxFaults)] {
				a.Meanwhile = append(a.Meanwhile, hit.Text)
			}
		}
	}
}

// span returns the time from the operations' first invocation to their last completion.
func span(h history.History, ops []int) (from, to time.Duration, ok bool) {
	for _, i := range ops {
		if i < 0 || i >= len(h) {
			continue
		}
		if at := h[i].Time; !ok || at < from {
			from = at
		}
		to, ok = max(to, completed(h, i)), true
	}
	return from, to, ok
}

// completed returns the completion time of the operation invoked at index i, or its invocation time
// if it never completed.
func completed(h history.History, i int) time.Duration {
	for _, op := range h[i+1:] {
		if op.Process == h[i].Process {
			return op.Time
		}
	}
	return h[i].Time
}

// describe returns sentences that name the active faults and the leaders in an interval, if any are
// known.
func describe(run *history.Run, from, to time.Duration) []string {
	var sentences []string
	if faults := faultsOn(run, from, to); len(faults) > 0 {
		if more := len(faults) - maxFaults; more > 0 {
			faults = append(faults[:maxFaults], fmt.Sprintf("%d more", more))
		}
		sentences = append(sentences, "Faults around these operations: "+strings.Join(faults, "; ")+".")
	}
	if leaders := leadersIn(run, from, to); len(leaders) > 0 {
		sentences = append(sentences, "Nodes that claimed to be leader: "+strings.Join(leaders, ", ")+".")
	}
	return sentences
}

func faultsOn(run *history.Run, from, to time.Duration) []string {
	var list []string
	for _, e := range run.Evidence {
		if e.Step != history.StepInject || e.Skipped || e.Time > to {
			continue
		}
		end := time.Duration(history.Never)
		for _, h := range run.Evidence {
			if h.Fault == e.Fault && h.Step == history.StepHeal {
				end = h.Time + h.Took
			}
		}
		if end >= from {
			what := e.Kind
			if len(e.Nodes) > 0 {
				what += " fault on " + strings.Join(e.Nodes, ", ")
			}
			list = append(list, fmt.Sprintf("%s from %.3f s", what, e.Time.Seconds()))
		}
	}
	return list
}

func leadersIn(run *history.Run, from, to time.Duration) []string {
	var list []string
	for _, v := range run.Views {
		leader := v.Node
		if v.Term > 0 { // not every system counts terms
			leader = fmt.Sprintf("%s in term %d", v.Node, v.Term)
		}
		if v.State == harness.StateLeader && (!v.Internal || v.Named) && v.Time >= from && v.Time <= to && !slices.Contains(list, leader) {
			list = append(list, leader)
		}
	}
	return list
}

// maxExchanges is the most operations per anomaly whose requests and responses are shown.
const maxExchanges = 8

// addExchanges adds the requests and responses of its operations to each anomaly.
func addExchanges(dir string, results []checker.Result) error {
	wanted := make(map[int]bool)
	anomalies := anomaliesOf(results)
	for _, a := range anomalies {
		for _, op := range shown(a) {
			wanted[op] = true
		}
	}
	if dir == "" || len(wanted) == 0 {
		return nil
	}
	calls, err := history.ReadExchanges(dir, wanted)
	for _, a := range anomalies {
		for _, op := range shown(a) {
			if calls[op] != nil {
				a.Exchanges = append(a.Exchanges, history.Exchange{Op: op, Calls: calls[op]})
			}
		}
	}
	return err
}

// shown returns the last few operations of an anomaly. The wrong response is usually the last.
func shown(a *checker.Anomaly) []int { return a.Ops[max(0, len(a.Ops)-maxExchanges):] }

// anomaliesOf returns the anomalies of results and of their parts.
func anomaliesOf(results []checker.Result) (all []*checker.Anomaly) {
	for i := range results {
		for j := range results[i].Anomalies {
			all = append(all, &results[i].Anomalies[j])
		}
		all = append(all, anomaliesOf(results[i].Parts)...)
	}
	return all
}
