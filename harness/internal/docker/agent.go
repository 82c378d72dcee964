//go:build linux

package docker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/volume"
	dockerclient "github.com/docker/docker/client"
	"github.com/docker/docker/pkg/stdcopy"

	"rift/harness/internal/host"
	"rift/harness/internal/tags"
	"rift/internal/base/remote/sidecar"
)

// agentVolume holds the data of nodes whose cluster an agent started. The agent's container and
// those of the nodes share it by its path on the engine's machine.
const agentVolume = "rift"

// agentContainer is a container with an agent, and the connection to it.
type agentContainer struct {
	io.Reader // the agent's standard output
	io.Writer // its standard input
	engine    *dockerclient.Client
	owner     *tags.Owner
	id        string
	data      string // path of the volume on the engine's machine, and in the container
	hangUp    func() // closes the connection; nil before there is one

	mu     sync.Mutex
	stderr strings.Builder // what the agent wrote to its standard error
}

func startAgent(ctx context.Context, engine *dockerclient.Client) (_ *agentContainer, err error) {
	if err := sameArchitecture(ctx, engine); err != nil {
		return nil, err
	}
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	program := host.Launch{Program: self}
	image, err := buildImage(ctx, engine, program)
	if err != nil {
		return nil, err
	}
	c := &agentContainer{engine: engine}
	if c.owner, err = tags.Claim(); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, c.remove(context.WithoutCancel(ctx)))
		}
	}()
	data, err := engine.VolumeCreate(ctx, volume.CreateOptions{Name: agentVolume, Labels: map[string]string{labelTag: "data"}})
	if err != nil {
		return nil, fmt.Errorf("create a volume for the nodes' data: %w", err)
	}
	c.data = data.Mountpoint
	config := &container.Config{
		Image: image.name, Entrypoint: []string{imageProgram(program), AgentCommand, sidecar.ServeArgument}, Env: image.libraries.ImageEnv(),
		OpenStdin: true, StdinOnce: true, AttachStdin: true, AttachStdout: true, AttachStderr: true,
		Labels: map[string]string{labelTag: c.owner.Tag, labelKeeper: tags.Keeper()},
	}
	return c, c.startWith(ctx, config, c.rights())
}

// rights returns the privileges that faults need on the engine's machine. They are fewer than
// --privileged, which not every engine can grant.
func (c *agentContainer) rights() *container.HostConfig {
	return &container.HostConfig{
		AutoRemove: true,
		// the machine's own namespaces, not those that the engine gives to containers
		PidMode: "host", NetworkMode: "host", UTSMode: "host", CgroupnsMode: container.CgroupnsModeHost, UsernsMode: "host",
		CapAdd:        []string{"CAP_SYS_ADMIN", "CAP_SYS_PTRACE", "CAP_NET_ADMIN", "CAP_DAC_READ_SEARCH", optionalRight},
		SecurityOpt:   []string{"seccomp=unconfined", "apparmor=unconfined", "label=disable"},
		MaskedPaths:   []string{},
		ReadonlyPaths: []string{},
		Resources:     container.Resources{Devices: []container.DeviceMapping{{PathOnHost: "/dev/fuse", PathInContainer: "/dev/fuse", CgroupPermissions: "rwm"}}},
		LogConfig:     container.LogConfig{Type: "none"}, // the engine would keep all that goes over the connection
		Binds: []string{
			agentVolume + ":/volume", // keeps the volume from being removed
			c.data + ":" + c.data + sharedMounts, "/run/rift:/run/rift", "/sys/fs/cgroup:/sys/fs/cgroup",
		},
	}
}

// Privileges that an engine may refuse.
const (
	optionalRight = "CAP_SYS_RESOURCE" // without it, faults can lower limits but not raise them
	sharedMounts  = ":rshared"         // without it, nodes do not see lossy disks
)

