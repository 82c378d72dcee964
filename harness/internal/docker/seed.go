//go:build linux

package docker

import (
	"archive/tar"
	"context"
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

	"rift/harness/internal/host"
	"rift/internal/base/container/containerspec"
	"rift/internal/base/lists"
)

// seed gives the mounts of a container their initial content, unless they have had it. The content
// is durable: no power failure takes it back.
func (d *Hosts) seed(ctx context.Context, n *node) error {
	d.seeding.Lock()
	defer d.seeding.Unlock()
	changed := false
	for _, m := range n.mounts {
		seeded := n.seeded
		if m.Place == containerspec.Shared {
			seeded = d.common
		}
		if seeded[m.place] {
			continue
		}
		if err := d.seedMount(ctx, &n.storage, m); err != nil {
			return fmt.Errorf("prepare %s: %w", m.Target, err)
		}
		seeded[m.place], changed = true, true
	}
	if disk := d.disks.Of(n.Name); changed && disk != nil {
		return disk.Sync()
	}
	return nil
}

// seedMount fills a mount with what a job has left, or with its files, or from the image.
func (d *Hosts) seedMount(ctx context.Context, s *storage, m mount) (err error) {
	files := lists.Map(m.Files, s.owned)
	fromImage := len(files) == 0
	if d.prepared[m.Volume] && m.Place != containerspec.Shared {
		left, err := containerspec.ReadFiles(s.sharedPlace(m.Mount))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if len(left) > 0 {
			files, fromImage = left, fromImage && len(left) == 1 && left[0].Mode.IsDir()
		}
	}
	if err := os.MkdirAll(filepath.Dir(m.place), 0o755); err != nil {
		return err
	}
	root, err := os.OpenRoot(filepath.Dir(m.place))
	if err != nil {
		return err
	}
	defer root.Close()
	t := tree{root, filepath.Base(m.place)}
	if fromImage {
		err = d.seedFromImage(ctx, s, m, t)
	}
	for _, f := range files {
		err = errors.Join(err, t.write(f, strings.NewReader(string(f.Content))))
	}
	if err != nil {
		return err
	}
	return s.finish(m, t)
}

// seedFromImage copies what the image has at a mount's target, with its owners and modes, as Docker
// does for a new volume. If the image has nothing there, the directory is open to all users, since
// an entrypoint may switch to any.
func (d *Hosts) seedFromImage(ctx context.Context, s *storage, m mount, t tree) error {
	top := containerspec.File{Path: ".", Mode: fs.ModeDir | 0o777, UID: s.owner.UID, GID: s.owner.GID}
	if m.place == s.disk && m.Volume == "" {
		top.Mode = fs.ModeDir | 0o755
	}
	if err := t.write(top, nil); err != nil || s.image == "" {
		return err
	}
	err := d.readImage(ctx, s.image, m.Target+"/.", func(h *tar.Header, content io.Reader) error {
		if inner, _, ok := s.find(path.Join(m.Target, h.Name)); ok && h.Name != "." && inner.Target != m.Target {
			return nil // another mount hides it
		}
		return t.unpack(h, content)
	})
	if err != nil || !s.ownerSet {
		return err
	}
	return s.owner.Own(m.place)
}

// finish creates the mount points that a read-only mount needs, and records the initial files of a
// mount on the node's disk.
func (s *storage) finish(m mount, t tree) error {
	for _, inner := range s.mounts {
		if outer, below, ok := s.find(inner.Target); ok && m.ReadOnly && outer.Target == m.Target {
			if err := t.mountPoint(below, inner.IsFile()); err != nil {
				return err
			}
		}
	}
	if m.Place != containerspec.OnDisk {
		return nil
	}
	files, err := filesIn(m.place)
	maps.Copy(s.seeds, files)
	return err
}

// reseed discards the content of a node's mounts that jobs have prepared since it was seeded.
func (d *Hosts) reseed(n *node) error {
	d.seeding.Lock()
	defer d.seeding.Unlock()
	for _, m := range n.mounts {
		if !d.prepared[m.Volume] || m.Place == containerspec.Shared {
			continue
		}
		remove := os.RemoveAll
		if m.place == n.disk {
			remove = host.EmptyFolder
		}
		if err := remove(m.place); err != nil {
			return err
		}
		delete(n.seeded, m.place)
	}
	return nil
}

// tree writes the files of one mount. No link in it can lead a write out of the root.
type tree struct {
	root *os.Root
	top  string
}

// unpack writes an entry of an archive. It skips devices and pipes.
func (t tree) unpack(h *tar.Header, content io.Reader) error {
	if h.Typeflag == tar.TypeLink {
		return t.root.Link(filepath.Join(t.top, h.Linkname), filepath.Join(t.top, h.Name))
	}
	if !slices.Contains([]byte{tar.TypeReg, tar.TypeDir, tar.TypeSymlink}, h.Typeflag) {
		return nil
	}
	return t.write(containerspec.File{Path: h.Name, Mode: h.FileInfo().Mode(), UID: h.Uid, GID: h.Gid, Content: containerspec.Content(h.Linkname)}, content)
}

// write writes a file, a directory or a link. A regular file gets what content has.
func (t tree) write(f containerspec.File, content io.Reader) (err error) {
	name := filepath.Join(t.top, f.Path)
	switch f.Mode.Type() {
	case fs.ModeSymlink:
		if err := t.root.Symlink(string(f.Content), name); err != nil {
			return err
		}
		return t.root.Lchown(name, f.UID, f.GID)
	case fs.ModeDir:
		err = t.root.MkdirAll(name, 0o700)
	default:
		var file *os.File
		if file, err = t.root.Create(name); err == nil {
			_, err = io.Copy(file, content)
			err = errors.Join(err, file.Close())
		}
	}
	if err != nil {
		return err
	}
	return errors.Join(t.root.Lchown(name, f.UID, f.GID), t.root.Chmod(name, f.Mode)) // chown clears setuid
}

// mountPoint creates an empty directory or file, unless the path exists.
func (t tree) mountPoint(below string, file bool) error {
	name := filepath.Join(t.top, below)
	if _, err := t.root.Lstat(name); err == nil {
		return nil
	}
	if !file {
		return t.root.MkdirAll(name, 0o755)
	}
	return errors.Join(t.root.MkdirAll(filepath.Dir(name), 0o755), t.root.WriteFile(name, nil, 0o644))
}
