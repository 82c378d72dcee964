package cluster

import (
	"fmt"

	"github.com/hashicorp/raft"

	"rift/node/internal/config"
	"rift/node/internal/storage"
)

// found makes this node the only member of a new cluster.
func (n *Node) found(c *raft.Config, logs raft.LogStore, stable raft.StableStore) error {
	if n.identity.cluster() == "" {
		if err := n.identity.learn(config.NewClusterID()); err != nil {
			return err
		}
	}
	self := raft.Server{ID: c.LocalID, Address: n.transport.LocalAddr()}
	err := raft.BootstrapCluster(c, logs, withoutFirstTerm{stable}, n.storage.Snapshots, n.transport, raft.Configuration{Servers: []raft.Server{self}})
	if err != nil {
		return fmt.Errorf("bootstrap a cluster: %w", err)
	}
	n.logger.Info("bootstrapped a cluster", "cluster", n.identity.cluster())
	return nil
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