// startWith starts the container, dropping optional privileges that the engine refuses.
func (c *agentContainer) startWith(ctx context.Context, config *container.Config, rights *container.HostConfig) error {
	err := c.start(ctx, config, rights)
	switch {
	case err == nil:
		return nil
	case strings.Contains(err.Error(), "caps") && slices.Contains(rights.CapAdd, optionalRight):
		rights.CapAdd = slices.DeleteFunc(rights.CapAdd, func(c string) bool { return c == optionalRight })
	case strings.Contains(err.Error(), "shared") && slices.Contains(rights.Binds, c.data+":"+c.data+sharedMounts):
		rights.Binds[slices.Index(rights.Binds, c.data+":"+c.data+sharedMounts)] = c.data + ":" + c.data
	default:
		return err
	}
	return c.startWith(ctx, config, rights)
}

// start creates and starts the container, replacing any old one, and attaches to it.
func (c *agentContainer) start(ctx context.Context, config *container.Config, rights *container.HostConfig) error {
	if err := c.removeContainer(ctx); err != nil {
		return err
	}
	made, err := c.engine.ContainerCreate(ctx, config, rights, nil, nil, c.owner.Tag+"-agent")
	if err != nil {
		return fmt.Errorf("create the container: %w", err)
	}
	c.id = made.ID
	conn, err := c.engine.ContainerAttach(ctx, c.id, container.AttachOptions{Stream: true, Stdin: true, Stdout: true, Stderr: true})
	if err != nil {
		return fmt.Errorf("attach to the container: %w", err)
	}
	output, write := io.Pipe()
	c.Reader, c.Writer, c.hangUp = output, conn.Conn, conn.Close
	go func() {
		_, err := stdcopy.StdCopy(write, lockedWriter{&c.mu, &c.stderr}, conn.Reader)
		write.CloseWithError(err)
	}()
	if err := c.engine.ContainerStart(ctx, c.id, container.StartOptions{}); err != nil {
		return fmt.Errorf("start the container: %w", err)
	}
	return nil
}

// Close closes the connection, which stops the agent.
func (c *agentContainer) Close() error {
	if c.hangUp != nil {
		c.hangUp()
	}
	return nil
}

// standardError returns what the agent wrote to its standard error, if anything.
func (c *agentContainer) standardError() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stderr.Len() == 0 {
		return nil
	}
	return fmt.Errorf("agent output: %s", strings.TrimSpace(c.stderr.String()))
}

// removeTime limits the removal of an agent's container.
const removeTime = time.Minute

// remove removes the container, and the volume unless another agent uses it.
func (c *agentContainer) remove(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, removeTime)
	defer cancel()
	err := errors.Join(c.Close(), c.removeContainer(ctx))
	if c.data != "" {
		if unremoved := c.engine.VolumeRemove(ctx, agentVolume, false); !errdefs.IsConflict(unremoved) && !errdefs.IsNotFound(unremoved) {
			err = errors.Join(err, unremoved)
		}
	}
	return errors.Join(err, c.owner.Release())
}

// removeContainer removes the container, and waits until it is gone. The engine may be removing it
// by itself already.
func (c *agentContainer) removeContainer(ctx context.Context) error {
	if c.id == "" {
		return nil
	}
	gone, failed := c.engine.ContainerWait(ctx, c.id, container.WaitConditionRemoved)
	err := c.engine.ContainerRemove(ctx, c.id, container.RemoveOptions{Force: true})
	if errdefs.IsNotFound(err) {
		return nil
	}
	if err != nil && !errdefs.IsConflict(err) {
		return fmt.Errorf("remove the agent's container: %w", err)
	}
	select {
	case <-gone:
	case err := <-failed:
		if err != nil && !errdefs.IsNotFound(err) {
			return fmt.Errorf("remove the agent's container: %w", err)
		}
	}
	return nil
}

// sameArchitecture refuses an engine whose machine cannot run this program.
func sameArchitecture(ctx context.Context, engine *dockerclient.Client) error {
	v, err := engine.ServerVersion(ctx)
	if err != nil {
		return err
	}
	if v.Os != runtime.GOOS || v.Arch != runtime.GOARCH {
		return fmt.Errorf("the engine runs on %s/%s, but this rift is built for %s/%s: build it with GOOS=%s GOARCH=%s and run it there",
			v.Os, v.Arch, runtime.GOOS, runtime.GOARCH, v.Os, v.Arch)
	}
	return nil
}

// lockedWriter is a writer whose content is read while it is written.
type lockedWriter struct {
	mu *sync.Mutex
	w  io.Writer
}

func (l lockedWriter) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.w.Write(b)
}
