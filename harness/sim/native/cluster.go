//go:build linux && amd64

package native

import (
	"context"
	"net/netip"
	"slices"
	"sync"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/sim/internal/clock"
	"rift/harness/sim/internal/fault"
	"rift/harness/sim/internal/kernel"
	"rift/harness/sim/internal/link"
	"rift/internal/base/remote"
	"rift/internal/wire"
	"rift/nemesis"
	"rift/nemesis/packets"
)

// cluster is the cluster that faults see. It adds what real faults ask the kernel for. Its requests
// cannot fail, since the supervisor outlives the harness.
type cluster struct {
	*harness.Cluster
	throttled sync.Map // has the nodes that a cpu fault throttles
}

var _ interface {
	fault.ConnectionCluster
	nemesis.MessageTrapper
	nemesis.RequestTapper
	nemesis.ThreadHolder
	nemesis.FunctionTrapper
	nemesis.RareTrapper
} = (*cluster)(nil)

// NewFault returns the simulated form of a fault.
func (c *cluster) NewFault(p history.PlannedFault) (nemesis.Fault, error) {
	kind, err := nemesis.Find(p.Kind)
	if err != nil {
		return nil, err
	}
	real, err := kind.New(p) // it validates the arguments
	switch b := (fault.Base{Cluster: c, Planned: p}); {
	case err != nil:
		return nil, err
	case p.Args["mode"] == "message": // it needs only a trap
	case kind.Base == "cpu":
		return &slowdown{Base: b, throttled: &c.throttled}, nil
	case fault.Kinds[kind.Base] != nil:
		return fault.Kinds[kind.Base](b), nil
	case fault.ConnectionKinds[kind.Base] != nil:
		return fault.ConnectionKinds[kind.Base](b, c), nil
	}
	return real, nil
}

// Terminate asks a node to shut down.
func (c *cluster) Terminate(node string) { terminateNode.get(node, none{}) }

// PowerOff kills a node's processes, and silences its machine until its next start.
func (c *cluster) PowerOff(node string) { cutPower.get(node, none{}) }

// WrittenElsewhere lists the files outside its lossy disk that a node has written within some time.
func (c *cluster) WrittenElsewhere(node string, within time.Duration) []string {
	return listWritten.get(node, within)
}

// Listens reports whether a node accepts connections on its peer port.
func (c *cluster) Listens(node string) bool {
	h, _ := c.Host(node)
	return slices.Contains(listListeners.get(node, none{}), netip.AddrPortFrom(c.Peer(node).Addr(), h.Port))
}

// Runs returns the SHA-256 of a running node's program, or else the digest of its image.
func (c *cluster) Runs(node string) (program, image string) {
	v := readVersion.get(node, none{})
	return v.Program, v.Image
}

// CountFiles returns the number of files on a node's disk.
func (c *cluster) CountFiles(node string) int { return countFiles.get(node, none{}) }

// CutLinks returns the links that are cut, each in one direction.
func (c *cluster) CutLinks() [][2]string {
	cut, _ := listCuts.Call(context.Background(), world, none{})
	return cut
}

// Pause stops or resumes a node's processes.
func (c *cluster) Pause(node string, paused bool) { pauseNode.get(node, paused) }

// Clock returns the state of a node's clock.
func (c *cluster) Clock(node string) clock.State { return readClock.get(node, none{}) }

// Skew makes a node's clock follow a path.
func (c *cluster) Skew(node string, path *nemesis.ClockPath) { skewClock.get(node, path) }

// Disturb adds a disturbance to links.
func (c *cluster) Disturb(links [][2]string, d link.Disturbance) fault.Disturbed {
	set, _ := disturbLinks.Call(context.Background(), world, disturbRequest{links, d})
	return counted[*link.Set]{set, countSegments}
}

// CloseConnections closes the connections of a node with a peer.
func (c *cluster) CloseConnections(node, peer string, half bool) fault.Disturbed {
	return counted[kernel.Connections]{closeConnections.get(node, closeRequest{peer, half}), countConnections}
}

// counted is something that a fault has disturbed.
type counted[T any] struct {
	ref    remote.Ref[T]
	counts remote.Getter[T, [2]int]
}

func (d counted[T]) Counts() (seen, affected int) {
	counts, _ := d.counts.Get(d.ref)
	return counts[0], counts[1]
}

func (d counted[T]) Restore() { _ = d.ref.Close() }

// HoldThread holds the thread that makes the nth next call of a node.
func (c *cluster) HoldThread(node string, nth int) nemesis.HeldThread {
	return heldThread{holdThread.get(node, nth)}
}

type heldThread struct{ ref remote.Ref[*kernel.Hold] }

func (h heldThread) Thread() string {
	name, _ := nameThread.Get(h.ref)
	return name
}

func (h heldThread) Release() { _ = h.ref.Close() }

// TrapFunction sets a trap for a function of a node, or returns nil if it has no such function.
func (c *cluster) TrapFunction(node string, f nemesis.FunctionFilter) nemesis.FunctionTrap {
	ref, err := trapFunction.call(context.Background(), node, f)
	if err != nil {
		return nil
	}
	return functionTrap{ref}
}

type functionTrap struct {
	ref remote.Ref[*kernel.FunctionTrap]
}

func (t functionTrap) Await(ctx context.Context) (string, error) {
	return awaitFunction.Call(ctx, t.ref, none{})
}

func (t functionTrap) Release() bool {
	continued, _ := releaseFunction.Get(t.ref) // it has been released before
	_ = t.ref.Close()
	return continued
}

// TrapMessage sets a trap for a message of a node.
func (c *cluster) TrapMessage(node string, f nemesis.MessageFilter) nemesis.MessageTrap {
	return messageTrap{trapMessage.get(node, f)}
}

// TapRequests watches the requests that a node sends.
func (c *cluster) TapRequests(node string, services []netip.AddrPort) remote.Ref[*wire.Tap] {
	return tapRequests.get(node, services)
}

// ResetConnection resets both ends of a connection, and returns how many were open.
func (c *cluster) ResetConnection(one, other netip.AddrPort) int {
	ends, _ := resetConnection.Call(context.Background(), world, [2]netip.AddrPort{one, other})
	return ends
}

type messageTrap struct {
	ref remote.Ref[*kernel.MessageTrap]
}

func (t messageTrap) Await(ctx context.Context) (packets.Message, error) {
	return awaitMessage.Call(ctx, t.ref, none{})
}

func (t messageTrap) Waiting() int {
	if holds, _ := holdsMessage.Get(t.ref); holds {
		return 1
	}
	return 0
}

func (t messageTrap) Release() { _ = t.ref.Close() }
func (t messageTrap) Close()   { t.Release() }
