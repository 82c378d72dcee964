package native

import (
	"archive/tar"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/docker/docker/api/types/container"
	dockerclient "github.com/docker/docker/client"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/usercache"
)

// Unpack returns the image with a digest, unpacked in a directory of images. Only the first call
// for an image needs Docker. It also removes the images that have not been used for two weeks.
func Unpack(ctx context.Context, digest, images string, progress io.Writer) (i Image, err error) {
	dir := filepath.Join(images, strings.TrimPrefix(digest, "sha256:"))
	if _, err := os.Stat(dir); err != nil {
		fmt.Fprintf(progress, "unpacking image %.19s into %s\n", digest, images)
		usercache.RemoveUnused(images)
		if err := unpack(ctx, digest, dir); err != nil {
			return i, fmt.Errorf("unpack image %.19s: %w", digest, err)
		}
	}
	config, err := os.ReadFile(filepath.Join(dir, configFile))
	if err == nil {
		err = errors.Join(json.Unmarshal(config, &i), os.Chtimes(dir, time.Time{}, time.Now()))
	}
	i.Dir = filepath.Join(dir, filesDir)
	return i, err
}

// The entries of an image's directory.
const configFile, filesDir = "image.json", "files"

// unpack creates the directory of an image atomically.
func unpack(ctx context.Context, digest, dir string) error {
	engine, err := harness.DockerEngine(ctx)
	if err != nil {
		return err
	}
	defer engine.Close()
	seen, err := engine.ImageInspect(ctx, digest)
	if err != nil {
		return err
	}
	if seen.Architecture != "amd64" && seen.Architecture != "" {
		return fmt.Errorf("it is for %s, but the simulation runs only programs for amd64", seen.Architecture)
	}
	var i Image
	if c := seen.Config; c != nil {
		i = Image{Entrypoint: c.Entrypoint, Command: c.Cmd, Env: c.Env, Volumes: slices.Sorted(maps.Keys(c.Volumes)), WorkDir: c.WorkingDir, User: c.User}
	}
	return createAtomically(dir, func(part string) error {
		return errors.Join(export(ctx, engine, digest, filepath.Join(part, filesDir)), history.WriteJSON(filepath.Join(part, configFile), i))
	})
}

// createAtomically creates a directory, which fill has filled under another name.
func createAtomically(dir string, fill func(part string) error) error {
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return err
	}
	part, err := os.MkdirTemp(filepath.Dir(dir), "part-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(part)
	if err := fill(part); err != nil {
		return err
	}
	if err := os.Rename(part, dir); !errors.Is(err, fs.ErrExist) { // another run may have been faster
		return err
	}
	return nil
}

// export writes the files of an image into a new directory.
func export(ctx context.Context, engine *dockerclient.Client, digest, dir string) (err error) {
	made, err := engine.ContainerCreate(ctx, &container.Config{Image: digest, Entrypoint: []string{"none"}}, &container.HostConfig{NetworkMode: "none"}, nil, nil, "")
	if err != nil {
		return err
	}
	defer func() {
		err = errors.Join(err, engine.ContainerRemove(context.WithoutCancel(ctx), made.ID, container.RemoveOptions{RemoveVolumes: true, Force: true}))
	}()
	packed, err := engine.ContainerExport(ctx, made.ID)
	if err != nil {
		return err
	}
	defer packed.Close()
	return extract(tar.NewReader(packed), dir)
}

// extract unpacks an archive into a new directory, without owners, devices and pipes. No link can
// lead a write out of the directory.
func extract(archive *tar.Reader, dir string) error {
	if err := os.Mkdir(dir, 0o755); err != nil {
		return err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	for {
		h, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = extractEntry(root, h, archive)
		}
		if err != nil {
			return err
		}
	}
}

func extractEntry(root *os.Root, h *tar.Header, content io.Reader) error {
	name, mode := path.Join(".", h.Name), h.FileInfo().Mode().Perm()
	switch h.Typeflag {
	case tar.TypeDir:
		return root.MkdirAll(name, mode|0o700)
	case tar.TypeSymlink:
		return root.Symlink(h.Linkname, name)
	case tar.TypeLink:
		return root.Link(path.Join(".", h.Linkname), name)
	case tar.TypeReg:
		f, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode|0o600)
		if err != nil {
			return err
		}
		_, err = io.Copy(f, content)
		return errors.Join(err, f.Close(), root.Chtimes(name, h.ModTime, h.ModTime)) // Python and Java compare them
	}
	return nil
}
