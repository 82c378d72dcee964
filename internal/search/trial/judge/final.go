package judge

import (
	"slices"

	"rift/checker"
	"rift/harness"
	"rift/harness/gen"
	"rift/harness/history"
	"rift/workloads"
)

// finalReads returns the checker for a run's final reads. It returns false if the workload has
// none, is not the one that the run used, or the run ended before them.
func finalReads(r *history.Run, w workloads.Workload) (checker.FinalReads, bool) {
	i := slices.IndexFunc(r.Phases, func(p history.Phase) bool { return p.Name == history.FinalPhase })
	if i < 0 || w.Final == nil || w.Name != r.Test.Workload {
		return checker.FinalReads{}, false
	}
	c, t := checker.FinalReads{Start: r.Phases[i].Start, Damaged: checker.DamagedNodes(r.Plan, r.Evidence)}, r.Test
	params := workloads.Params{Seed: t.Seed, Nodes: t.Nodes, Concurrency: t.Concurrency, Options: t.Options, Without: t.Without}
	h := r.History
	if t.Brief.Sampled { // it has picked its own keys
		h = slices.DeleteFunc(slices.Clone(h), func(op history.Op) bool { return op.Time < c.Start })
	}
	g := w.Final(params, keysOf(h), harness.FinalWorkers(t))

	// Let one worker take all reads. If a worker on another node still gets one, every node is
	// read.
	at := gen.Context{Workers: 2, Nodes: 2}
	seen := make(map[[2]string]bool)
	for {
		var step gen.Step
		if step, g = g.Next(at); step.Status != gen.Ready {
			break
		}
		if read := [2]string{step.Op.F, step.Op.Key}; !seen[read] {
			seen[read] = true
			c.Wanted = append(c.Wanted, history.Op{F: step.Op.F, Key: step.Op.Key})
		}
		g = gen.Observe(g, at.Worker, history.OK)
	}
	at.Worker++
	step, _ := g.Next(at)
	// Release 965c0b0b and earlier, whose tests record no feature, drained queues on one node.
	c.EachNode = step.Status == gen.Ready && (t.Feature != "" || w.Feature != history.Queues)
	return c, true
}

// keysOf returns the keys of a history, in the order of their first use.
func keysOf(h history.History) (keys []string) {
	seen := map[string]bool{"": true}
	for i := range h {
		if key := h[i].Key; !seen[key] {
			seen[key] = true
			keys = append(keys, key)
		}
	}
	return keys
}
