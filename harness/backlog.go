package harness

import (
	"context"
	"time"

	"rift/harness/history"
	"rift/internal/base/sched"
	"rift/nemesis/lossyfs"
)

const (
	// busySyncs is how many syncs a second show that nodes without clients are catching up.
	busySyncs = 20
	// maxBacklogTime is how long they may do so before they count as not recovering.
	maxBacklogTime = 5 * time.Minute
)

// A backlogWatch measures how long a recovery spends writing what a node has missed. That depends
// on the load of the test and on the speed of the disk, so no system can state a limit for it.
type backlogWatch struct {
	looked time.Duration // 0 before the first look
	syncs  int           // by then
	busy   bool          // between the last two looks
	total  time.Duration
}

// look takes the time, and the crash points that the nodes have passed.
func (w *backlogWatch) look(now time.Duration, points history.CrashPoints) {
	elapsed, syncs := now-w.looked, 0
	if w.looked > 0 && elapsed < time.Second {
		return
	}
	for _, p := range points {
		if p.Call == lossyfs.CallSync && p.When == history.OnBefore {
			syncs += p.Count
		}
	}
	if w.busy = w.looked > 0 && float64(syncs-w.syncs) >= busySyncs*elapsed.Seconds(); w.busy {
		w.total += elapsed
	}
	w.looked, w.syncs = now, syncs
}

func (r *run) lookForBacklog(w *backlogWatch) {
	if r.sim == nil { // WebAssembly nodes have no crash points
		w.look(r.record.Now(), r.faults.Points(namesOf(r.cluster.All())))
	}
}

// awaitBacklog waits for a cluster that is overdue, as long as it is catching up. It reports
// whether the cluster serves.
func (r *run) awaitBacklog(ctx context.Context, w *backlogWatch) bool {
	for w.busy && w.total < maxBacklogTime && len(r.cluster.down()) == 0 && sched.Sleep(ctx, time.Second) {
		forming, cancel := sched.WithTimeout(ctx, formTime)
		again, err := r.cluster.Recover(forming)
		cancel()
		r.noteRestarts(again)
		if r.lookForBacklog(w); err == nil {
			return true
		}
	}
	return false
}
