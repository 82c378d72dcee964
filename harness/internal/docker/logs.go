//go:build linux

package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/docker/docker/api/types"
	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/pkg/stdcopy"
)

// logTime limits the wait for the rest of an exited container's log.
const logTime = 5 * time.Second

// logFollower copies the output of a container to the node's log, from its start to its end.
type logFollower struct {
	done   chan struct{}
	output types.HijackedResponse
}

// followLog starts copying a container's output. Call it before starting the container, so that
// nothing is lost if it exits at once. It attaches to the container, since some logging drivers
// keep no readable log.
func (d *Hosts) followLog(ctx context.Context, id, path string) (*logFollower, error) {
	// The engine interleaves the two streams at any byte, so each is masked by itself.
	stdout, err := d.secrets.Append(path)
	if err != nil {
		return nil, err
	}
	stderr, err := d.secrets.Append(path)
	if err != nil {
		return nil, errors.Join(err, stdout.Close())
	}
	output, err := d.engine.ContainerAttach(ctx, id, container.AttachOptions{Stream: true, Stdout: true, Stderr: true})
	if err != nil {
		return nil, errors.Join(err, stdout.Close(), stderr.Close())
	}
	f := &logFollower{done: make(chan struct{}), output: output}
	go func() {
		defer close(f.done)
		if err := copyLog(stdout, stderr, output.Reader); err != nil && !errors.Is(err, net.ErrClosed) {
			d.log.Warn("node log is incomplete", "file", path, "error", err)
		}
	}()
	return f, nil
}

func copyLog(stdout, stderr io.WriteCloser, output io.Reader) error {
	_, err := stdcopy.StdCopy(stdout, stderr, output)
	if err := cmp.Or(err, stdout.Close(), stderr.Close()); err != nil {
		return fmt.Errorf("copy log: %w", err)
	}
	return nil
}

// wait returns when the rest of a dead container's output has been copied.
func (f *logFollower) wait() {
	timer := time.AfterFunc(logTime, f.output.Close)
	<-f.done
	timer.Stop()
	f.output.Close()
}

// stop stops copying for a container that was never started.
func (f *logFollower) stop() {
	f.output.Close()
	<-f.done
}
