//go:build linux

package ssh

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rift/harness/internal/host"
	"rift/harness/internal/libraries"
	"rift/internal/base/remote"
)

// install copies to a node's machine what a launch needs, and returns the launch for there.
func (h *hosts) install(ctx context.Context, n *node, l host.Launch) (_ host.Launch, err error) {
	if l.First != nil {
		first, err := h.install(ctx, n, *l.First)
		if err != nil {
			return l, err
		}
		l.First = &first
	}
	switch {
	case h.containers:
		return n.installImage(ctx, l)
	case l.Image != "":
		return l, fmt.Errorf("it runs image %s; with --cluster ssh, only a system file can name an image", l.Image)
	}
	return n.copyFiles(ctx, l)
}

// MakeImage copies the program or the image of a later launch, while the nodes still run.
func (h *hosts) MakeImage(ctx context.Context, l host.Launch) error {
	return h.each(func(_ int, m *machine) error {
		if len(m.info.Nodes) == 0 {
			return nil
		}
		n := h.nodes[m.info.Nodes[0].Name]
		later := host.Launch{Image: l.Image, Program: l.Program, Root: l.Root, Files: make(map[string]string)}
		for there, here := range l.Files {
			if there != here { // a path on the machine of one node
				later.Files[host.CopyPath(n.Node, here)] = here
			}
		}
		_, err := h.install(ctx, n, later)
		return err
	})
}

// amongFiles begins a Program that is a path as the node sees it.
const amongFiles = "image:"

// programAsFile makes a launch's program one of its files, at its host.CopyPath.
func (n *node) programAsFile(l host.Launch) (host.Launch, error) {
	if strings.HasPrefix(l.Program, amongFiles) {
		return l, nil
	}
	here, err := filepath.Abs(l.Program)
	there := host.CopyPath(n.Node, here)
	files := map[string]string{there: here}
	maps.Copy(files, l.Files)
	l.Program, l.Files = amongFiles+there, files
	return l, err
}

// copyFiles copies a launch's program and files, with their libraries. A file with the same path on
// both sides, such as the shell, is the machine's own.
func (n *node) copyFiles(ctx context.Context, l host.Launch) (host.Launch, error) {
	l, err := n.programAsFile(l)
	if err != nil {
		return l, err
	}
	files := make(map[string]string) // path there -> path here
	for there, here := range l.Files {
		if _, below := host.Below(host.CopyPath(n.Node, "/"), there); below {
			files[there] = here
		} else if there != here {
			return l, fmt.Errorf("it needs %s at %s, but on other machines Rift writes only to its own directory", here, there)
		}
	}
	var folders []string
	for _, there := range slices.Sorted(maps.Keys(files)) {
		needed, err := libraries.Portable(files[there], l.Root)
		if err != nil {
			return l, err
		}
		for name, here := range needed {
			files[filepath.Join(there+".lib", filepath.Base(name))] = here
			folders = append(folders, there+".lib")
		}
	}
	for there, here := range files {
		if err := n.machine.copyFile(ctx, here, there); err != nil {
			return l, fmt.Errorf("copy %s: %w", here, err)
		}
	}
	if len(folders) > 0 {
		l.Env = append([]string{"LD_LIBRARY_PATH=" + strings.Join(slices.Compact(folders), ":")}, l.Env...)
	}
	l.Program, l.Root, l.Files = strings.TrimPrefix(l.Program, amongFiles), "", nil
	return l, nil
}

// copyFile copies a file to the machine, unless it is there.
func (m *machine) copyFile(ctx context.Context, here, there string) error {
	m.copying.Lock()
	defer m.copying.Unlock()
	if m.copied[there] {
		return nil
	}
	f, err := os.Open(here)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	r, content := fileRequest{Path: there, Mode: info.Mode().Perm()}, io.Reader(f)
	if own, err := os.Stat(self); err == nil && m.Identical && os.SameFile(own, info) {
		r.Self, content = true, strings.NewReader("")
	}
	err = receiveFile.Send(ctx, m.Machine, r, content)
	m.copied[there] = err == nil
	return err
}

// self is this program.
const self = "/proc/self/exe"

type fileRequest struct {
	Path string
	Mode fs.FileMode
	Self bool // the content is the agent's own program, and is not sent
}

var receiveFile = remote.NewStream("site.file", func(_ context.Context, r fileRequest, conn net.Conn) error {
	content := io.Reader(conn)
	if r.Self {
		f, err := os.Open(self)
		if err != nil {
			return err
		}
		defer f.Close()
		content = f
	}
	return writeFile(r.Path, os.O_TRUNC, r.Mode, content)
})
