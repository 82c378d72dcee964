package harness

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"rift/harness/gen"
	"rift/harness/history"
	"rift/internal/base/sched"
)

// Times of the final reads.
const (
	// finalOpTime bounds one read: it may list all that a run has written.
	finalOpTime = 30 * time.Second
	// finalIdle is how long the reads may continue without a success.
	finalIdle = 2 * finalOpTime
	// refusalTime is how long a node may refuse every read, while others serve, before its workers
	// stop. In many stores only the leader serves.
	refusalTime = 3 * time.Second
	// lapseTime is the same for a node that has served, and may have exited since.
	lapseTime = 15 * time.Second
	// A read that fails after hangTime was not refused. Its node gets finalOpTime, to show whether
	// it hangs for longer than the system may take to recover.
	hangTime = 2 * time.Second
	// A read that failed is repeated after a delay that doubles each time, so that a few attempts
	// outlast an election.
	minRetryDelay = 25 * time.Millisecond
	maxRetryDelay = 2 * time.Second
)

// finalPhase performs the final reads, and then the last work of the system's scripts.
func (r *run) finalPhase(ctx context.Context) error {
	end := r.phase.begin(history.FinalPhase, 0)
	note := r.finalReads(ctx)
	if err := r.finishScripts(ctx); err != nil && ctx.Err() == nil {
		end("failed: " + err.Error())
		return err
	}
	end(cmp.Or(note, interruption(ctx)))
	return nil
}

// finalReads gives every node at least one worker, and lasts as long as reads succeed. It returns a
// note if they did not go as planned.
func (r *run) finalReads(ctx context.Context) (note string) {
	if r.Final == nil {
		return ""
	}
	if len(r.driver.nodes) == 0 {
		return "no node responded, so there were no final reads"
	}
	start := r.record.Now()
	r.driver.opTimeout, r.driver.final = max(finalOpTime, r.driver.opTimeout), newFinalProgress(start)
	final, cancel := context.WithCancel(ctx)
	defer cancel()
	defer sched.Start(final, func(ctx context.Context) { cancelIdle(ctx, cancel, &r.driver.counts) })()
	if r.Test.Recovery > 0 {
		defer sched.Start(final, func(ctx context.Context) { r.watchOutages(ctx) })()
	}
	r.driver.drive(final, r.Final(r.sample.of(r.driver.keys.list)), FinalWorkers(r.Test))
	if final.Err() != nil && ctx.Err() == nil {
		return fmt.Sprintf("no final read succeeded for %s", finalIdle)
	}
	return ""
}

// FinalWorkers returns the number of workers in the final phase.
func FinalWorkers(t history.Test) int { return max(t.Concurrency, t.Nodes) }

// cancelIdle cancels a context once no operation has succeeded for finalIdle. It returns when the
// context has ended.
func cancelIdle(ctx context.Context, cancel context.CancelFunc, counts *Counts) {
	const interval = time.Second
	seen, idle := counts.OK.Load(), time.Duration(0)
	for idle < finalIdle && sched.Sleep(ctx, interval) {
		idle += interval
		if ok := counts.OK.Load(); ok != seen {
			seen, idle = ok, 0
		}
	}
	cancel()
}

// finalProgress decides when final reads are repeated, and which nodes are not worth asking. It is
// safe for concurrent use.
type finalProgress struct {
	start time.Duration

	mu     sync.Mutex
	delays map[finalRead]time.Duration // of the reads that have failed
	served map[string]time.Duration    // when a read last succeeded at each node
	latest time.Duration               // of those times
}

// finalRead identifies a read, at whichever node.
type finalRead struct{ f, key string }

func newFinalProgress(start time.Duration) *finalProgress {
	return &finalProgress{start: start, delays: make(map[finalRead]time.Duration), served: make(map[string]time.Duration)}
}

// delay returns how long to wait before an operation.
func (f *finalProgress) delay(op gen.Op) time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.delays[finalRead{op.F, op.Key}]
}

// period is when an operation was invoked, and when it ended.
type period struct{ from, to time.Duration }

// ended records the outcome of an operation, and reports whether the node's workers should stop.
func (f *finalProgress) ended(op gen.Op, node string, outcome history.Type, when period) (stop bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	read, now := finalRead{op.F, op.Key}, when.to
	if outcome == history.OK {
		f.served[node], f.latest = now, now
		delete(f.delays, read)
		return false
	}
	f.delays[read] = min(max(2*f.delays[read], minRetryDelay), maxRetryDelay)
	if now-when.from >= hangTime && now-max(f.start, f.served[node]) < finalOpTime {
		return false
	}
	if last, served := f.served[node]; served {
		return f.latest > last && now-last >= lapseTime
	}
	return len(f.served) > 0 && now-f.start >= refusalTime
}
