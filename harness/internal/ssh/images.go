//go:build linux

package ssh

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"

	"github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/image"

	"rift/harness/internal/docker"
	"rift/harness/internal/host"
	"rift/internal/base/remote"
)

// UseImages makes the nodes run in containers, and copies images from the local engine to machines
// that lack them. It must be called before Create.
func (h *hosts) UseImages(ctx context.Context, images []string) error {
	h.containers = true
	return h.each(func(_ int, m *machine) error {
		for _, name := range images {
			if _, err := m.copyImage(ctx, name); err != nil {
				return err
			}
		}
		return nil
	})
}

// installImage is install for a node in a container. A program gets an image here first.
func (n *node) installImage(ctx context.Context, l host.Launch) (_ host.Launch, err error) {
	if l.Image == "" {
		if l, err = n.programAsFile(l); err != nil {
			return l, err
		}
		if l, err = docker.AsImage(ctx, l); err != nil {
			return l, err
		}
	}
	l.Image, err = n.machine.copyImage(ctx, l.Image)
	return l, err
}

// copyImage copies an image unless the machine has it, and returns its ID. The copy has no name, so
// it replaces none of the machine's images.
func (m *machine) copyImage(ctx context.Context, name string) (id string, err error) {
	m.copying.Lock()
	defer m.copying.Unlock()
	engine, err := docker.Engine(ctx)
	if err != nil {
		return "", err
	}
	defer engine.Close()
	seen, err := engine.ImageInspect(ctx, name)
	if err != nil {
		return "", fmt.Errorf("image %s: %w", name, err)
	}
	if missing, err := expectImage.Call(ctx, m.site, seen.ID); err != nil || !missing {
		return seen.ID, err
	}
	archive, err := engine.ImageSave(ctx, []string{seen.ID})
	if err == nil {
		defer archive.Close()
		err = receiveImage.Send(ctx, m.Machine, remote.None{}, archive)
	}
	if err != nil {
		return "", fmt.Errorf("copy image %s: %w", name, err)
	}
	return seen.ID, nil
}

// expectImage reports whether the machine lacks an image. If so, the site removes it in the end.
var expectImage = remote.NewMethod("site.expectImage", func(s *site, ctx context.Context, id string) (bool, error) {
	engine, err := docker.Engine(ctx)
	if err != nil {
		return false, err
	}
	defer engine.Close()
	if _, err := engine.ImageInspect(ctx, id); !errdefs.IsNotFound(err) {
		return false, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.images = append(s.images, id)
	return true, nil
})

var receiveImage = remote.NewStream("site.image", func(ctx context.Context, _ remote.None, conn net.Conn) error {
	engine, err := docker.Engine(ctx)
	if err != nil {
		return err
	}
	defer engine.Close()
	return docker.Load(ctx, engine, io.NopCloser(conn))
})

// removeImages removes the images that were copied here, unless another run uses them. The lock is
// held.
func (s *site) removeImages(ctx context.Context) error {
	if len(s.images) == 0 {
		return nil
	}
	engine, err := docker.Engine(ctx)
	if err != nil {
		return err
	}
	defer engine.Close()
	for _, id := range s.images {
		_, failed := engine.ImageRemove(ctx, id, image.RemoveOptions{})
		if !errdefs.IsNotFound(failed) && !errdefs.IsConflict(failed) {
			err = errors.Join(err, failed)
		}
	}
	s.images = nil
	return err
}
