//go:build linux

package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/system"
	mobycontainer "github.com/moby/moby/api/types/container"
	mobynetwork "github.com/moby/moby/api/types/network"
	"github.com/testcontainers/testcontainers-go"

	"rift/harness/internal/host"
	"rift/harness/internal/tags"
	"rift/internal/base/container/containerspec"
	"rift/nemesis/cgroup"
)

// containerData is where a node's data directory is mounted in its container.
const containerData = "/data"

// containerName is the name of a node's container.
func (d *Hosts) containerName(node string) string { return d.tag + "-" + node }

// take sets how a node is started from now on, and creates its container.
func (d *Hosts) take(ctx context.Context, n *node, launch host.Launch) error {
	now, first := launch.For(launch.First != nil && n.unused(), n.wiped)
	made, err := d.makeContainer(ctx, n, now.Readdressed())
	if err != nil {
		return fmt.Errorf("create the container of %s: %w", n.Name, err)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	n.container, n.launch, n.first = made, launch, first
	return nil
}

// makeContainer creates a container with its user, mounts and files, building its image if
// necessary.
func (d *Hosts) makeContainer(ctx context.Context, n *node, launch host.Launch) (*testcontainers.DockerContainer, error) {
	i, err := d.imageOf(ctx, launch)
	if err != nil {
		return nil, err
	}
	launch.Env = slices.Concat(i.libraries.ImageEnv(), launch.Env)
	owner, accounts, err := d.userOf(ctx, i, launch.User)
	if err != nil {
		return nil, err
	}
	n.arrange(launch, i, owner)
	if err := d.seed(ctx, n); err != nil {
		return nil, err
	}
	c, err := testcontainers.GenericContainer(ctx, testcontainers.GenericContainerRequest{
		Logger: debugLogger{d.log}, ContainerRequest: d.containerRequest(n, launch, i.name),
	})
	if err != nil {
		return nil, err
	}
	made, ok := c.(*testcontainers.DockerContainer)
	if !ok {
		return nil, fmt.Errorf("testcontainers returned a %T, not a Docker container", c)
	}
	return made, d.putFiles(ctx, made.GetContainerID(), append(accounts, n.copied...))
}

// refresh prepares a node for its next start with the data that it has now.
func (d *Hosts) refresh(ctx context.Context, n *node) error {
	if _, first := n.launch.For(n.launch.First != nil && n.unused(), n.wiped); first != n.first {
		if err := d.Relaunch(ctx, n.Name, n.launch); err != nil {
			return err
		}
	}
	if err := d.seed(ctx, n); err != nil {
		return err
	}
	return n.writeTexts()
}

func (d *Hosts) containerRequest(n *node, launch host.Launch, image string) testcontainers.ContainerRequest {
	env := map[string]string{nameVariable: d.containerName(n.Name)}
	binds := n.binds()
	if n.disk != "" {
		launch.Env = append([]string{d.assertions.Env(host.SDKDir)}, launch.Env...)
		binds = append(binds, d.assertions.Folder(n.Name)+":"+host.SDKDir)
	}
	for _, e := range launch.Env {
		k, v, _ := strings.Cut(e, "=")
		env[k] = v
	}
	var entrypoint []string // nil: that of the image
	if launch.Program != "" {
		entrypoint = []string{imageProgram(launch)}
	}
	o := launch.Container
	return testcontainers.ContainerRequest{
		Image:      image,
		Name:       d.containerName(n.Name),
		Entrypoint: entrypoint,
		Cmd:        launch.Args,
		Env:        env,
		Labels:     map[string]string{labelTag: d.tag, labelKeeper: tags.Keeper(), labelNode: n.Name},
		Networks:   []string{d.network.Name},
		// the names of which the network's name server knows the node's address
		NetworkAliases: map[string][]string{d.network.Name: launch.Names},
		ConfigModifier: func(c *mobycontainer.Config) {
			c.User, c.WorkingDir, c.Domainname, c.OpenStdin = launch.User, o.WorkDir, o.Domain, o.Stdin
			if launch.Image != "" {
				c.Hostname = cmp.Or(o.Hostname, n.Name)
				c.Healthcheck = &mobycontainer.HealthConfig{Test: []string{"NONE"}} // Rift runs its own checks
			}
		},
		HostConfigModifier: func(h *mobycontainer.HostConfig) {
			h.Resources, h.ExtraHosts, h.Binds = d.resources, d.others, binds
			// The data directory is this machine's, whose owners and labels an engine may keep from
			// its containers.
			h.UsernsMode, h.SecurityOpt = "host", []string{"label=disable"}
			applyOptions(h, o)
		},
		EndpointSettingsModifier: func(m map[string]*mobynetwork.EndpointSettings) {
			for _, e := range m {
				e.IPAMConfig = &mobynetwork.EndpointIPAMConfig{IPv4Address: n.IP}
			}
		},
	}
}

// applyOptions adds a container's options to its configuration.
func applyOptions(h *mobycontainer.HostConfig, o containerspec.Options) {
	h.ExtraHosts, h.SecurityOpt = slices.Concat(h.ExtraHosts, o.ExtraHosts), append(h.SecurityOpt, o.SecurityOpt...)
	h.CapAdd, h.CapDrop, h.GroupAdd = o.CapAdd, o.CapDrop, o.GroupAdd
	h.Tmpfs, h.Sysctls, h.ShmSize = o.Tmpfs, o.Sysctls, o.ShmSize
	for _, u := range o.Ulimits {
		h.Ulimits = append(h.Ulimits, &mobycontainer.Ulimit{Name: u.Name, Soft: u.Soft, Hard: u.Hard})
	}
	if o.Init {
		h.Init = &o.Init
	}
}

// MakeImage builds the image for a later Relaunch in advance.
func (d *Hosts) MakeImage(ctx context.Context, l host.Launch) error {
	_, err := d.imageOf(ctx, l)
	return err
}

// Relaunch recreates the container of a node that is down, with the same name, address and data
// directory.
func (d *Hosts) Relaunch(ctx context.Context, node string, l host.Launch) error {
	n, err := d.stopped(node)
	if err != nil {
		return fmt.Errorf("relaunch %s: %w", node, err)
	}
	d.release(n) // the log of a container that exited by itself may still be followed
	d.mu.Lock()
	old := n.container
	n.container = nil
	d.mu.Unlock()
	if old != nil {
		if err := d.engine.ContainerRemove(ctx, old.GetContainerID(), container.RemoveOptions{Force: true, RemoveVolumes: true}); err != nil {
			return fmt.Errorf("relaunch %s: remove its container: %w", node, err)
		}
	}
	if err := d.take(ctx, n, l); err != nil {
		return fmt.Errorf("relaunch %s: %w", node, err)
	}
	return nil
}

// Wipe removes all data of a node that is down.
func (d *Hosts) Wipe(_ context.Context, node string) error {
	n, err := d.stopped(node)
	if err != nil {
		return fmt.Errorf("wipe %s: %w", node, err)
	}
	n.wiped = true
	return n.wipe()
}

// stopped returns the named node, or an error if it is running.
func (d *Hosts) stopped(name string) (*node, error) {
	if h, up := d.Host(name); up {
		return nil, fmt.Errorf("it is running as process %d", h.PID)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	n := d.nodes[name]
	if n == nil {
		return nil, errors.New("unknown node")
	}
	return n, nil
}

// debugLogger logs testcontainers' messages at debug level.
type debugLogger struct{ log *slog.Logger }

// Printf logs one line.
func (l debugLogger) Printf(format string, v ...any) {
	l.log.Debug(strings.TrimSpace(fmt.Sprintf(format, v...)))
}

// imageName returns the name of a node's image.
func imageName(n *node) string {
	if n.container == nil {
		return ""
	}
	return n.container.Image
}

// nodeResources returns the settings that keep a node from starving on a busy machine.
//
// A weight counts only among the groups of one parent. With the driver cgroupfs, the default parent
// has all containers and the weight of one process, so nodes go next to it, as local ones do. With
// systemd, the parent already weighs as much as all users together.
func nodeResources(engine system.Info) (r mobycontainer.Resources) {
	if !engine.CPUShares {
		return r
	}
	r.CPUShares = host.CPUWeight * cgroup.ProcessShares
	if engine.CgroupDriver == "cgroupfs" {
		r.CgroupParent = "/"
	}
	return r
}
