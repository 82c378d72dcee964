package harness

import (
	"context"
	"errors"
	"fmt"
	"time"

	"rift/harness/gen"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/base/sched"
	"rift/nemesis"
)

// livenessPhase keeps the plan's core healthy and all other nodes faulty, and continues the main
// phase's load for the time within which clients must be served. It then heals all faults. It does
// nothing if the test has no such phase.
func (r *run) livenessPhase(ctx context.Context) error {
	within := time.Duration(r.Test.Liveness)
	if within <= 0 {
		return nil
	}
	end := r.phase.begin(history.LivenessPhase, within)
	for _, node := range r.Plan.Core {
		if why := r.cluster.board.Kept(node); why != "" {
			end(fmt.Sprintf("%s should be part of the healthy majority, but stays down: %s", node, why))
			return nil
		}
	}
	ended, err := r.cluster.startDown(ctx, r.Plan.Core)
	r.noteRestarts(ended)
	if errors.Is(err, nemesis.ErrEndedAtOnce) { // the next phase shows whether it ever starts
		end(err.Error())
		return nil
	}
	if err != nil {
		end("failed: " + err.Error())
		return fmt.Errorf("start the healthy majority: %w", err)
	}
	release := r.faults.Hold(ctx, inPhase(r.Plan.Faults, history.LivenessPhase))
	driving, cancel := sched.WithTimeout(ctx, within+2*time.Duration(r.Test.OpTimeout))
	defer cancel()
	until := r.record.Now() - r.loaded + within
	r.left = gen.Rest(r.driver.resume(driving, r.loaded, gen.Until(until, r.left), r.Test.Concurrency))
	if err := release(); err != nil {
		end("failed: " + err.Error())
		return r.healFailed(ctx, err)
	}
	end(interruption(ctx))
	return ctx.Err()
}

// inPhase returns the faults of one phase of a plan.
func inPhase(plan []history.PlannedFault, phase string) []history.PlannedFault {
	return lists.Filter(plan, func(f history.PlannedFault) bool { return f.Phase == phase })
}
