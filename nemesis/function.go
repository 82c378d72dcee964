package nemesis

import (
	"context"
	"math"
	"sync"

	"rift/harness/history"
)

// A FunctionTrapper is a cluster that can block a thread as it enters a function.
type FunctionTrapper interface {
	// TrapFunction sets a trap on a node. It returns nil if the node has no such function.
	TrapFunction(node string, f FunctionFilter) FunctionTrap
}

// A FunctionFilter selects the call of a function that a trap waits for.
type FunctionFilter struct {
	Name string // as in a plan; empty: any function that the node rarely runs
	Nth  int    // 0 means the first; for rare functions, a small program lowers it
}

// A FunctionTrap waits for a thread to enter a function, and blocks it there.
type FunctionTrap interface {
	// Await returns the function's full name once a thread has entered it.
	Await(ctx context.Context) (function string, err error)
	// Release removes the trap. It reports whether a thread has continued, which that of a killed
	// process does not. It may be called again.
	Release() bool
}

// Functions returns the names of the functions that a plan's faults wait for.
func Functions(plan []history.PlannedFault) (names []string) {
	for _, f := range plan {
		if f.Trigger.AtFunction() {
			names = append(names, f.Trigger.Match)
		}
	}
	return names
}

// awaitFunction waits until one of some nodes enters a function. It returns nil at once if none of
// them has such a function.
func (t *triggered) awaitFunction(ctx context.Context, nodes []string, f FunctionFilter) (first *occasion) {
	c, ok := t.Cluster.(FunctionTrapper)
	if !ok {
		return nil
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	var (
		waiting sync.WaitGroup
		once    sync.Once
	)
	for _, node := range nodes {
		trap := c.TrapFunction(node, f)
		if trap == nil {
			continue
		}
		waiting.Go(func() {
			defer stop()
			won := false
			if name, err := trap.Await(ctx); err == nil {
				once.Do(func() {
					text := history.Trigger{On: history.OnFunction, Match: name, Node: node}.String()
					won, first = true, &occasion{Event: history.Event{Text: text, Node: node, Time: t.Record.Now(), Function: name}, function: trap}
				})
			}
			if !won {
				trap.Release()
			}
		})
	}
	t.armed()
	waiting.Wait()
	return first
}

// rareFunction decides whether a crash that waits for any crash point first waits for a rare
// function. It mostly does if the nodes have made no file calls while serving.
func (t *triggered) rareFunction() (f FunctionFilter, ok bool) {
	const oneIn, mostSkipped = 8, 32
	trigger := t.planned.Trigger
	if _, able := t.Cluster.(FunctionTrapper); !able || trigger.On != history.OnPoint || trigger.Stage != history.StageServing ||
		trigger.Stall || !exclusive(t.planned) {
		return f, false
	}
	r := history.Rand(t.planned.Seed, "nemesis/function")
	f.Nth = int(math.Pow(mostSkipped, r.Float64()))
	if r.IntN(oneIn) == 0 {
		return f, true
	}
	for _, p := range t.Known.Merge(t.Points(t.Cluster.Nodes())) {
		if p.Stage == history.StageServing && !p.IsRead() {
			return f, false
		}
	}
	return f, r.IntN(4) > 0
}
