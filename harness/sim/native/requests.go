//go:build linux && amd64

package native

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"rift/harness/internal/host"
	"rift/harness/sim/internal/clock"
	"rift/harness/sim/internal/kernel"
	"rift/harness/sim/internal/link"
	"rift/internal/base/lists"
	"rift/internal/base/remote"
	"rift/internal/base/sched"
	"rift/internal/wire"
	"rift/nemesis"
	"rift/nemesis/lossyfs"
	"rift/nemesis/packets"
)

// This file has the requests that the harness makes of the supervisor.

type (
	none          = remote.None
	supervisorKey struct{}
)

// onWorld declares a request.
func onWorld[A, R any](name string, f func(context.Context, *supervisor, A) (R, error)) remote.Func[A, R] {
	return remote.NewFunc("sim."+name, func(ctx context.Context, arg A) (R, error) {
		return f(ctx, ctx.Value(supervisorKey{}).(*supervisor), arg)
	})
}

// A nodeRequest is a request that concerns one node.
type nodeRequest[A, R any] struct{ remote.Func[nodeArg[A], R] }

type nodeArg[A any] struct {
	Node string
	Arg  A
}

// onNode declares such a request.
func onNode[A, R any](name string, f func(context.Context, *node, A) (R, error)) nodeRequest[A, R] {
	return nodeRequest[A, R]{onWorld(name, func(ctx context.Context, s *supervisor, a nodeArg[A]) (result R, err error) {
		if n := s.node(a.Node); n != nil {
			return f(ctx, n, a.Arg)
		}
		return result, fmt.Errorf("unknown node %q", a.Node)
	})}
}

func (r nodeRequest[A, R]) call(ctx context.Context, node string, arg A) (R, error) {
	return r.Call(ctx, world, nodeArg[A]{node, arg})
}

// get makes a request that fails only for an unknown node, and then returns the zero value.
func (r nodeRequest[A, R]) get(node string, arg A) R {
	result, _ := r.call(context.Background(), node, arg)
	return result
}

// do makes a request without a result.
func (r nodeRequest[A, R]) do(ctx context.Context, node string, arg A) error {
	_, err := r.call(ctx, node, arg)
	return err
}

func (s *supervisor) node(name string) *node {
	return lists.First(s.nodes, func(n *node) bool { return n.Name == name })
}

// address returns the address of a node, or that of the clients.
func (s *supervisor) address(name string) netip.Addr {
	if n := s.node(name); n != nil {
		return n.IP
	}
	return clientAddress
}

type execRequest struct{ Command, Env []string }

// The requests of Hosts.
var (
	setOrigin = onWorld("origin", func(_ context.Context, s *supervisor, now time.Duration) (none, error) {
		s.origin, s.begun = s.world.Now()-now, true
		return none{}, nil
	})
	allowHolds = onWorld("allow-holds", func(_ context.Context, s *supervisor, allowed bool) (none, error) {
		if !allowed {
			s.world.EndHolds()
		} else if err := s.world.BeginHolds(); err != nil {
			s.world.Fail(err)
		}
		return none{}, nil
	})
	reportFailure = onWorld("fail", func(_ context.Context, s *supervisor, text string) (none, error) {
		s.failed = errors.New(text)
		return none{}, nil
	})
	describeDisks = onWorld("disks", func(_ context.Context, s *supervisor, _ none) (host.DiskOptions, error) {
		return host.DiskOptions{Model: s.Test.Disk, DurableAfter: time.Duration(s.Test.DurableAfter)}, nil
	})
	createNode = onWorld("create", func(_ context.Context, s *supervisor, name string) (host.Node, error) {
		n, err := s.addNode(name)
		if err != nil {
			return host.Node{}, fmt.Errorf("create %s: %w", name, err)
		}
		return n.Node, nil
	})
	nodeDisk = onNode("disk", func(ctx context.Context, n *node, _ none) (disk remote.Ref[*lossyfs.FS], _ error) {
		if n.disk == nil {
			return disk, errors.New("it has no lossy disk")
		}
		return remote.Keep(ctx, n.disk, nil), nil
	})
	relaunchNode = onNode("relaunch", func(_ context.Context, n *node, l host.Launch) (none, error) { return none{}, n.relaunch(l) })
	startNode    = onNode("start", func(ctx context.Context, n *node, _ none) (none, error) { return none{}, n.startWithJobs(ctx) })
	wipeNode     = onNode("wipe", func(_ context.Context, n *node, _ none) (none, error) { return none{}, n.wipe() })
	nodeRuns     = onNode("runs", func(_ context.Context, n *node, _ none) (bool, error) { return n.process != nil, nil })
	describeHang = onNode("hang", func(_ context.Context, n *node, _ none) (string, error) { return n.noteHang(), nil })
	killNode     = onNode("kill", func(_ context.Context, n *node, _ none) ([]host.Exit, error) {
		n.machine.Kill()
		return n.takeExits(), nil
	})
	cutPower = onNode("power", func(_ context.Context, n *node, _ none) (none, error) {
		n.machine.PowerOff()
		return none{}, nil
	})
	listWritten = onNode("written", func(_ context.Context, n *node, within time.Duration) ([]string, error) {
		return n.machine.WrittenElsewhere(within), nil
	})
	terminateNode = onNode("terminate", func(_ context.Context, n *node, _ none) (none, error) {
		if n.process != nil {
			n.process.Signal(n.launch.StopSignal())
		}
		return none{}, nil
	})
	execOnNode = onNode("exec", func(ctx context.Context, n *node, r execRequest) ([]byte, error) {
		return n.exec(ctx, r.Command, r.Env)
	})
	readSDK = onNode("sdk", func(_ context.Context, n *node, pattern string) ([]byte, error) {
		return assertions.ReadSDK(n.Name, pattern), nil
	})
	listListeners = onNode("listening", func(_ context.Context, n *node, _ none) ([]netip.AddrPort, error) {
		all := n.machine.Listening()
		for i, at := range all {
			if at.Addr().IsUnspecified() {
				all[i] = netip.AddrPortFrom(n.IP, at.Port())
			}
		}
		return all, nil
	})
)

