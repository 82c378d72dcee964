package sim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/nemesis"
)

// realFault runs the fault of real runs. That works for faults that only use the interfaces of the
// system and the cluster.
type realFault struct{ fault nemesis.Fault }

func (f *realFault) inject(l *lane, p history.PlannedFault, r *rand.Rand) (history.Evidence, error) {
	kind, err := nemesis.Find(p.Kind)
	if err != nil {
		return history.Evidence{}, err
	}
	if f.fault, err = kind.New(p); err != nil {
		return history.Evidence{}, err
	}
	return f.fault.Inject(l.timed(), l, r)
}

// heal retries until the fault is healed or its time is over. Healing twice does no harm.
func (f *realFault) heal(l *lane) (history.Evidence, error) {
	const again = 200 * time.Millisecond
	for until := l.now() + nemesis.HealTime; ; {
		e, err := f.fault.Heal(l.timed(), l)
		if err == nil || l.now() >= until || !l.sleep(again) {
			return e, err
		}
	}
}

// timed returns a context with the world's clock.
func (l *lane) timed() context.Context { return nemesis.On(context.Background(), l) }

// Now returns the world's time.
func (l *lane) Now() time.Duration { return l.now() }

// Sleep waits in virtual time.
func (l *lane) Sleep(d time.Duration) { l.sleep(d) }

// Bound returns a context with a timeout in virtual time.
func (l *lane) Bound(ctx context.Context, timeout time.Duration) context.Context {
	return bounded{ctx, l.cluster.world, earliest(ctx, l.now()+timeout)}
}

// bounded is a context with a deadline in virtual time.
type bounded struct {
	context.Context
	world *world
	end   time.Duration
}

// endKey is the key of a context's deadline in virtual time.
type endKey struct{}

// earliest returns the context's deadline or t, whichever comes first.
func earliest(ctx context.Context, t time.Duration) time.Duration {
	if end, ok := ctx.Value(endKey{}).(time.Duration); ok {
		return min(end, t)
	}
	return t
}

// Err returns an error after the deadline, or if the parent has ended.
func (b bounded) Err() error {
	if b.world.now >= b.end {
		return context.DeadlineExceeded
	}
	return b.Context.Err()
}

// Value returns the deadline for endKey, so that derived contexts have it, too.
func (b bounded) Value(key any) any {
	if key == (endKey{}) {
		return b.end
	}
	return b.Context.Value(key)
}

// orderTime is the timeout of one command to one node, in virtual time. A promotion waits on the
// node until the new voter has caught up.
const orderTime = 2 * time.Second

// electorate returns the cluster for faults on members and leaders.
func (l *lane) electorate() (harness.Electorate, error) {
	m, err := harness.Reconfigurable(l.orders)
	return harness.Electorate{Roster: l.Roster, System: m, Test: l.test, Machines: l, Believed: &l.believed}, err
}

// Membership returns the interface for faults that change the members.
func (l *lane) Membership() (nemesis.Membership, error) { return l.electorate() }

// Leadership returns the interface for faults that change the leader.
func (l *lane) Leadership() (nemesis.Leadership, error) { return l.electorate() }

// Lead waits for a leader, and returns its view.
func (l *lane) Lead(ctx context.Context) (history.View, error) {
	return l.leadAmong(ctx, slices.DeleteFunc(l.All(), l.internal))
}

// leadAmong is Lead for some of the nodes.
func (l *lane) leadAmong(ctx context.Context, nodes []harness.Node) (history.View, error) {
	const between = 50 * time.Millisecond
	for until := earliest(ctx, l.now()+leaderWait); l.now() < until; l.sleep(between) {
		if leader, ok := harness.LeaderOf(l.viewsOf(l.asker, nodes)); ok {
			return leader, nil
		}
	}
	return history.View{}, nemesis.ErrNoLeader
}

// CutLinks returns the links that are cut, each in one direction.
func (l *lane) CutLinks() (cut [][2]string) {
	for _, from := range l.All() {
		for _, to := range l.All() {
			on := l.cluster.world.net.links[[2]string{from.IP.String(), to.IP.String()}]
			if on != nil && slices.ContainsFunc(on.troubles, cuts) {
				cut = append(cut, [2]string{from.Name, to.Name})
			}
		}
	}
	return cut
}

func cuts(t trouble) bool {
	d, ok := t.(*disturbed)
	return ok && d.loss >= 1
}

// Wipe removes all data of a node that is down.
func (l *lane) Wipe(_ context.Context, node string) error {
	if l.machines[node].process != nil {
		return fmt.Errorf("wipe %s: it is running", node)
	}
	l.machines[node].disk.wipe()
	return nil
}

// wipe empties the disk.
func (d *disk) wipe() {
	d.root, d.undo = d.newFile(true), nil
	clear(d.dirty)
}

// Relaunch sets how a node will be started from now on.
func (l *lane) Relaunch(_ context.Context, node string, launch harness.Launch) error {
	m := l.machines[node]
	if m.process != nil {
		return errors.New("it is running, so it cannot be started")
	}
	m.relaunch(launch)
	return nil
}

// relaunch sets how the machine's program will be started from now on.
func (m *machine) relaunch(launch harness.Launch) {
	m.args, m.env = launch.Args, slices.Concat(m.always, launch.Env)
}
