package clocks

import (
	"context"
	"maps"
	"slices"
	"time"

	"rift/internal/base/remote"
	"rift/internal/base/sched"
	"rift/nemesis/internal/fault"
	"rift/nemesis/vdso"
)

// skewerOn returns the fault's skewer on a machine, and starts one if there is none.
func (f *clock) skewerOn(ctx context.Context, c fault.Cluster, m *remote.Machine) (remote.Ref[*skewer], error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if k, ok := f.skewers[m]; ok {
		return k, nil
	}
	if m == nil {
		here := &skewer{timetable: &f.timetable, host: c.Host, report: f.reportStep, applied: make(chan struct{})}
		here.watchPrograms(f.listen)
		f.skewers[m] = remote.Keep(ctx, here, here.close)
		return f.skewers[m], nil
	}
	now, err := vdso.Now()
	if err != nil {
		return remote.Ref[*skewer]{}, err
	}
	k, err := newAgentSkewer.Call(ctx, m, skewerSpec{f.courses, now - f.began})
	if err != nil {
		return k, err
	}
	f.skewers[m] = k
	f.background.Go(func() { relaySteps(f.running, k, f.reportStep) })
	return k, nil
}

// eachSkewer does something to all skewers side by side.
func (f *clock) eachSkewer(do func(remote.Ref[*skewer]) error) error {
	f.mu.Lock()
	all := slices.Collect(maps.Values(f.skewers))
	f.mu.Unlock()
	return sched.Each(context.Background(), len(all), func(i int) error { return do(all[i]) })
}

// add registers a running node with the skewer on its machine.
func (f *clock) add(ctx context.Context, c fault.Cluster, node string) error {
	h, up := c.Host(node)
	k, err := f.skewerOn(ctx, c, h.Machine)
	if up && err == nil {
		_, err = addHost.Call(ctx, k, h)
	}
	return err
}

// execDelay returns the time from a node's exec until it was skewed; 0 if it is not known.
func (f *clock) execDelay(ctx context.Context, c fault.Cluster, node string) (delay time.Duration) {
	h, _ := c.Host(node)
	if k, err := f.skewerOn(ctx, c, h.Machine); err == nil {
		delay, _ = execDelay.Call(ctx, k, h.PID)
	}
	return delay
}
