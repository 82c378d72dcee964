//go:build linux && amd64

package emulator

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"rift/internal/base/lists"
)

// A kernel has the paths of an installed Linux, relative to the root directory.
type kernel struct {
	image   string
	modules []string // those of drivers, after the ones that they need
}

// drivers lists what the kernel must have, built in or as modules.
var drivers = []string{"virtio_pci", "virtio_console", "9pnet_virtio", "9p", "overlay"}

// findKernel returns a readable kernel that has all drivers. Kernels for clouds do not.
func findKernel(root fs.FS) (kernel, bool) {
	// Not every system has moved /lib to /usr/lib.
	dirs, _ := fs.Glob(root, "lib/modules/*") // the pattern is valid
	moved, _ := fs.Glob(root, "usr/lib/modules/*")
	for _, dir := range slices.Backward(append(dirs, moved...)) {
		modules, ok := modulesIn(root, dir)
		for _, image := range []string{dir + "/vmlinuz", "boot/vmlinuz-" + path.Base(dir)} {
			if f, err := root.Open(image); err == nil && f.Close() == nil && ok {
				return kernel{image, modules}, true
			}
		}
	}
	return kernel{}, false
}

// modulesIn returns the files to load from a directory of modules, and whether it has each driver.
func modulesIn(root fs.FS, dir string) (files []string, ok bool) {
	needs, _ := fs.ReadFile(root, dir+"/modules.dep") // without these, drivers are missing
	builtIn, _ := fs.ReadFile(root, dir+"/modules.builtin")
	lines := strings.Split(string(needs), "\n")
	for _, driver := range drivers {
		file := "/" + driver + ".ko"
		line, isModule := lists.Find(lines, func(line string) bool {
			name, _, _ := strings.Cut(line, ":")
			return strings.Contains(name, file)
		})
		if !isModule && !strings.Contains(string(builtIn), file) {
			return nil, false
		}
		for _, name := range slices.Backward(strings.Fields(strings.Replace(line, ":", "", 1))) {
			files = lists.AddOnce(files, path.Join(dir, name))
		}
	}
	return files, true
}

// writeInitramfs writes the archive with which the kernel starts a job. Its first process is the
// job's program.
func (k kernel) writeInitramfs(w io.Writer, j job) error {
	j.Modules = lists.Map(k.modules, path.Base)
	encoded, err := json.Marshal(j)
	add := func(name string, content []byte, unread error) {
		err = cmp.Or(err, unread, writeEntry(w, name, content))
	}
	add(jobFile, encoded, nil)
	program, unread := os.ReadFile(j.Program)
	add("init", program, unread)
	for _, module := range k.modules {
		content, unread := os.ReadFile("/" + module)
		add(path.Base(module), content, unread)
	}
	add("TRAILER!!!", nil, nil)
	return err
}

// writeEntry writes an executable file to a cpio archive in the format newc.
func writeEntry(w io.Writer, name string, content []byte) error {
	const mode, alignment = 0o100755, 4
	head := fmt.Appendf(nil, "070701%08x%08x%016x%08x%08x%08x%032x%08x%08x%s\x00", 0, mode, 0, 1, 0, len(content), 0, len(name)+1, 0, name)
	for _, part := range [][]byte{head, content} {
		if _, err := w.Write(append(part, make([]byte, -len(part)&(alignment-1))...)); err != nil {
			return err
		}
	}
	return nil
}
