package cluster

import (
	"fmt"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"rift/node/internal/storage"
)

// An identity is a node's own ID and its cluster's. The cluster ID is replicated state, but a node
// needs it before it has any state, so it is also stored beside the log.
type identity struct {
	id     string
	name   atomic.Pointer[string]
	stable raft.StableStore
}

// loadIdentity reads the cluster's id from the stable store. configured, if not empty, must be the
// same.
func loadIdentity(id, configured string, stable raft.StableStore) (*identity, error) {
	known, err := stable.Get([]byte(storage.KeyCluster))
	if err != nil && err.Error() != storage.ErrNoRecord {
		return nil, fmt.Errorf("read the cluster ID: %w", err)
	}
	if len(known) > 0 && configured != "" && string(known) != configured {
		return nil, fmt.Errorf("the data directory belongs to cluster %q, but -cluster-id is %q", known, configured)
	}
	i := &identity{id: id, stable: stable}
	name := configured
	if len(known) > 0 {
		name = string(known)
	}
	i.name.Store(&name)
	return i, nil
}

// cluster returns the cluster's id, or "" as long as it is unknown.
func (i *identity) cluster() string { return *i.name.Load() }

// matches reports whether a peer with the given cluster ID may belong to this node's cluster.
func (i *identity) matches(cluster string) bool {
	own := i.cluster()
	return own == "" || cluster == "" || own == cluster
}

// assume sets the cluster's ID unless one is known. It does not store the ID.
func (i *identity) assume(cluster string) {
	if known := i.name.Load(); *known == "" {
		i.name.CompareAndSwap(known, &cluster)
	}
}

// learn notes the cluster's id as the replicated log has it. It fails if the node knew another one.
func (i *identity) learn(cluster string) error {
	if known := i.cluster(); known != "" && known != cluster {
		return fmt.Errorf("the replicated log belongs to cluster %q, but this node belongs to %q", cluster, known)
	}
	if err := i.stable.Set([]byte(storage.KeyCluster), []byte(cluster)); err != nil {
		return fmt.Errorf("store the cluster ID: %w", err)
	}
	i.name.Store(&cluster)
	return nil
}
