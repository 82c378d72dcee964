//go:build linux

package ssh

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"rift/harness/history"
	"rift/harness/internal/bridge"
	"rift/harness/internal/docker"
	"rift/harness/internal/host"
	"rift/harness/internal/local"
	"rift/harness/internal/tags"
	"rift/internal/base/remote"
)

// site is the part of a cluster that is on one machine. It lives in that machine's agent, and has a
// tag of its own, so that a sweep there knows whether it is alive.
type site struct {
	owner   *tags.Owner
	options host.Options
	hosts   host.Hosts // nil before create

	// Calls that make something hold it for reading, so that stop removes that, too.
	mu      sync.RWMutex
	stopped bool
	images  []string // that were copied here for the run

	exiting sync.Mutex
	exits   []siteExit
}

var (
	openSite     = remote.NewFunc("site.open", newSite)
	createNodes  = remote.NewMethod("site.create", (*site).create)
	tryOverlay   = siteStep("site.try", func(s *site, ctx context.Context, o bridge.Overlay) error { return o.Try(ctx, s.owner.Tag) })
	prepareNodes = siteStep("site.prepare", (*site).prepare)
	stopSite     = remote.NewAction("site.stop", (*site).stop)
)

// siteStep declares a method of sites without a result, and returns a function that calls it.
func siteStep[A any](name string, f func(*site, context.Context, A) error) func(context.Context, *machine, A) error {
	method := remote.NewMethod(name, func(s *site, ctx context.Context, arg A) (remote.None, error) {
		return remote.None{}, f(s, ctx, arg)
	})
	return func(ctx context.Context, m *machine, arg A) error {
		_, err := method.Call(ctx, m.site, arg)
		return err
	}
}

func newSite(ctx context.Context, disk host.DiskOptions) (remote.Ref[*site], error) {
	owner, err := tags.Claim()
	if err != nil {
		return remote.Ref[*site]{}, err
	}
	dir := filepath.Join(tags.DataRoot(), owner.Tag)
	s := &site{owner: owner, options: host.Options{
		Tag: owner.Tag, Dir: dir, Data: filepath.Join(dir, "data"), Disk: disk, Log: slog.New(slog.DiscardHandler),
	}}
	return remote.Keep(ctx, s, s.close), os.MkdirAll(filepath.Join(dir, history.NodesDir), 0o755)
}

type createRequest struct {
	Names      []string
	Containers bool
	Overlay    bridge.Overlay
}

// siteInfo describes what a site has created.
type siteInfo struct {
	Tag, Bridge string
	Nodes       []host.Node
	About       map[string]string
}

// create creates the site's network and data directories, and joins the overlay.
func (s *site) create(ctx context.Context, r createRequest) (info siteInfo, err error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	s.options.Network = &r.Overlay.Network
	var hosts host.Hosts
	if r.Containers {
		hosts, err = docker.New(ctx, s.options)
	} else {
		hosts, err = local.New(s.options)
	}
	if err != nil {
		return info, err
	}
	s.hosts = hosts
	hosts.(host.ExitReporter).OnExit(s.noteExit)
	nodes, err := hosts.Create(ctx, r.Names)
	if err != nil {
		return info, err
	}
	info = siteInfo{s.owner.Tag, hosts.Bridge(), nodes, hosts.Describe()}
	return info, r.Overlay.Join(ctx, info.Tag, info.Bridge)
}

type prepareRequest struct {
	Launches map[string]host.Launch // of the site's nodes
	Others   map[string][]string    // the further names of all other nodes
}

func (s *site) prepare(ctx context.Context, r prepareRequest) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if d, ok := s.hosts.(*docker.Hosts); ok {
		for _, node := range slices.Sorted(maps.Keys(r.Others)) {
			d.AddNames(node, r.Others[node])
		}
	}
	return s.hosts.Prepare(ctx, r.Launches)
}

// stop stops the nodes, and removes everything but their logs.
func (s *site) stop() (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if s.hosts != nil && !s.stopped {
		s.stopped = true
		err = s.hosts.Close(ctx)
	}
	_, overlay := bridge.Remove(ctx, s.owner.Tag)
	return errors.Join(err, overlay, s.removeImages(ctx))
}

// close removes everything. If that fails, the tag stays for a sweep to find.
func (s *site) close() error {
	if err := errors.Join(s.stop(), os.RemoveAll(s.options.Dir)); err != nil {
		return err
	}
	return s.owner.Release()
}
