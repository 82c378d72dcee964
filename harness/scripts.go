package harness

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"time"

	"rift/harness/history"
	"rift/harness/internal/host"
	"rift/harness/internal/script"
	"rift/internal/base/sched"
	"rift/internal/base/scratch"
)

// setUpScripts gets the system's scripts, if it has any, and sets them up.
func (r *run) setUpScripts(ctx context.Context) error {
	source, ok := r.System.(script.Source)
	if !ok {
		return nil
	}
	nodes := slices.Clone(r.cluster.nodes)
	for i := range nodes {
		nodes[i].From = r.Hosts.Gateway()
	}
	r.scripts = source.Scripts(script.Run{
		Executor: r.cluster, Test: &r.Test, Dir: r.Dir, Nodes: nodes, Now: r.record.Now, Scratch: r.scratchDir,
		NewProcess: func() int { return int(r.driver.nextProcess.Add(1) - 1) },
		Record:     r.recordForScript, History: r.historySoFar,
		Observe:     func(o history.Observation) { r.record.checks.record(o) },
		PauseFaults: r.faults.Pause, Protect: r.cluster.board.Protect, ReadSDK: r.readSDK,
	})
	if len(r.scripts) == 0 {
		return nil
	}
	for _, s := range r.scripts {
		if err := s.SetUp(ctx); err != nil {
			return err
		}
	}
	return r.cluster.syncDisks() // a power failure must not undo what they have prepared
}

// scratchDir returns the scripts' directory for files that may have secrets.
func (r *run) scratchDir() (_ string, err error) {
	if r.scratch == "" {
		r.scratch, err = scratch.Dir()
	}
	return r.scratch, err
}

// startScripts starts the scripts' work in the main phase. The caller must call stop at its end.
func (r *run) startScripts(ctx context.Context) (stop func()) {
	if len(r.scripts) == 0 {
		return func() {}
	}
	over := make(chan struct{})
	done := sched.Go(ctx, func() {
		_ = sched.Each(ctx, len(r.scripts), func(i int) error { // what they see is in the run's records
			r.scripts[i].Main(ctx, over)
			return nil
		})
	})
	return func() {
		close(over)
		sched.Join(ctx, done)
	}
}

// finishScripts runs the scripts' work in the final phase. The last one comes first, so that checks
// see the effects of all commands.
func (r *run) finishScripts(ctx context.Context) (err error) {
	for _, s := range slices.Backward(r.scripts) {
		err = errors.Join(err, s.Final(ctx, r.recovered))
	}
	return err
}

func (r *run) recordForScript(op history.Op) history.Op {
	switch counts := &r.driver.counts; op.Type {
	case history.OK:
		counts.OK.Add(1)
		r.driver.succeeded.Store(int64(r.record.Now()))
	case history.Fail:
		counts.Fail.Add(1)
	case history.Info:
		counts.Info.Add(1)
	}
	return r.record.Append(op)
}

func (r *run) historySoFar() (history.History, error) {
	r.record.history.flush()
	h, _, err := history.ReadFile(filepath.Join(r.Dir, history.HistoryFile))
	return h, err
}

func (r *run) readSDK(node, pattern string) []byte {
	if hosts, ok := r.Hosts.(host.SDKReader); ok {
		return hosts.ReadSDK(node, pattern)
	}
	return nil
}

// supervise restarts the nodes that have a restart policy whenever they exit, until the context
// ends. An application may be meant to exit when it loses its database.
func (r *run) supervise(ctx context.Context) {
	const interval = 500 * time.Millisecond
	if r.Test.Workload != history.OwnWorkload && r.Test.Workload != history.TemplatesWorkload {
		return
	}
	nodes := slices.DeleteFunc(namesOf(r.cluster.nodes), func(node string) bool { return !r.cluster.launch(node).Container.Restart })
	for len(nodes) > 0 && sched.Sleep(ctx, interval) {
		free := slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return !r.cluster.board.Free(node) })
		_, _ = r.cluster.startDown(context.WithoutCancel(ctx), free) // the recovery reports nodes that fail
	}
}
