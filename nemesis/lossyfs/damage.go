//go:build linux

package lossyfs

import (
	"fmt"
	"io/fs"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"rift/internal/diskmodel"
)

// FlipAtRest durably flips one bit of a file. It chooses the file with r, among those that are not
// empty and match the pattern (see Faults.Path). It also drops the kernel's cache of the file, so
// that programs see the change.
func (f *FS) FlipAtRest(pattern string, r *rand.Rand) (Damage, error) {
	d, err := f.damage(pattern, r, func(d *Damage, file *os.File, c *diskmodel.Content, size int64) error {
		d.Offset, d.Bit = r.Int64N(size), r.IntN(8)
		var b [1]byte
		if _, err := file.ReadAt(b[:], d.Offset); err != nil {
			return err
		}
		b[0] ^= 1 << d.Bit
		d.Byte = b[0]
		c.Flip(d.Offset, d.Bit)
		_, err := file.WriteAt(b[:], d.Offset)
		return err
	})
	if err != nil {
		return Damage{}, fmt.Errorf("flip a bit at rest of %q in %s: %w", pattern, f.options.Mountpoint, err)
	}
	return d, nil
}

// TruncateTail durably cuts 1 to limit bytes off the end of a file, which it chooses as FlipAtRest
// does.
func (f *FS) TruncateTail(pattern string, limit int64, r *rand.Rand) (Damage, error) {
	if limit < 1 {
		return Damage{}, fmt.Errorf("truncate the tail of %q: invalid limit %d: must be at least 1", pattern, limit)
	}
	d, err := f.damage(pattern, r, func(d *Damage, file *os.File, c *diskmodel.Content, size int64) error {
		d.Bytes = 1 + r.Int64N(min(limit, size))
		d.Offset = size - d.Bytes
		c.Cut(d.Offset)
		return file.Truncate(d.Offset)
	})
	if err != nil {
		return Damage{}, fmt.Errorf("truncate the tail of %q in %s: %w", pattern, f.options.Mountpoint, err)
	}
	return d, nil
}

// A harm damages a file, and describes that in d. size is the file's live length.
type harm func(d *Damage, file *os.File, c *diskmodel.Content, size int64) error

// damage chooses a file, and damages it.
func (f *FS) damage(pattern string, r *rand.Rand, do harm) (Damage, error) {
	f.life.Lock()
	defer f.life.Unlock()
	paths, err := f.files(pattern)
	if err != nil {
		return Damage{}, err
	}
	if len(paths) == 0 {
		return Damage{}, ErrNoFile
	}
	return f.damageFile(paths[r.IntN(len(paths))], do)
}

// damageFile calls do while no program can write to the file. The caller holds f.life.
func (f *FS) damageFile(path string, do harm) (Damage, error) {
	d := Damage{Path: path}
	file, err := os.OpenFile(filepath.Join(f.options.Backing, d.Path), os.O_RDWR|unix.O_NOFOLLOW, 0)
	if err != nil {
		return d, err
	}
	defer file.Close()
	n := &node{}
	if f.volume != nil {
		if n, err = f.volume.nodeOf(file); err != nil {
			return d, err
		}
		if f.Intercepted() {
			err = n.changeMapped(0, math.MaxInt64, func() error { return damageNode(&d, n, file, do) })
			return d, err
		}
		// fails only if the kernel does not know the file
		defer f.volume.server.InodeNotify(n.id, 0, 0)
	}
	err = damageNode(&d, n, file, do)
	return d, err
}

func damageNode(d *Damage, n *node, file *os.File, do harm) error {
	n.Lock()
	defer n.Unlock()
	st, err := file.Stat()
	if err != nil {
		return err
	}
	if st.Size() == 0 {
		return ErrNoFile
	}
	return do(d, file, &n.Content, st.Size())
}

// nodeOf returns the node of a file in the backing directory.
func (v *volume) nodeOf(file *os.File) (*node, error) {
	fd, err := unix.Open(fmt.Sprintf("/proc/self/fd/%d", file.Fd()), unix.O_PATH|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.adopt(fd)
}

// files returns the files that match a pattern and are not empty, sorted by path.
func (f *FS) files(pattern string) ([]string, error) {
	wanted := Faults{Path: pattern}
	if err := wanted.Validate(); err != nil {
		return nil, err
	}
	var paths []string
	err := filepath.WalkDir(f.options.Backing, func(p string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		rel, err := filepath.Rel(f.options.Backing, p)
		if err != nil {
			return err
		}
		info, err := e.Info()
		if err == nil && info.Size() > 0 && wanted.concern(func() string { return rel }) {
			paths = append(paths, rel)
		}
		return err
	})
	return paths, err
}
