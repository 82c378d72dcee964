//go:build linux

package qemu

import (
	"context"
	"crypto/sha256"
	"embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

//go:embed scripts
var scripts embed.FS

// Image is a machine that has been built and booted.
type Image struct {
	machine Machine
	dir     string // has the files kernel, initrd, disk and state
}

// Image returns the image of m from the cache. If it is not there, Image builds it and reports
// that to log. Building needs root, and takes minutes.
func (m Machine) Image(ctx context.Context, log io.Writer) (*Image, error) {
	version, err := command(ctx, m.emulator(), "-version").Output()
	if err != nil {
		return nil, fmt.Errorf("%w; run `apt-get install %s`", err, tools)
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return nil, err
	}
	cache = filepath.Join(cache, "rift", "machines", m.Name)
	unlock, err := lock(cache)
	if err != nil {
		return nil, err
	}
	defer unlock()

	// The names of the directories change with everything that goes into them.
	root := filepath.Join(cache, "root-"+digest("scripts/packages", m.Suite, m.Arch, m.Kernel))
	image := &Image{m, filepath.Join(cache, "image-"+digest("scripts/*", m, m.hardware(), version))}
	return image, once(image.dir, func(dir string) error {
		fmt.Fprintf(log, "machines: building %s in %s\n", m.Name, cache)
		err := once(root, func(root string) error {
			return script(ctx, "packages", root, m.Suite, m.Arch, m.Kernel)
		})
		if err != nil {
			return err
		}
		if err := script(ctx, "disk", root, dir, m.Name); err != nil {
			return err
		}
		return (&Image{m, dir}).boot(ctx)
	})
}

// tools lists the packages that the host needs.
const tools = "qemu-system-x86 qemu-system-arm mmdebstrap e2fsprogs kmod cpio xz-utils"

// lock creates dir, and waits until no other process builds in it.
func lock(dir string) (unlock func(), err error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	f, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return func() { _ = f.Close() }, nil
}

// digest returns a short hash of the scripts that match pattern, and of values.
func digest(pattern string, values ...any) string {
	hash := sha256.New()
	names, _ := fs.Glob(scripts, pattern) // the patterns are constants
	for _, name := range names {
		text, _ := scripts.ReadFile(name) // Glob has found it
		hash.Write(text)
	}
	fmt.Fprintln(hash, values...)
	return fmt.Sprintf("%.6x", hash.Sum(nil))
}

// once makes dir with fill, unless it exists. The directory appears only when it is complete.
func once(dir string, fill func(dir string) error) error {
	if _, err := os.Stat(dir); err == nil {
		return nil
	}
	part := dir + ".part"
	if err := os.RemoveAll(part); err != nil {
		return err
	}
	if err := os.Mkdir(part, 0o755); err != nil {
		return err
	}
	if err := fill(part); err != nil {
		return err
	}
	return os.Rename(part, dir)
}

// script runs one of the scripts on the host, with the others beside it. It gets a PID namespace,
// so that an interrupt ends all of its processes.
func script(ctx context.Context, name string, args ...string) error {
	dir, err := os.MkdirTemp("", "rift-machines-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := os.CopyFS(dir, scripts); err != nil {
		return err
	}
	cmd := command(ctx, "bash", append([]string{filepath.Join(dir, "scripts", name)}, args...)...)
	cmd.SysProcAttr.Cloneflags = syscall.CLONE_NEWPID
	cmd.SysProcAttr.Unshareflags = syscall.CLONE_NEWNS
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("script %s: %w\n%s\nIt needs the packages %s", name, err, tail(out), tools)
	}
	return nil
}

// bootLimit is how long a machine may take to boot on a busy host.
const bootLimit = 20 * time.Minute

// boot starts the machine from its disk, and saves it once it waits for a job.
func (i *Image) boot(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, bootLimit)
	defer cancel()
	e, err := i.start(ctx, mounts{job: i.dir, bin: i.dir, share: i.dir})
	if err != nil {
		return err
	}
	select {
	case <-e.waiting:
		return e.close(e.save())
	case <-e.exited:
		return e.close(errors.New("the machine did not boot"))
	}
}
