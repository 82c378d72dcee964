//go:build linux

package docker

import (
	"bytes"
	"context"
	"fmt"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/pkg/stdcopy"

	"rift/harness/internal/host"
)

var _ host.Executor = (*Hosts)(nil)

// Exec runs a command in a node's container, as the node's user.
func (d *Hosts) Exec(ctx context.Context, node string, command, env []string) ([]byte, error) {
	if _, up := d.Host(node); !up {
		return nil, fmt.Errorf("%s is not running", node)
	}
	n, err := d.node(node)
	if err != nil {
		return nil, err
	}
	return d.exec(ctx, n, command, env)
}

func (d *Hosts) exec(ctx context.Context, n *node, command, env []string) ([]byte, error) {
	addresses := n.launch.Addresses
	made, err := d.engine.ContainerExecCreate(ctx, n.container.GetContainerID(), container.ExecOptions{
		Cmd: addresses.ReplaceAll(command), Env: addresses.ReplaceAll(env), User: n.launch.User, AttachStdout: true, AttachStderr: true,
	})
	if err != nil {
		return nil, err
	}
	output, err := d.engine.ContainerExecAttach(ctx, made.ID, container.ExecAttachOptions{})
	if err != nil {
		return nil, err
	}
	defer output.Close()
	defer context.AfterFunc(ctx, output.Close)()
	var printed bytes.Buffer
	if _, err := stdcopy.StdCopy(&printed, &printed, output.Reader); err != nil {
		if ctx.Err() != nil {
			err = ctx.Err()
		}
		return printed.Bytes(), host.Output(err, printed.Bytes())
	}
	ended, err := d.engine.ContainerExecInspect(ctx, made.ID)
	if err == nil && ended.ExitCode != 0 {
		err = host.Output(fmt.Errorf("exit code %d", ended.ExitCode), printed.Bytes())
	}
	return printed.Bytes(), err
}

// ReadSDK implements [host.SDKReader].
func (d *Hosts) ReadSDK(node, pattern string) []byte { return d.assertions.ReadSDK(node, pattern) }
