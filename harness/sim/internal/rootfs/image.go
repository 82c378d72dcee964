//go:build linux

package rootfs

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

// ErrOverlay reports that a machine has changed its image in a way that overlayfs cannot record.
// Before Linux 6.6, tmpfs lacks the attribute that marks a directory as replaced. See [Spec.Copy].
var ErrOverlay = errors.New("overlayfs cannot remove or replace a directory of an image on this kernel")

// Overlays reports whether the root is an image that is mounted with overlayfs.
func (r *Root) Overlays() bool { return r.overlays }

func (r *Root) mountImage(image string) error {
	lower, upper, work := filepath.Join(r.dir, "lower"), filepath.Join(r.dir, "upper"), filepath.Join(r.dir, "work")
	for _, dir := range []string{r.Path, lower, upper, work} {
		if err := os.Mkdir(dir, 0o755); err != nil {
			return err
		}
	}
	err := unix.Mount(image, lower, "", unix.MS_BIND, "") // its own path may have commas
	if err == nil {
		err = unix.Mount("rift", r.Path, "overlay", 0, fmt.Sprintf("lowerdir=%s,upperdir=%s,workdir=%s,userxattr", lower, upper, work))
	}
	if err != nil {
		return fmt.Errorf("mount its image with overlayfs: %w", err)
	}
	r.overlays = true
	return nil
}

// copyImage makes the root a copy of an image.
func (r *Root) copyImage(image string) error {
	return filepath.WalkDir(image, func(from string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := e.Info()
		if err != nil {
			return err
		}
		switch to := r.Path + from[len(image):]; e.Type() {
		case fs.ModeDir:
			return errors.Join(os.Mkdir(to, 0o700), os.Chmod(to, info.Mode().Perm()))
		case fs.ModeSymlink:
			target, err := os.Readlink(from)
			return errors.Join(err, os.Symlink(target, to))
		default:
			return errors.Join(copyContent(from, to), os.Chmod(to, info.Mode().Perm()), os.Chtimes(to, time.Time{}, info.ModTime()))
		}
	})
}

func copyContent(from, to string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.Create(to)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}
