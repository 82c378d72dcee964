// Package inode hides that restoring a snapshot of a simulation gives files new inode numbers. Its
// functions are like those of package unix, but report the number that each file had at first.
//
// Only the tracer of a simulation calls [Inherit], on the one thread that also uses the files.
package inode

import "golang.org/x/sys/unix"

type id struct{ device, inode uint64 }

// originals holds the first number of each file that has replaced another.
var originals = make(map[id]uint64)

// Inherit makes the file with a real number stand for an earlier one on the same device.
func Inherit(device, real, original uint64) {
	if real == original {
		delete(originals, id{device, real})
	} else {
		originals[id{device, real}] = original
	}
}

// Of returns the original number of the file with a real one.
func Of(device, real uint64) uint64 {
	if original, ok := originals[id{device, real}]; ok {
		return original
	}
	return real
}

func translate(st *unix.Stat_t, err error) error {
	if err == nil {
		st.Ino = Of(st.Dev, st.Ino)
	}
	return err
}

// Stat is like [unix.Stat].
func Stat(path string, st *unix.Stat_t) error { return translate(st, unix.Stat(path, st)) }

// Lstat is like [unix.Lstat].
func Lstat(path string, st *unix.Stat_t) error { return translate(st, unix.Lstat(path, st)) }

// Fstat is like [unix.Fstat].
func Fstat(fd int, st *unix.Stat_t) error { return translate(st, unix.Fstat(fd, st)) }

// Fstatat is like [unix.Fstatat].
func Fstatat(dir int, path string, st *unix.Stat_t, flags int) error {
	return translate(st, unix.Fstatat(dir, path, st, flags))
}

// Forget undoes all calls of [Inherit], once their file systems are gone.
func Forget() { clear(originals) }
