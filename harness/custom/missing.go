package custom

import (
	"context"
	"time"

	"rift/harness"
	"rift/harness/custom/web"
	"rift/harness/history"
	"rift/internal/base/sched"
)

// learnTime is how long a new cluster may take to return a value that it has acknowledged.
const learnTime = 5 * time.Second

// learnMissing lets an HTTP or gRPC client see the store's real response for a missing key. If no
// node returns what was written, any response without a value counts as one.
func (s *System) learnMissing(ctx context.Context, nodes []harness.Node, t history.Test) {
	d, ok := s.driver.(*web.Driver)
	if !ok || !s.hasRegisters() || d.KnowsMissing() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, learnTime)
	defer cancel()
	for {
		for _, n := range nodes {
			_, _ = s.mark(ctx, []harness.Node{n}) // a node may serve reads, and refuse writes
			if d.LearnMissing(ctx, n, t, ReadyKey) {
				return
			}
		}
		if !sched.Sleep(ctx, probeInterval) {
			return
		}
	}
}
