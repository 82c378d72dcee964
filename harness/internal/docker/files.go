//go:build linux

package docker

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"strings"

	"github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/container"

	"rift/harness/internal/host"
	"rift/harness/internal/tags"
	"rift/internal/base/container/containerspec"
)

// textFile returns a text file. Scripts are executable.
func textFile(path, text string, owner host.Owner) containerspec.File {
	return containerspec.File{Path: path, Mode: host.TextMode(text), UID: owner.UID, GID: owner.GID, Content: containerspec.Content(text)}
}

// putFiles writes regular files with absolute paths into a container that has not been started.
func (d *Hosts) putFiles(ctx context.Context, id string, files []containerspec.File) error {
	if len(files) == 0 {
		return nil
	}
	packed := new(bytes.Buffer)
	w := tar.NewWriter(packed)
	for _, f := range files {
		h := &tar.Header{Name: strings.TrimPrefix(f.Path, "/"), Size: int64(len(f.Content)), Mode: int64(f.Mode.Perm()), Uid: f.UID, Gid: f.GID}
		if err := writeTar(w, h, strings.NewReader(string(f.Content))); err != nil {
			return err
		}
	}
	if err := w.Close(); err != nil {
		return err
	}
	return d.engine.CopyToContainer(ctx, id, "/", packed, container.CopyToContainerOptions{})
}

// readImage calls visit for a file of an image, or for a directory and everything in it. Names
// start at that path, which itself is ".". It does nothing if the image lacks the path.
func (d *Hosts) readImage(ctx context.Context, image, path string, visit func(*tar.Header, io.Reader) error) error {
	packed, err := d.archiveOf(ctx, image, path)
	if err != nil {
		return fmt.Errorf("read %s from the image: %w", path, err)
	}
	defer packed.Close()
	for r := tar.NewReader(packed); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("read %s from the image: %w", path, err)
		}
		if h.Name = belowTop(h.Name); h.Typeflag == tar.TypeLink {
			h.Linkname = belowTop(h.Linkname)
		}
		if err := visit(h, r); err != nil {
			return err
		}
	}
}

// archiveOf returns a path of an image as a tar archive, which is empty if the image lacks it.
// Small archives are kept for the next node, since the engine mounts the image for each request.
func (d *Hosts) archiveOf(ctx context.Context, image, path string) (io.ReadCloser, error) {
	const maxKept = 1 << 20
	d.reading.Lock()
	defer d.reading.Unlock()
	if kept, ok := d.archives[image+path]; ok {
		return io.NopCloser(bytes.NewReader(kept)), nil
	}
	id, err := d.readerOf(ctx, image)
	if err != nil {
		return nil, err
	}
	packed, _, err := d.engine.CopyFromContainer(ctx, id, path)
	if errdefs.IsNotFound(err) {
		packed = http.NoBody
	} else if err != nil {
		return nil, err
	}
	start, err := io.ReadAll(io.LimitReader(packed, maxKept))
	if err != nil {
		return nil, errors.Join(err, packed.Close())
	}
	if len(start) < maxKept {
		d.archives[image+path] = start
	}
	return struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(start), packed), packed}, nil
}

// belowTop returns the name of an archive's entry without its first element.
func belowTop(name string) string {
	_, rest, _ := strings.Cut(strings.TrimPrefix(name, "/"), "/")
	if rest = strings.TrimSuffix(rest, "/"); !fs.ValidPath(rest) {
		return "."
	}
	return rest
}

// readImageFile reads a file of an image. It is empty if the image lacks it.
func (d *Hosts) readImageFile(ctx context.Context, image, path string) (string, error) {
	var text strings.Builder
	err := d.readImage(ctx, image, path, func(_ *tar.Header, content io.Reader) error {
		_, err := io.Copy(&text, content)
		return err
	})
	return text.String(), err
}

// readerOf returns a container from which an image's files can be read. A node's own container will
// not do, since its mounts hide them. The lock is held.
func (d *Hosts) readerOf(ctx context.Context, image string) (string, error) {
	if id, ok := d.readers[image]; ok {
		return id, nil
	}
	config := &container.Config{Image: image, Entrypoint: []string{"none"}, Labels: map[string]string{labelTag: d.tag, labelKeeper: tags.Keeper()}}
	name := d.containerName(fmt.Sprint("image", len(d.readers)+1))
	made, err := d.engine.ContainerCreate(ctx, config, &container.HostConfig{NetworkMode: "none", UsernsMode: "host"}, nil, nil, name)
	if err != nil {
		return "", err
	}
	d.readers[image] = made.ID
	return made.ID, nil
}
