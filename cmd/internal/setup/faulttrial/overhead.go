package faulttrial

import (
	"context"
	"errors"
	"slices"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/search/trial/runner"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
)

// The load under which rift's own CPU usage is measured.
const (
	overheadRate    = 100 // operations a second
	overheadTime    = 10 * time.Second
	overheadClients = 6
)

// Overhead is rift's own CPU usage under a steady load, in percent of one core.
type Overhead struct {
	Rate  float64  `json:"rate"` // operations a second
	Plain float64  `json:"plain_percent"`
	Armed float64  `json:"armed_percent"`
	Kinds []string `json:"kinds"` // faults that were active, on an idle link
}

// measureOverhead measures the overhead on reference nodes, without faults and with idle ones.
func measureOverhead(ctx context.Context, r runner.Runner, program string) (m Overhead, err error) {
	reference, err := runspec.FindSystem("node", program)
	if err != nil {
		return m, err
	}
	spec, done, err := r.Scratch(ctx, reference, history.Test{Nodes: Nodes, System: reference.Name(), OpTimeout: history.Duration(time.Second)})
	if err != nil {
		return m, err
	}
	defer func() { err = errors.Join(err, done()) }()
	load := harness.Load{F: "write", Clients: overheadClients, Time: overheadTime}
	used, err := harness.MeasureOverhead(ctx, spec, load, overheadRate, func(leader string, nodes []string) []history.PlannedFault {
		followers := slices.DeleteFunc(slices.Clone(nodes), func(n string) bool { return n == leader })
		idle := idleFaults(followers[0] + ">" + followers[1])
		for _, f := range idle {
			m.Kinds = append(m.Kinds, f.Kind)
		}
		return idle
	})
	m.Rate, m.Plain, m.Armed = overheadRate, 100*used.Plain, 100*used.Armed
	return m, err
}

// idleFaults returns one fault of every kind that can disturb a link. The link is between two
// followers, so it carries no traffic.
func idleFaults(link string) []history.PlannedFault {
	var idle []history.PlannedFault
	// Partitions come last, because no other fault can be injected on a cut link.
	for _, k := range slices.Backward(nemesis.Kinds) {
		// Held traffic would block the link too, and closed connections cost nothing.
		if !slices.Contains(k.Targets, nemesis.Links) || k.Name == "hold-traffic" || k.Name == "close-connections" {
			continue
		}
		p := k.Draw(history.Rand(1, "trial/"+k.Name), []string{nemesis.Links})
		p.ID, p.Kind, p.Lane = len(idle)+1, k.Name, k.Name
		if p.Args == nil {
			p.Args = make(map[string]string)
		}
		p.Args[nemesis.Links] = link
		idle = append(idle, p)
	}
	return idle
}
