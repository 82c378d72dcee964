//go:build linux

package ssh

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"strings"
	"sync"

	"rift/harness/history"
	"rift/harness/internal/host"
	"rift/internal/base/lists"
	"rift/internal/base/remote"
	"rift/internal/base/remote/sshconn"
	"rift/internal/base/sched"
)

// hosts runs nodes on the machines of agents, in turn: n1 on the first, n2 on the second.
type hosts struct {
	host.Exits

	options    host.Options
	machines   []*machine
	containers bool
	nodes      map[string]*node // fixed after Create
	subnet     netip.Prefix
	lost       chan error

	running    context.Context // of the background work
	stop       context.CancelFunc
	background sync.WaitGroup
}

// machine is a machine as the harness sees it.
type machine struct {
	sshconn.Agent
	site remote.Ref[*site]
	info siteInfo

	copying sync.Mutex
	copied  map[string]bool // paths there
}

// New returns hosts on the agents' machines. It takes ownership of the agents, even if it fails.
func New(ctx context.Context, o host.Options, agents []sshconn.Agent) (host.Hosts, error) {
	h := &hosts{options: o, nodes: make(map[string]*node), lost: make(chan error, len(agents))}
	h.running, h.stop = context.WithCancel(context.Background())
	for _, a := range agents {
		h.machines = append(h.machines, &machine{Agent: a, copied: make(map[string]bool)})
		h.background.Go(func() {
			select {
			case <-a.Done():
				h.lost <- fmt.Errorf("lost machine %w", a.Err())
			case <-h.running.Done():
			}
		})
	}
	if err := h.each(func(_ int, m *machine) (err error) {
		m.site, err = openSite.Call(ctx, m.Machine, o.Disk)
		return err
	}); err != nil {
		return nil, errors.Join(err, h.Close(ctx))
	}
	return h, nil
}

// each calls do for all machines concurrently.
func (h *hosts) each(do func(i int, m *machine) error) error {
	return sched.Each(context.Background(), len(h.machines), func(i int) error { return do(i, h.machines[i]) })
}

func (h *hosts) Kind() string { return Kind }

// Lost receives an error for each machine whose connection breaks before Close.
func (h *hosts) Lost() <-chan error { return h.lost }

func (h *hosts) Create(ctx context.Context, names []string) (nodes []host.Node, err error) {
	overlay, err := h.planOverlay(ctx, names)
	if err != nil {
		return nil, err
	}
	if err := h.each(func(i int, m *machine) (err error) {
		r := createRequest{Containers: h.containers, Overlay: overlay}
		for r.Overlay.Self = i; i < len(names); i += len(h.machines) {
			r.Names = append(r.Names, names[i])
		}
		m.info, err = createNodes.Call(ctx, m.site, r)
		return err
	}); err != nil {
		return nil, err
	}
	if err := h.joinOverlay(ctx, overlay); err != nil {
		return nil, err
	}
	for i, name := range names {
		m := h.machines[i%len(h.machines)]
		n := &node{Node: m.info.Nodes[i/len(h.machines)], machine: m, exited: h.Exited}
		n.log = fileCopy{options: h.options, name: host.LogPath("", name)}
		n.assertions = fileCopy{options: h.options, name: filepath.Join(history.AssertionsDir, name+".jsonl")}
		if n.disk, err = findDisk.Call(ctx, m.site, name); err != nil {
			return nil, err
		}
		h.nodes[name], nodes = n, append(nodes, n.Node)
		h.background.Go(func() { n.followOutput(h.running) })
	}
	return nodes, nil
}

func (h *hosts) Prepare(ctx context.Context, launches map[string]host.Launch) error {
	return h.each(func(_ int, m *machine) error {
		r := prepareRequest{make(map[string]host.Launch), make(map[string][]string)}
		for name, launch := range launches {
			n, err := h.node(name)
			if err != nil {
				return err
			}
			if n.machine != m {
				r.Others[name] = launch.Names
			} else if r.Launches[name], err = h.install(ctx, n, launch); err != nil {
				return fmt.Errorf("prepare %s: %w", name, err)
			}
		}
		return prepareNodes(ctx, m, r)
	})
}

// Describe returns the nodes, engine and kernel of each machine.
func (h *hosts) Describe() map[string]string {
	about := make(map[string]string)
	for _, m := range h.machines {
		facts := lists.Map(m.info.Nodes, func(n host.Node) string { return n.Name })
		facts = append(facts, m.info.About["engine"], "kernel "+m.info.About["kernel"])
		about["machine "+m.Name()] = strings.Join(facts, ", ")
	}
	host.NewDisks(h.options).Describe(about)
	return about
}

// Close stops the nodes, fetches the rest of their logs, and stops the agents. The agent on a lost
// machine cleans up by itself.
func (h *hosts) Close(ctx context.Context) error {
	h.stop()
	h.background.Wait()
	err := h.each(func(_ int, m *machine) (err error) {
		if m.Err() != nil {
			_ = m.Close() // it would only repeat Lost's error
			return nil
		}
		if m.site.Machine() != nil {
			err = stopSite.Do(m.site)
		}
		for _, n := range h.nodes {
			if n.machine == m {
				err = errors.Join(err, n.fetchOutput(ctx))
			}
		}
		return errors.Join(err, m.Close())
	})
	for _, n := range h.nodes {
		err = errors.Join(err, n.closeOutput())
	}
	return err
}
