package harness

import (
	"context"
	"net/netip"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/base/sched"
)

// Dependencies lists the nodes that faults spare, but whose links they disturb.
func (c *Cluster) Dependencies() []string {
	return lists.Filter(namesOf(c.nodes), c.test.IsDependency)
}

// ObjectStore returns the address of the S3 service, or the zero value if there is none.
func (c *Cluster) ObjectStore() netip.Addr {
	return lists.First(c.nodes, func(n Node) bool { return c.test.IsObjectStore(n.Name) }).IP
}

// saveStorage writes where the nodes have kept their data, if other roles could have done that.
func (r *run) saveStorage(ctx context.Context) error {
	if len(r.Test.Exempt) == 0 || r.cluster.Roster == nil {
		return nil
	}
	ctx, cancel := sched.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	return r.save(history.StorageFile, r.faults.Storage(ctx))
}
