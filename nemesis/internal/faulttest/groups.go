package faulttest

import (
	"context"
	"fmt"
	"os"
	"testing"
	"time"

	"rift/harness/need"
	"rift/nemesis/cgroup"
	"rift/nemesis/internal/proc"
)

// NewGroupCluster is a process cluster whose nodes have control groups.
func NewGroupCluster(t *testing.T, n int) *ProcessCluster {
	t.Helper()
	above := fmt.Sprintf("/nemesis-test-%d", os.Getpid())
	c := &ProcessCluster{t: t, Leads: "n2", program: "parent", Programs: make(map[string]*IdleNode), Groups: above}
	for i := range n {
		c.Programs[fmt.Sprintf("n%d", i+1)] = nil
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
		defer cancel()
		for _, node := range c.Nodes() {
			g := c.Group(node)
			if _, err := g.Clear(ctx); err != nil {
				t.Error(err)
			}
			_ = c.Kill(ctx, node) // reaps it
			Check(t, g.Remove(ctx))
		}
		g, err := cgroup.Open(above)
		Check(t, err)
		Check(t, g.Remove(ctx))
	})
	for _, node := range c.Nodes() {
		need.Machine(t, c.Group(node).Make())
		Check(t, c.Start(t.Context(), node))
	}
	// The nodes share the weight of this group. With that of one process, they could not reach a
	// CPU limit on a busy machine.
	g, err := cgroup.Open(above)
	Check(t, err)
	Check(t, g.SetCPUWeight(100))
	return c
}

// Group is a node's control group.
func (c *ProcessCluster) Group(node string) cgroup.Group {
	g, err := cgroup.Open(c.Groups + "/" + node)
	Check(c.t, err)
	return g
}

// join moves a node's processes into its control group.
func (c *ProcessCluster) join(node string) error {
	h, _ := c.Host(node)
	pids, err := proc.Family(h.PID)
	if err != nil {
		return err
	}
	for _, pid := range pids {
		if err := c.Group(node).Join(pid); err != nil {
			return err
		}
	}
	return nil
}
