package reports

import (
	"fmt"
	"slices"
	"strings"

	"rift/harness/history"
)

// clusterEvent is something that Kubernetes did to a node.
type clusterEvent struct {
	history.ClusterEvent
	During string // the faults that were active on the node: "pause 3, clock 5"
}

// clusterEvents joins what Kubernetes did with the faults of that moment.
func clusterEvents(run *history.Run, faults []fault) (events []clusterEvent) {
	for _, e := range run.Cluster {
		var during []string
		for _, f := range faults {
			if f.Start <= e.Time && e.Time <= f.End && slices.Contains(f.Nodes, e.Node) {
				during = append(during, fmt.Sprintf("%s %d", f.Kind, f.ID))
			}
		}
		events = append(events, clusterEvent{e, strings.Join(during, ", ")})
	}
	return events
}

// cluster prints how often Kubernetes did each thing, with the first time as an example.
func (p *printer) cluster(events []clusterEvent) {
	if len(events) == 0 {
		return
	}
	var first []clusterEvent
	counts := make(map[string]int)
	for _, e := range events {
		if counts[e.Kind]++; counts[e.Kind] == 1 {
			first = append(first, e)
		}
	}
	var rows [][]string
	for _, e := range first {
		when := e.Node + " at " + seconds(e.Time)
		if e.During != "" {
			when += ", during " + e.During
		}
		rows = append(rows, []string{e.Kind, fmt.Sprint(counts[e.Kind]), when + ": " + e.Summary})
	}
	p.heading("What Kubernetes did")
	p.table([]string{"kind", "times", "first"}, rows)
}
