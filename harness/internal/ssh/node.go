//go:build linux

package ssh

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"rift/harness/internal/host"
	"rift/internal/base/remote"
	"rift/internal/base/sched"
	"rift/nemesis"
	"rift/nemesis/lossyfs"
)

// node is a node as the harness sees it.
type node struct {
	host.Node
	machine         *machine
	disk            remote.Ref[*lossyfs.FS]
	process         atomic.Pointer[nemesis.Host] // nil while it is down
	exited          func(host.Exit)
	fetching        sync.Mutex
	reported        int      // exits; guarded by fetching
	log, assertions fileCopy // likewise
}

func (h *hosts) node(name string) (*node, error) {
	if n := h.nodes[name]; n != nil {
		return n, nil
	}
	return nil, fmt.Errorf("unknown node %q", name)
}

// Host uses cached state; the agent reports when a process exits.
func (h *hosts) Host(node string) (nemesis.Host, bool) {
	n := h.nodes[node]
	if n == nil {
		return nemesis.Host{}, false
	}
	if p := n.process.Load(); p != nil {
		return *p, true
	}
	return nemesis.Host{Machine: n.machine.Machine}, false
}

func (h *hosts) Start(ctx context.Context, node string) error {
	n, err := h.node(node)
	if err != nil {
		return err
	}
	p, err := startNode.Call(ctx, n.machine.site, node)
	if p == nil {
		return err
	}
	p.Machine = n.machine.Machine
	n.process.Store(p)
	h.background.Go(func() {
		if awaitEnd(h.running, n.machine, *p) == nil {
			n.process.CompareAndSwap(p, nil)
		}
	})
	return err
}

// startNode returns the node's process, or nil if none runs.
var startNode = remote.NewMethod("site.start", func(s *site, ctx context.Context, node string) (*nemesis.Host, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	err := s.hosts.Start(ctx, node)
	if p, up := s.hosts.Host(node); up {
		return &p, err
	}
	return nil, err
})

var awaitEnd = siteStep("site.await", func(s *site, ctx context.Context, h nemesis.Host) error {
	if p, err := host.OpenProcess(h.PID); err == nil {
		defer p.Close()
		_ = p.Wait(ctx) // the loop notices the end of the context
	}
	for {
		if now, _ := s.hosts.Host(h.Node); now.PID != h.PID {
			return nil
		}
		if !sched.Sleep(ctx, time.Millisecond) {
			return ctx.Err()
		}
	}
})

// Kill also fetches the rest of the log of a node that had already exited, which shows why.
func (h *hosts) Kill(ctx context.Context, node string) error {
	n, err := h.node(node)
	if err != nil {
		return err
	}
	p := n.process.Load()
	if err := killNode(ctx, n.machine, node); err != nil {
		return err
	}
	if p == nil {
		return n.fetchOutput(ctx)
	}
	n.process.CompareAndSwap(p, nil)
	return nil
}

var killNode = siteStep("site.kill", func(s *site, ctx context.Context, node string) error {
	return s.hosts.Kill(ctx, node)
})

func (h *hosts) Wipe(ctx context.Context, node string) error {
	n, err := h.node(node)
	if err != nil {
		return err
	}
	return wipeNode(ctx, n.machine, node)
}

var wipeNode = siteStep("site.wipe", func(s *site, ctx context.Context, node string) error {
	return s.hosts.Wipe(ctx, node)
})

func (h *hosts) Relaunch(ctx context.Context, node string, l host.Launch) error {
	n, err := h.node(node)
	if err != nil {
		return err
	}
	if l, err = h.install(ctx, n, l); err != nil {
		return fmt.Errorf("relaunch %s: %w", node, err)
	}
	return relaunchNode(ctx, n.machine, relaunchRequest{node, l})
}

type relaunchRequest struct {
	Node   string
	Launch host.Launch
}

var relaunchNode = siteStep("site.relaunch", func(s *site, ctx context.Context, r relaunchRequest) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.hosts.Relaunch(ctx, r.Node, r.Launch)
})

func (h *hosts) Exec(ctx context.Context, node string, command, env []string) ([]byte, error) {
	n, err := h.node(node)
	if err != nil {
		return nil, err
	}
	return execOnNode.Call(ctx, n.machine.site, execRequest{node, command, env})
}

type execRequest struct {
	Node         string
	Command, Env []string
}

var execOnNode = remote.NewMethod("site.exec", func(s *site, ctx context.Context, r execRequest) ([]byte, error) {
	return s.hosts.(host.Executor).Exec(ctx, r.Node, r.Command, r.Env)
})

func (h *hosts) RemoteDisk(node string) (remote.Ref[*lossyfs.FS], bool) {
	n := h.nodes[node]
	if n == nil || h.options.Disk.Model == "" {
		return remote.Ref[*lossyfs.FS]{}, false
	}
	return n.disk, true
}

var findDisk = remote.NewMethod("site.disk", func(s *site, ctx context.Context, node string) (remote.Ref[*lossyfs.FS], error) {
	return remote.Keep(ctx, s.hosts.(nemesis.Disks).Disk(node), nil), nil
})
