//go:build linux

package docker

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/docker/docker/api/types/container"
	mobycontainer "github.com/moby/moby/api/types/container"
	mobynetwork "github.com/moby/moby/api/types/network"
	"github.com/testcontainers/testcontainers-go"

	"rift/harness/internal/host"
	"rift/harness/internal/tags"
)

// containerData is where a node's data directory is mounted in its container.
const containerData = "/data"

// containerAssertions is where the folder for a node's assertions is mounted in its container.
// A program may have the path "/rift".
const containerAssertions = "/rift-assertions"

// containerName is the name of a node's container.
func (d *Hosts) containerName(node string) string { return d.tag + "-" + node }

// makeContainer makes a node's container, and its image unless this run has built it before.
func (d *Hosts) makeContainer(ctx context.Context, n *node, launch host.Launch) (*testcontainers.DockerContainer, error) {
	i, err := d.imageOf(ctx, launch)
	if err != nil {
		return nil, err
	}
	launch.Env = slices.Concat(i.libraries.ImageEnv(), launch.Env)
	c, err := testcontainers.GenericContainer(ctx, testcontainers.GenericContainerRequest{
		Logger: debugLogger{d.log}, ContainerRequest: d.containerRequest(n, launch, i.name),
	})
	if err != nil {
		return nil, fmt.Errorf("make the container of %s: %w", n.Name, err)
	}
	made, ok := c.(*testcontainers.DockerContainer)
	if !ok {
		return nil, fmt.Errorf("make the container of %s: testcontainers made a %T, not a Docker container", n.Name, c)
	}
	if err := d.furnish(ctx, made.GetContainerID(), n, launch); err != nil {
		return nil, fmt.Errorf("make the container of %s: %w", n.Name, err)
	}
	return made, nil
}

// furnish gives a container that has just been made its user and its text files. The user owns the
// node's data.
func (d *Hosts) furnish(ctx context.Context, id string, n *node, launch host.Launch) (err error) {
	if n.owner, err = d.userOf(ctx, id, launch.User); err != nil {
		return err
	}
	if err := n.owner.Own(d.dataDir(n.Name)); err != nil {
		return err
	}
	elsewhere := make(map[string]string)
	for path, text := range launch.Texts {
		if _, below := host.Below(n.Data, path); !below {
			elsewhere[path] = text
		}
	}
	return d.putFiles(ctx, id, elsewhere, n.owner)
}

// take has a node started in this way from now on, and makes its container.
func (d *Hosts) take(ctx context.Context, n *node, launch host.Launch) error {
	if err := d.makeVolumes(n, launch.Volumes); err != nil {
		return err
	}
	now, first := launch.Now(n.Node, d.dataDir(n.Name), n.wiped)
	made, err := d.makeContainer(ctx, n, now)
	if err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	n.container, n.launch, n.first = made, launch, first
	return nil
}

// makeVolumes makes the folders for the volumes of a node's image. Whoever the image runs as may
// write there.
func (d *Hosts) makeVolumes(n *node, volumes []string) error {
	for _, v := range volumes {
		folder := d.volumeFolder(n, v)
		if err := os.MkdirAll(folder, 0o777); err != nil {
			return fmt.Errorf("make the volume %s of %s: %w", v, n.Name, err)
		}
		// a folder that is in use has the mode that the node's program gave it
		if files, err := os.ReadDir(folder); len(files) > 0 || errors.Is(err, fs.ErrPermission) {
			continue
		}
		if err := os.Chmod(folder, 0o777); err != nil {
			return err
		}
	}
	return nil
}

// volumeFolder returns the folder here that is a volume of a node's image. A volume at the path of
// the data directory is the data directory.
func (d *Hosts) volumeFolder(n *node, volume string) string {
	if path.Clean(volume) == containerData {
		return d.dataDir(n.Name)
	}
	return host.VolumeFolder(d.dataDir(n.Name), volume)
}

// refresh prepares a node for its next start with the data that it has now.
func (d *Hosts) refresh(ctx context.Context, n *node) error {
	if err := d.makeVolumes(n, n.launch.Volumes); err != nil {
		return err
	}
	now, first := n.launch.Now(n.Node, d.dataDir(n.Name), n.wiped)
	if first != n.first {
		if err := d.Relaunch(ctx, n.Name, n.launch); err != nil {
			return err
		}
	}
	return now.WriteTexts(n.Node, d.dataDir(n.Name), n.owner)
}

func (d *Hosts) containerRequest(n *node, launch host.Launch, image string) testcontainers.ContainerRequest {
	env := map[string]string{nameVariable: d.containerName(n.Name)}
	for _, e := range append([]string{d.assertions.Env(containerAssertions)}, launch.Env...) {
		k, v, _ := strings.Cut(e, "=")
		env[k] = v
	}
	var entrypoint []string // nil: that of the image
	if launch.Program != "" {
		entrypoint = []string{imageProgram(launch)}
	}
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
			c.User = launch.User
			if launch.Image != "" {
				c.Hostname = n.Name
				c.Healthcheck = &mobycontainer.HealthConfig{Test: []string{"NONE"}} // nobody asks for it
			}
		},
		HostConfigModifier: func(h *mobycontainer.HostConfig) {
			h.Resources, h.ExtraHosts = d.resources, d.others
			h.Binds = []string{d.dataDir(n.Name) + ":" + containerData, d.assertions.Folder(n.Name) + ":" + containerAssertions}
			for _, v := range launch.Volumes {
				if folder := d.volumeFolder(n, v); folder != d.dataDir(n.Name) {
					h.Binds = append(h.Binds, folder+":"+v)
				}
			}
			// The data directory is this machine's, whose owners and labels an engine may keep from
			// its containers.
			h.UsernsMode, h.SecurityOpt = "host", []string{"label=disable"}
		},
		EndpointSettingsModifier: func(m map[string]*mobynetwork.EndpointSettings) {
			for _, e := range m {
				e.IPAMConfig = &mobynetwork.EndpointIPAMConfig{IPv4Address: n.IP}
			}
		},
	}
}

// MakeImage makes the image of a node that is to be relaunched in this way, so that it is there
// when the node is down.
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
	d.release(n) // the log of a container that ended by itself may still be followed
	d.mu.Lock()
	old := n.container
	n.container = nil
	d.mu.Unlock()
	if old != nil {
		if err := d.engine.ContainerRemove(ctx, old.GetContainerID(), container.RemoveOptions{Force: true}); err != nil {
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
	return host.EmptyFolder(d.dataDir(node))
}

// stopped returns a node that must not run.
func (d *Hosts) stopped(name string) (*node, error) {
	if h, up := d.Host(name); up {
		return nil, fmt.Errorf("it runs, as process %d", h.PID)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	n := d.nodes[name]
	if n == nil {
		return nil, errors.New("this cluster does not have it")
	}
	return n, nil
}

// debugLogger logs what testcontainers says at debug level.
type debugLogger struct{ log *slog.Logger }

// Printf logs one line.
func (l debugLogger) Printf(format string, v ...any) {
	l.log.Debug(strings.TrimSpace(fmt.Sprintf(format, v...)))
}

// imageName is the name of the image that a node's container was made from.
func imageName(n *node) string {
	if n.container == nil {
		return ""
	}
	return n.container.Image
}