// The requests of faults on processes and clocks.
var (
	pauseNode = onNode("pause", func(_ context.Context, n *node, paused bool) (none, error) {
		n.machine.Pause(paused)
		return none{}, nil
	})
	readClock = onNode("clock", func(_ context.Context, n *node, _ none) (clock.State, error) {
		return n.machine.Clock.At(n.supervisor.world.Now()), nil
	})
	countSyncs = onNode("syncs", func(_ context.Context, n *node, _ none) (int, error) {
		return n.machine.Syncs(), nil
	})
	skewClock = onNode("skew", func(_ context.Context, n *node, path *nemesis.ClockPath) (none, error) {
		n.machine.Skew(path)
		return none{}, nil
	})
	holdThread = onNode("hold", func(ctx context.Context, n *node, nth int) (remote.Ref[*kernel.Hold], error) {
		h := n.machine.HoldThread(nth)
		return keep(ctx, h, h.Release), nil
	})
	nameThread   = remote.NewGetter("sim.held", func(h *kernel.Hold) (string, error) { return h.Thread, nil })
	trapFunction = onNode("function", func(ctx context.Context, n *node, f nemesis.FunctionFilter) (trap remote.Ref[*kernel.FunctionTrap], _ error) {
		t := n.machine.TrapFunction(f)
		if t == nil {
			return trap, errors.New("it has no such function")
		}
		return keep(ctx, t, func() { t.Release() }), nil
	})
	awaitFunction = remote.NewMethod("sim.entered", func(t *kernel.FunctionTrap, ctx context.Context, _ none) (string, error) {
		if !sched.Wait(ctx, t.Caught) {
			return "", ctx.Err()
		}
		return t.Function, nil
	})
	releaseFunction = remote.NewGetter("sim.continue", func(t *kernel.FunctionTrap) (bool, error) { return t.Release(), nil })
	throttle        = onNode("throttle", func(ctx context.Context, n *node, share float64) (remote.Ref[*kernel.Throttle], error) {
		t := n.machine.Throttle(share)
		return keep(ctx, t, t.Release), nil
	})
	countStops = remote.NewGetter("sim.stops", func(t *kernel.Throttle) (int, error) { return t.Stops, nil })
)

// keep keeps a value for the harness, which calls release by closing it.
func keep[T any](ctx context.Context, v T, release func()) remote.Ref[T] {
	return remote.Keep(ctx, v, func() error {
		release()
		return nil
	})
}

type disturbRequest struct {
	Links       [][2]string
	Disturbance link.Disturbance
}

type closeRequest struct {
	Peer string
	Half bool
}

// The requests of faults on the network.
var (
	disturbLinks = onWorld("disturb", func(ctx context.Context, s *supervisor, r disturbRequest) (remote.Ref[*link.Set], error) {
		set := new(link.Set)
		for _, l := range r.Links {
			set.Add(s.world.Link(s.address(l[0]), s.address(l[1])), r.Disturbance)
		}
		return keep(ctx, set, set.Restore), nil
	})
	countSegments = remote.NewGetter("sim.segments", func(s *link.Set) ([2]int, error) {
		seen, affected := s.Counts()
		return [2]int{seen, affected}, nil
	})
	listCuts = onWorld("cuts", func(_ context.Context, s *supervisor, _ none) (cut [][2]string, _ error) {
		for _, from := range s.nodes {
			for _, to := range s.nodes {
				if s.world.Link(from.IP, to.IP).Cut() {
					cut = append(cut, [2]string{from.Name, to.Name})
				}
			}
		}
		return cut, nil
	})
	closeConnections = onNode("close", func(ctx context.Context, n *node, r closeRequest) (remote.Ref[kernel.Connections], error) {
		all := n.machine.ConnectionsTo(n.supervisor.address(r.Peer))
		all.Close(r.Half)
		return keep(ctx, all, func() { all.Close(false) }), nil
	})
	countConnections = remote.NewGetter("sim.closed", func(all kernel.Connections) ([2]int, error) {
		return [2]int{len(all), all.Noticed()}, nil
	})
	trapMessage = onNode("trap", func(ctx context.Context, n *node, f nemesis.MessageFilter) (remote.Ref[*kernel.MessageTrap], error) {
		t := n.machine.TrapMessage(f)
		return keep(ctx, t, t.Release), nil
	})
	awaitMessage = remote.NewMethod("sim.caught", func(t *kernel.MessageTrap, ctx context.Context, _ none) (packets.Message, error) {
		if !sched.Wait(ctx, t.Caught) {
			return packets.Message{}, ctx.Err()
		}
		return t.Message, nil
	})
	tapRequests = onNode("tap", func(ctx context.Context, n *node, services []netip.AddrPort) (remote.Ref[*wire.Tap], error) {
		return keep(ctx, n.machine.Tap(services), n.machine.Untap), nil
	})
	resetConnection = onWorld("reset", func(_ context.Context, s *supervisor, ends [2]netip.AddrPort) (int, error) {
		return s.world.Reset(ends[0], ends[1]), nil
	})
	holdsMessage = remote.NewGetter("sim.holds", func(t *kernel.MessageTrap) (bool, error) { return t.Holds(), nil })
)
