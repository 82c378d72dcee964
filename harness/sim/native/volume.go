//go:build linux && amd64

package native

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rift/harness/internal/host"
	"rift/harness/sim/internal/kernel"
	"rift/internal/base/container/containerspec"
)

// A volume is a directory of a node's disk.
type volume struct {
	kernel.Volume
	files  []containerspec.File // its first content; nil: what the image has at its target
	seeded bool
}

// volumesOf returns the volumes of a launch, parents first. If there is only the data directory, it
// is the whole disk.
func (n *node) volumesOf(l host.Launch) (volumes []volume) {
	files := make(map[string][]containerspec.File)
	for _, target := range slices.Concat([]string{n.Data}, n.image.Volumes, l.Volumes) {
		files[path.Join("/", target)] = nil
	}
	for _, m := range l.Container.Mounts {
		if target := path.Join("/", m.Target); m.Place == containerspec.OnDisk && !m.IsFile() {
			files[target] = m.Files
		} else {
			delete(files, target)
		}
	}
	for _, target := range slices.Sorted(maps.Keys(files)) {
		v := volume{Volume: kernel.Volume{Target: target, Dir: "."}, files: files[target], seeded: n.restored}
		if len(files) > 1 {
			v.Dir = strings.ReplaceAll(strings.Trim(target, "/"), "/", "-")
		}
		volumes = append(volumes, v)
	}
	return volumes
}

// addMounts gives the node the mounts that are not on its disk.
func (n *node) addMounts(l host.Launch) error {
	for _, m := range l.Container.Mounts {
		if m.Place == containerspec.OnDisk && !m.IsFile() {
			continue
		}
		if m.Place == containerspec.Shared && !m.IsFile() {
			shared := sharedPlace(m)
			if err := errors.Join(os.MkdirAll(shared, 0o755), n.root.Bind(shared, m.Target, false)); err != nil {
				return err
			}
		}
		if err := n.writeFiles(m.Target, m.Files); err != nil {
			return err
		}
	}
	return nil
}

// writeFiles writes the content of a mount.
func (n *node) writeFiles(target string, files []containerspec.File) (err error) {
	for _, f := range files {
		switch name := path.Join("/", target, f.Path); f.Mode.Type() {
		case fs.ModeDir:
			_, err = n.root.Make(name, true)
		case fs.ModeSymlink:
			var dir string
			if dir, err = n.root.Make(path.Dir(name), true); err == nil {
				err = os.Symlink(string(f.Content), filepath.Join(dir, path.Base(name)))
			}
		default:
			err = n.root.Write(name, string(f.Content), f.Mode.Perm()|0o600)
		}
		if err != nil && !errors.Is(err, fs.ErrExist) {
			return fmt.Errorf("prepare %s: %w", target, err)
		}
	}
	return nil
}

// mountVolumes mounts the volumes anew, since a power failure replaces the disk's directories.
func (n *node) mountVolumes() error {
	for _, v := range slices.Backward(n.volumes) {
		n.root.Unbind(v.Target)
	}
	var mounted []kernel.Volume
	for i := range n.volumes {
		v := &n.volumes[i]
		if err := n.mountVolume(v); err != nil {
			return err
		}
		real, err := n.root.Resolve(v.Target)
		if err != nil {
			return err
		}
		mounted = append(mounted, kernel.Volume{Target: strings.TrimPrefix(real, n.root.Path), Dir: v.Dir})
	}
	if n.disk != nil {
		n.machine.SetDisk(n.disk, mounted)
	}
	return nil
}

func (n *node) mountVolume(v *volume) error {
	dir := filepath.Join(n.backing(), v.Dir)
	if v.seeded {
		return n.root.Bind(dir, v.Target, false)
	}
	v.seeded = true
	err := os.MkdirAll(dir, 0o755)
	if real, missing := n.root.Resolve(v.Target); missing == nil && v.files == nil && n.image.Dir != "" {
		err = errors.Join(err, copyTree(real, dir))
	}
	return errors.Join(err, n.root.Bind(dir, v.Target, false), n.writeFiles(v.Target, v.files))
}

// wipe removes all data of the node.
func (n *node) wipe() error {
	if n.process != nil {
		return fmt.Errorf("%s is still running", n.Name)
	}
	n.wiped = true
	for i := range slices.Backward(n.volumes) {
		n.root.Unbind(n.volumes[i].Target)
		n.volumes[i].seeded = false
	}
	empty := func() error { return host.EmptyFolder(n.backing()) }
	if n.disk == nil {
		return empty()
	}
	return n.disk.Replace(empty)
}

var countFiles = onNode("files", func(_ context.Context, n *node, _ none) (count int, err error) {
	err = filepath.WalkDir(n.backing(), func(_ string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			count++
		}
		return err
	})
	return count, err
})
