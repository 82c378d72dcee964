package processes

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/sys/unix"

	"rift/internal/base/remote"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/proc"
)

// trigger kills a process the moment a file appears. It is on the process's machine, since a
// snapshot may take less time than a round trip to the harness.
type trigger struct {
	process proc.Process
	watch   *watch
}

type triggerSpec struct {
	PID             int
	Folder, Pattern string
}

// attempt is the result of one attempt to kill a node while it writes.
type attempt struct {
	File string        // the unfinished file; empty if none appeared, and the node was not killed
	Left bool          // it was still there after the kill
	Took time.Duration // from its appearance until the process exited
}

var (
	openTrigger  = remote.NewFunc("trigger.new", newTrigger)
	armTrigger   = remote.NewAction("trigger.arm", trigger.arm)
	awaitTrigger = remote.NewMethod("trigger.await", trigger.await)
	hasFile      = remote.NewMethod("trigger.has", trigger.has)
)

// watchSnapshots makes a trigger for a node's unfinished snapshots. The caller closes it.
func watchSnapshots(ctx context.Context, s Snapshotter, h fault.Host) (remote.Ref[trigger], error) {
	dir, pattern, _ := s.Unfinished(h.Node)
	return openTrigger.Call(ctx, h.Machine, triggerSpec{h.PID, dir, pattern})
}

func newTrigger(ctx context.Context, s triggerSpec) (ref remote.Ref[trigger], err error) {
	var t trigger
	if t.process, err = proc.Open(s.PID); err != nil {
		return ref, err
	}
	if t.watch, err = watchDir(s.Folder, s.Pattern); err != nil {
		t.process.Close()
		return ref, err
	}
	return remote.Keep(ctx, t, t.close), nil
}

func (t trigger) arm() error { return t.watch.stopAtEvents(t.process) }

// await waits for a file until the context ends, and kills the process if one appears.
func (t trigger) await(ctx context.Context, _ remote.None) (got attempt, err error) {
	if got.File, err = t.watch.wait(ctx); got.File == "" {
		return got, err
	}
	start := time.Now()
	if err := t.process.Signal(unix.SIGKILL); err != nil {
		return got, err
	}
	if !t.process.Ended(context.WithoutCancel(ctx), fault.ProofTime) {
		return got, fmt.Errorf("process %d is still running %s after SIGKILL", t.process.PID, fault.ProofTime)
	}
	got.Took = time.Since(start)
	return got, nil
}

func (t trigger) has(_ context.Context, name string) (bool, error) { return t.watch.has(name), nil }

func (t trigger) close() error {
	t.watch.close()
	t.process.Close()
	return nil
}
