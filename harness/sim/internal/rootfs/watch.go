//go:build linux

package rootfs

import (
	"encoding/binary"
	"io/fs"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// A root may serve one run after another, if no run can see anything of the last. The real kernel
// reports what programs change, through inotify, so it does not matter how they do that. A root
// that was changed outside its disk is not used again; see reset.go for the disk.

// A watcher collects those reports.
type watcher struct {
	fd      int
	copies  map[int32]*entry // the files on the disk, by their watches
	depth   int              // of calls of OwnChanges
	tainted bool
}

const changes = unix.IN_MODIFY | unix.IN_ATTRIB | unix.IN_CLOSE_WRITE | unix.IN_CREATE | unix.IN_DELETE | unix.IN_MOVE | unix.IN_MOVE_SELF

// Watch begins to watch the root of a command, before any program has run. If this machine does not
// allow that, the root counts as tainted.
func (r *Root) Watch() {
	fd, err := unix.InotifyInit1(unix.IN_NONBLOCK | unix.IN_CLOEXEC)
	if err != nil {
		return
	}
	r.watcher = &watcher{fd: fd, copies: make(map[int32]*entry)}
	r.watcher.addDir(r.Path + "/dev/shm")
	err = filepath.WalkDir(r.back, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() {
			r.watcher.addDir(path)
		}
		return err
	})
	r.watcher.tainted = r.watcher.tainted || err != nil
}

// Watched reports whether [Root.Watch] has taken effect.
func (r *Root) Watched() bool { return r.watcher != nil }

// Tainted reports whether a program may have changed anything outside the disk.
func (r *Root) Tainted() bool { return r.watcher == nil || r.watcher.read() }

// OwnChanges keeps the changes from tainting the root until end is called. No program may run in
// between.
func (r *Root) OwnChanges() (end func()) {
	w := r.watcher
	if w == nil {
		return func() {}
	}
	w.read()
	w.depth++
	return func() {
		w.read()
		w.depth--
	}
}

// addDir watches a directory outside the disk. w may be nil.
func (w *watcher) addDir(real string) {
	if w != nil {
		_, err := unix.InotifyAddWatch(w.fd, real, changes)
		w.tainted = w.tainted || err != nil
	}
}

// addCopy watches a file that has just been copied to the disk. w may be nil.
func (w *watcher) addCopy(real string, e *entry) {
	if w == nil {
		return
	}
	if watch, err := unix.InotifyAddWatch(w.fd, real, changes|unix.IN_ONESHOT); err == nil {
		w.copies[int32(watch)], e.intact = e, true
	}
}

// read takes the reports so far, and returns whether the root is tainted.
func (w *watcher) read() bool {
	var buffer [1024]byte
	for {
		n, err := unix.Read(w.fd, buffer[:])
		if err != nil {
			w.tainted = w.tainted || err != unix.EAGAIN
			return w.tainted
		}
		for rest := buffer[:n]; len(rest) > 0; {
			var e unix.InotifyEvent
			_, _ = binary.Decode(rest, binary.NativeEndian, &e) // the kernel returns whole events
			rest = rest[unix.SizeofInotifyEvent+e.Len:]
			if file := w.copies[e.Wd]; file == nil {
				w.tainted = w.tainted || w.depth == 0 || e.Mask&unix.IN_Q_OVERFLOW != 0
			} else if file.intact = false; e.Mask&unix.IN_IGNORED != 0 {
				delete(w.copies, e.Wd)
			}
		}
	}
}
