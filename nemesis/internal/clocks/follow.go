package clocks

import (
	"context"
	"fmt"
	"time"

	"rift/harness/history"
	"rift/nemesis/internal/fault"
)

// segmentLead is how long before its beginning a segment is given to the processes, so that the
// clocks of all of them change at the same instant.
const segmentLead = 20 * time.Millisecond

// followSchedule applies the segments from the given one on, each at its time. It reports what it
// measured of a segment before the next one begins.
func (f *clock) followSchedule(ctx context.Context, c fault.Cluster, from int) {
	for i := from; i < f.segments(); i++ {
		if f.begin(ctx, i) != nil {
			return
		}
		nodes := f.nodes()
		began := time.Now()
		measuring, cancel := f.untilNext(ctx, i)
		e, err := fault.Measure(measuring, nodes, fmt.Sprintf("changed the clocks of %s as scheduled", fault.Joined(nodes)), func(ctx context.Context, node string) (fault.Proof, error) {
			return f.apply(ctx, c, node)
		})
		cancel()
		if ctx.Err() != nil {
			return // the fault is being healed
		}
		f.reportStep(history.StepChange, time.Since(began), e, err)
	}
}

// reportStep reports a step that the fault has taken by itself.
func (f *clock) reportStep(step string, took time.Duration, e history.Evidence, err error) {
	if f.report != nil {
		f.report(step, took, e, err)
	}
}
