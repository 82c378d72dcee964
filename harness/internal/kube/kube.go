//go:build linux

package kube

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"sync"
	"time"

	"rift/harness/history"
	"rift/harness/internal/host"
	"rift/harness/internal/podagent"
	"rift/internal/base/container/kubectl"
	"rift/internal/base/container/selfimage"
	"rift/internal/base/remote"
)

// requestTime is the timeout for requests that have no other.
const requestTime = 15 * time.Second

// Hosts runs nodes as pods. It is safe for concurrent use once Prepare has returned.
type Hosts struct {
	host.Exits

	options host.Options
	image   string // of this program
	api     *kubectl.Client
	about   map[string]string
	spec    host.Pods
	lease   *lease // nil until Prepare
	nodes   []*node

	running    context.Context // ends with Close, or with the error that fails the run
	stop       context.CancelCauseFunc
	lost       chan error // receives that error
	background sync.WaitGroup

	mu        sync.Mutex
	changed   chan struct{}   // closed and replaced at each change of pods and nodes
	pods      []kubectl.Pod   // all of the namespace
	events    []kubectl.Event // likewise
	following bool            // whether nodes have been given their pods
	record    func(history.ClusterEvent)
	restarted func(ctx context.Context, node string)

	agentsMu sync.Mutex
	agents   map[string]func() (*remote.Machine, error) // by machine; the first call connects
}

// New connects to the cluster, and checks that the namespace exists. It creates nothing there.
func New(ctx context.Context, o host.Options, k history.Namespace) (_ host.Hosts, err error) {
	if k.Image == "" {
		if k.Image, err = selfimage.Name(); err != nil {
			return nil, err
		}
	}
	if err := os.MkdirAll(o.Data, 0o755); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	api, err := kubectl.Open(ctx, k.Context, k.Name, filepath.Join(o.Data, "kubectl"))
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(o.Data))
	}
	h := &Hosts{
		options: o, image: k.Image, api: api,
		lost: make(chan error, 1), changed: make(chan struct{}), agents: make(map[string]func() (*remote.Machine, error)),
		record: func(history.ClusterEvent) {}, restarted: func(context.Context, string) {},
	}
	h.running, h.stop = context.WithCancelCause(context.Background())
	context.AfterFunc(h.running, func() { h.lost <- context.Cause(h.running) })
	if err := h.greet(ctx); err != nil {
		return nil, errors.Join(err, h.Close(ctx))
	}
	return h, nil
}

func (h *Hosts) greet(ctx context.Context) error {
	version, err := h.api.Version(ctx)
	if err != nil {
		return fmt.Errorf("the cluster of context %s does not respond (see `kubectl version`): %w", h.api.Context, err)
	}
	h.about = map[string]string{"kubernetes": version, "context": h.api.Context, "namespace": h.api.Namespace}
	// The user may lack permission to ask.
	if err := h.api.Get(ctx, h.api.Path("v1"), nil); kubectl.Code(err) == http.StatusNotFound {
		return fmt.Errorf("context %s has no namespace %q; run `kubectl create namespace %[2]s`", h.api.Context, h.api.Namespace)
	}
	return nil
}

// Kind returns "kubernetes".
func (*Hosts) Kind() string { return history.Kubernetes }

// Create gives each node the address on this machine at which clients reach it.
func (h *Hosts) Create(_ context.Context, names []string) (nodes []host.Node, _ error) {
	for i, name := range names {
		n := &node{name: name, local: localAddress(h.options.Tag, i)}
		h.nodes = append(h.nodes, n)
		nodes = append(nodes, host.Node{Name: name, IP: n.local, DNS: h.referencePod(name), Data: podagent.Data})
	}
	return nodes, nil
}

// Bridge returns "": no single bridge joins the pods.
func (*Hosts) Bridge() string { return "" }

// Gateway returns the address to which clients bind.
func (*Hosts) Gateway() netip.Addr { return netip.AddrFrom4([4]byte{127, 0, 0, 1}) }

// HealTime returns how long a fault may take to heal. The kubelet delays a restart by up to five
// minutes.
func (*Hosts) HealTime() time.Duration { return 6 * time.Minute }

// Lost receives an error if an agent or the lease is lost.
func (h *Hosts) Lost() <-chan error { return h.lost }

// Describe returns where the nodes run, and their images.
func (h *Hosts) Describe() map[string]string {
	h.mu.Lock()
	defer h.mu.Unlock()
	about := maps.Clone(h.about)
	for _, n := range h.nodes {
		container := n.pod.Container(h.spec.Container)
		about["image "+container.Image] = container.ImageID
		about["pod of "+n.name] = fmt.Sprintf("%s on %s at %s", n.pod.Name, n.pod.Spec.NodeName, n.pod.Status.PodIP)
	}
	host.NewDisks(h.options).Describe(about)
	return about
}

// Close stops the agents, and waits until all of the run's objects are gone or ctx is done.
func (h *Hosts) Close(ctx context.Context) error {
	if h.options.Disk.Model != "" {
		for _, n := range h.nodes {
			_ = h.Kill(ctx, n.name) // deleting the pod would kill it too, but after its disk is gone
		}
	}
	h.stop(nil)
	h.background.Wait()
	err := h.closeAgents()
	if h.lease != nil {
		if slow := h.lease.end(ctx); slow != nil { // no reason to lose the verdict
			h.options.Log.Warn("the run's objects still exist; Kubernetes will remove them", "job", h.lease.Name, "error", slow)
		}
	}
	return errors.Join(err, h.api.Close(), os.RemoveAll(h.options.Data))
}

// change calls f with the lock held, and wakes the callers of await.
func (h *Hosts) change(f func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	f()
	close(h.changed)
	h.changed = make(chan struct{})
}

// await calls done with the lock held, now and after each change, until it returns true or an
// error.
func (h *Hosts) await(ctx context.Context, done func() (bool, error)) error {
	for {
		h.mu.Lock()
		ok, err := done()
		changed := h.changed
		h.mu.Unlock()
		if ok || err != nil {
			return err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		case <-h.running.Done():
			return context.Cause(h.running)
		}
	}
}
