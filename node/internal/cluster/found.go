package cluster

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"rift/node/internal/config"
	"rift/node/internal/kv"
	"rift/node/internal/storage"
)

// A node without data cannot tell a first start from the loss of its disk. So it never founds a
// cluster by itself: it waits until a leader admits it, or until an operator calls Init.

// A Founding is the result of Init.
type Founding struct {
	Cluster string `json:"cluster"` // the cluster's ID; empty if the node is still learning it
	Founded bool   `json:"founded"` // false if the cluster existed already
}

// Init makes this node the only member of a new cluster. It changes nothing if this node, or a node
// at an address of -join, already belongs to a cluster. It fails unless all those nodes respond,
// and if a member of a cluster has contacted this node.
func (n *Node) Init(ctx context.Context) (Founding, error) {
	if !n.founding.CompareAndSwap(false, true) {
		return Founding{}, kv.Definite(kv.CodeUnreachable, "another request is founding the cluster")
	}
	defer n.founding.Store(false)
	if !n.waiting() {
		return Founding{Cluster: n.identity.cluster()}, nil
	}
	if n.config.Learner {
		return Founding{}, kv.Definite(kv.CodeOperationRefused, "a node that was started with -learner cannot found a cluster")
	}
	ctx, cancel := context.WithTimeout(ctx, n.patience())
	defer cancel()
	var unsure error
	for _, address := range n.joinAddresses() {
		var other Status
		switch err := n.peers.Call(ctx, http.MethodGet, address, "/v1/status", nil, &other); {
		case err != nil:
			unsure = kv.Definite(kv.CodeUnreachable, "cannot check that the node at %s belongs to no cluster: %v", address, err)
		case other.Term > 0:
			return Founding{Cluster: other.Cluster}, nil
		case other.Founding && other.ID != n.config.ID:
			unsure = kv.Definite(kv.CodeUnreachable, "%s is founding the cluster", other.ID)
		}
	}
	if unsure != nil {
		return Founding{}, unsure
	}
	err := n.found()
	if errors.Is(err, errCalled) {
		return Founding{}, kv.Definite(kv.CodeOperationRefused, "%s", n.errWaiting().Message)
	}
	if errors.Is(err, raft.ErrCantBootstrap) { // a leader has admitted this node meanwhile
		return Founding{Cluster: n.identity.cluster()}, nil
	}
	if err != nil {
		return Founding{}, kv.Indefinite(kv.CodeStorage, "found a cluster: %v", err)
	}
	return Founding{Cluster: n.identity.cluster(), Founded: true}, nil
}

// Listen gives an existing cluster the time to contact a node that has just started without data.
// Without -join, nothing else reveals that cluster to Init. It may have to elect a leader first.
func (n *Node) Listen(ctx context.Context) error {
	if !n.waiting() || len(n.joinAddresses()) > 0 {
		return nil
	}
	select {
	case <-n.stream.called:
	case <-time.After(time.Until(n.started.Add(n.patience()))):
	case <-ctx.Done():
		return kv.Definite(kv.CodeTimeout, "this node is still listening for members of an existing cluster")
	}
	return nil
}

// errCalled means that an existing cluster takes this node for a member.
var errCalled = errors.New("a member of a cluster has contacted this node")

// chooseID gives the node the ID of a new cluster, unless an existing cluster has come first.
func (n *Node) chooseID() error {
	n.stream.choosing.Lock()
	defer n.stream.choosing.Unlock()
	switch {
	case n.stream.hasAdmission(0) && !n.vouched():
		return raft.ErrCantBootstrap
	case n.stream.caller.Load() != nil:
		return errCalled
	}
	n.identity.assume(config.NewClusterID())
	return nil
}

// found stores the ID and the first configuration of a new cluster.
func (n *Node) found() error {
	if err := n.chooseID(); err != nil {
		return err
	}
	if err := n.identity.learn(n.identity.cluster()); err != nil {
		n.Fail(err)
		return err
	}
	self := raft.Server{ID: raft.ServerID(n.config.ID), Address: n.transport.LocalAddr()}
	// Raft finishes the bootstrap even if the caller gives up, and the admission must follow it.
	if err := settle(n.ctx, n.raft.BootstrapCluster(raft.Configuration{Servers: []raft.Server{self}})); err != nil {
		return err
	}
	n.stream.admit()
	n.logger.Info("founded a cluster", "cluster", n.identity.cluster())
	return nil
}

// waiting reports whether this node belongs to no cluster yet.
func (n *Node) waiting() bool { return n.raft.CurrentTerm() == 0 }

// joinAddresses returns the addresses of -join, without this node's own.
func (n *Node) joinAddresses() []string {
	return slices.DeleteFunc(slices.Clone(n.config.Join), func(address string) bool { return address == n.config.HTTPAddr })
}

// errWaiting returns the error of a node that belongs to no cluster, with the operator's next step.
func (n *Node) errWaiting() *kv.Error {
	if caller := n.stream.caller.Load(); caller != nil {
		return kv.Definite(kv.CodeNoLeader, "this node has no data, and cannot found a cluster because %q of the cluster %q has contacted it: "+
			"to rejoin, run the node with the other members' HTTP addresses in -join; "+
			"if that cluster is obsolete, stop its nodes and restart this one", caller.ID, caller.Cluster)
	}
	join := "to join an existing one, restart the node with -join"
	if len(n.joinAddresses()) > 0 {
		join = "otherwise it joins through the addresses of -join"
	}
	return kv.Definite(kv.CodeNoLeader, "this node has no data and belongs to no cluster: to found a new cluster, run 'node init %s' once; %s",
		n.config.HTTPAddr, join)
}

// withoutFirstTerm hides term 1 when Raft checks for existing state. A bootstrap stores that term
// before its log entry, so a crash in between would leave a node that can neither bootstrap nor
// elect itself. Nothing is lost by starting over, since the first election is in term 2.
type withoutFirstTerm struct{ raft.StableStore }

// GetUint64 returns 0 in place of term 1.
func (s withoutFirstTerm) GetUint64(key []byte) (uint64, error) {
	v, err := s.StableStore.GetUint64(key)
	if string(key) == storage.KeyTerm && v == 1 {
		v = 0
	}
	return v, err
}
