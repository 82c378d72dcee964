//go:build linux

package local

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"rift/harness/internal/bridge"
	"rift/harness/internal/host"
	"rift/harness/internal/sandbox"
	"rift/nemesis/netspace"
)

// volumesOf returns the mounts of a node's data directory and volumes. On this machine, the node's
// disk is at n.Data. Without volumes, the data directory is the whole disk. Otherwise each has a
// directory of its own there, since a store may refuse to find its volumes in its data directory.
func volumesOf(n host.Node, l host.Launch) (volumes []sandbox.Mount) {
	if len(l.Volumes) == 0 {
		return []sandbox.Mount{{Source: n.Data, Target: n.Data}}
	}
	volumes = []sandbox.Mount{{Source: filepath.Join(n.Data, "data"), Target: n.Data}}
	for _, target := range l.Volumes {
		target = filepath.Join("/", target)
		if slices.ContainsFunc(volumes, func(v sandbox.Mount) bool { return v.Target == target }) {
			continue
		}
		source := filepath.Join(n.Data, strings.ReplaceAll(target[1:], "/", "-"))
		for slices.ContainsFunc(volumes, func(v sandbox.Mount) bool { return v.Source == source }) { // /a/b and /a-b
			source += "-"
		}
		volumes = append(volumes, sandbox.Mount{Source: source, Target: target})
	}
	return volumes
}

// checkVolumes refuses a volume that would hide what the node needs to start.
func checkVolumes(l host.Launch) error {
	for _, v := range l.Volumes {
		for _, needed := range slices.Concat([]string{l.Program, "/proc"}, slices.Sorted(maps.Keys(l.Files))) {
			if sandbox.Within(sandbox.Resolve(filepath.Join("/", v)), sandbox.Resolve(needed)) {
				return fmt.Errorf("invalid volume %s: it starts empty, so it must not contain %s; list only directories with data", v, needed)
			}
		}
	}
	return nil
}

// wholeDisk returns the path at which a node sees all of its disk.
func (n *node) wholeDisk() string {
	if len(n.volumes) == 1 {
		return n.Data
	}
	return n.Data + ".volumes"
}

// makeSandbox creates the sandbox of a node, which keeps the node's private files across restarts.
func (l *Hosts) makeSandbox(n *node) (err error) {
	spec := sandbox.Spec{
		Network: netspace.Path(bridge.Namespace(l.tag, n.Name)),
		// Not the data directory: this process may serve that file system itself, and cannot
		// respond between fork and exec.
		Dir: l.data, Writable: []string{filepath.Dir(n.launch.Program)},
	}
	if project, err := os.Getwd(); err == nil {
		spec.Writable = append(spec.Writable, project)
	}
	for _, v := range n.volumes[1:] {
		spec.Writable = append(spec.Writable, v.Target)
	}
	for path := range n.launch.Texts {
		if path = filepath.Join("/", path); !sandbox.Within(n.Data, path) {
			spec.Hidden = append(spec.Hidden, path)
		}
	}
	if n.sandbox, err = sandbox.New(spec); err != nil {
		return fmt.Errorf("protect this machine's files from the node: %w; use --cluster docker, or rift sim", err)
	}
	if disk := l.disks.Of(n.Name); disk != nil {
		if err := n.sandbox.Do(disk.FilterCalls); err != nil {
			l.log.Warn("sync, syncfs and posix_fadvise will have no effect", "node", n.Name, "error", err)
		}
	}
	return nil
}

// prepareFiles makes a node's files ready for its next start, and returns the launch for that. It
// mounts the disk anew, since a power failure replaces the file system.
func (l *Hosts) prepareFiles(n *node) (launch host.Launch, err error) {
	if n.sandbox == nil {
		if err := l.makeSandbox(n); err != nil {
			return launch, err
		}
	}
	if err := l.makeVolumes(n); err != nil {
		return launch, fmt.Errorf("create its volumes: %w", err)
	}
	if err := n.sandbox.Mount(l.mountsOf(n)); err != nil {
		return launch, err
	}
	empty := n.launch.First != nil && !slices.ContainsFunc(n.volumes, func(v sandbox.Mount) bool { return !n.launch.Empty(v.Target, v.Source) })
	launch, _ = n.launch.For(empty, n.wiped)
	return launch, n.sandbox.Do(func() error { return writeTexts(launch.Texts, n.owner) })
}

// makeVolumes creates the directories of a node's volumes on a new or wiped disk. No power failure
// takes them back.
func (l *Hosts) makeVolumes(n *node) error {
	if n.hasVolumes || len(n.volumes) == 1 {
		return nil
	}
	for _, v := range n.volumes {
		// A script may switch to the user who owns the machine's directory.
		if err := errors.Join(os.MkdirAll(v.Source, 0o755), copyOwner(v.Target, v.Source), n.owner.Own(v.Source)); err != nil {
			return err
		}
	}
	n.hasVolumes = true
	if disk := l.disks.Of(n.Name); disk != nil {
		return disk.Sync()
	}
	return nil
}

// copyOwner gives a directory the owner and mode of another, if that exists.
func copyOwner(from, to string) error {
	var st unix.Stat_t
	if unix.Stat(from, &st) != nil {
		return nil
	}
	_ = os.Chown(to, int(st.Uid), int(st.Gid)) // a user namespace may lack the owner
	return unix.Chmod(to, st.Mode&^unix.S_IFMT|0o700)
}

// mountsOf returns all that a node shares with this machine, parents first.
func (l *Hosts) mountsOf(n *node) []sandbox.Mount {
	assertions := l.assertions.Folder(n.Name)
	mounts := append(slices.Clone(n.volumes), sandbox.Mount{Source: assertions, Target: assertions})
	if len(n.volumes) > 1 {
		mounts = append(mounts, sandbox.Mount{Source: n.Data, Target: n.wholeDisk(), ReadOnly: true})
	}
	entries, _ := os.ReadDir(l.data) // it has the data directories
	for _, e := range entries {
		if path := filepath.Join(l.data, e.Name()); e.Type() == fs.ModeSocket { // of a system's assistant
			mounts = append(mounts, sandbox.Mount{Source: path, Target: path, ReadOnly: true})
		}
	}
	slices.SortFunc(mounts, func(a, b sandbox.Mount) int { return strings.Compare(a.Target, b.Target) })
	return mounts
}

// writeTexts writes text files. It must be called in a sandbox.
func writeTexts(texts map[string]string, owner host.Owner) error {
	for path, text := range texts {
		if err := owner.WriteText("/", sandbox.Resolve(filepath.Join("/", path))[1:], text); err != nil {
			return fmt.Errorf("write %s: %w", path, err)
		}
	}
	return nil
}
