// Package samples periodically records the nodes' clocks, resource usage and metrics during a run.
package samples

import (
	"context"
	"errors"
	"time"

	"rift/harness/history"
	"rift/internal/base/remote"
	"rift/nemesis"
	"rift/nemesis/vdso"
)

// How often clocks are read, and how often an unchanged sample is recorded. A reading takes a few
// microseconds and blocks nothing.
const (
	clocksInterval       = 100 * time.Millisecond
	clocksRepeatInterval = 2 * time.Second
)

// Cluster is what is sampled.
type Cluster interface {
	Nodes() []string
	// Host returns the node's running process, or false if the node is down.
	Host(node string) (nemesis.Host, bool)
}

// ClockRecord receives clock samples.
type ClockRecord interface {
	Now() time.Duration
	Clock(s history.ClockSample)
}

// clockWatcher keeps reading the clocks of one node.
type clockWatcher struct {
	node    string
	pid     int // 0: none is watched
	watch   remote.Ref[*vdso.Watch]
	last    history.ClockSample
	written time.Duration
	offset  time.Duration // from the time of the node's machine to that of the run
}

// WatchClocks records the clocks of all nodes until the context ends. Where they cannot be read,
// nothing is recorded.
func WatchClocks(ctx context.Context, c Cluster, record ClockRecord) {
	if vdso.Able() != nil {
		return
	}
	var nodes []*clockWatcher
	for _, node := range c.Nodes() {
		w := &clockWatcher{node: node}
		defer w.close()
		nodes = append(nodes, w)
	}
	tick := time.NewTicker(clocksInterval)
	defer tick.Stop()
	for {
		for _, w := range nodes {
			h, up := c.Host(w.node)
			if sample, ok := w.read(ctx, h, up, record.Now); ok {
				w.write(sample, record)
			}
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// read returns the node's sample; false if the process is in the middle of an exec, or this program
// may not read its clocks.
func (w *clockWatcher) read(ctx context.Context, h nemesis.Host, up bool, now func() time.Duration) (s history.ClockSample, ok bool) {
	if !up || h.PID != w.pid {
		w.close()
	}
	if !up {
		return history.ClockSample{Time: now(), Node: w.node, Down: true}, true
	}
	if w.pid == 0 {
		var err error
		if w.watch, err = openWatch.Call(ctx, h.Machine, h.PID); err != nil {
			return s, false
		}
		w.pid = h.PID
	}
	before := now()
	v, err := lookAtClocks.Get(w.watch)
	if errors.Is(err, vdso.ErrGone) {
		w.close()
	}
	if err != nil {
		return s, false
	}
	s = history.ClockSample{
		Time: w.runTime(v.At, before, now()), Node: w.node, Wall: v.Wall.Offset, WallRate: v.Wall.Rate, Swing: v.Wall.Swing,
		Monotonic: v.Monotonic.Offset, MonotonicRate: v.Monotonic.Rate,
	}
	return w.atChange(s, v.At-v.Changed), true
}

// runTime converts the time of a reading taken between the run times before and after. These are
// far apart if the watcher was delayed, so the offset changes only as much as they require.
func (w *clockWatcher) runTime(at, before, after time.Duration) time.Duration {
	t := min(max(at+w.offset, before), after)
	w.offset = t - at
	return t
}

// atChange moves a sample to the instant at which the clocks were changed, if that was since the
// last sample: the line in the report's picture turns there.
func (w *clockWatcher) atChange(s history.ClockSample, ago time.Duration) history.ClockSample {
	if changed := s.Time - ago; changed > w.last.Time && !w.last.Foretells(s) {
		return s.After(-ago)
	}
	return s
}

// write records a sample if it has changed or is due.
func (w *clockWatcher) write(s history.ClockSample, record ClockRecord) {
	if w.written > 0 && w.last.Foretells(s) && s.Time-w.written < clocksRepeatInterval {
		return
	}
	w.last, w.written = s, s.Time
	record.Clock(s)
}

func (w *clockWatcher) close() {
	if w.pid != 0 {
		w.watch.Close()
		w.pid = 0
	}
}

var (
	openWatch = remote.NewFunc("samples.watch", func(ctx context.Context, pid int) (remote.Ref[*vdso.Watch], error) {
		w, err := vdso.NewWatch(pid)
		if err != nil {
			return remote.Ref[*vdso.Watch]{}, err
		}
		return remote.Keep(ctx, w, w.Close), nil
	})
	lookAtClocks = remote.NewGetter("samples.clocks", (*vdso.Watch).Look)
)

func init() { remote.KnownErrors(vdso.ErrGone) }
