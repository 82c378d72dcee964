//go:build linux

package lossyfs

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"rift/internal/base/inode"
	"rift/internal/base/sched"
	"rift/internal/diskmodel"
)

// Limits of a recording.
const (
	maxRecorded      = 64       // writes; it forgets older ones
	maxRecordedBytes = 64 << 10 // of one write; it ignores the rest
)

// A Recording keeps the latest writes to a disk, so that one of them can be undone afterwards, as
// if the disk had acknowledged it without doing it.
type Recording struct {
	fs     *FS
	wanted Faults        // only its Path
	full   chan struct{} // closed when it has maxRecorded writes
	usable chan struct{} // closed when it has two writes to one file

	mu     sync.Mutex
	count  int
	twice  bool            // usable is closed
	writes []recordedWrite // the oldest first
}

// recordedWrite is a write that changed a file.
type recordedWrite struct {
	ino           uint64
	offset        int64
	before, after []byte // of the same length; before has zeros where the file had ended
}

// Record starts to record the writes to the files that match a pattern (see Faults.Path). It ends
// any earlier recording. The caller must call Stop.
func (f *FS) Record(pattern string) *Recording {
	r := &Recording{fs: f, wanted: Faults{Path: pattern}, full: make(chan struct{}), usable: make(chan struct{})}
	f.faults.recording.Store(r)
	return r
}

// Stop ends the recording. The writes that it has can still be undone.
func (r *Recording) Stop() { r.fs.faults.recording.CompareAndSwap(r, nil) }

// Await waits until the recording is full or the context ends, and returns how many writes it has.
func (r *Recording) Await(ctx context.Context) int {
	sched.Wait(ctx, r.full)
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.writes)
}

// AwaitUsable waits until the recording has a write that Lose may choose: one that was followed by
// another to the same file. It returns false if the context ends first.
func (r *Recording) AwaitUsable(ctx context.Context) bool {
	sched.Wait(ctx, r.usable)
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.twice
}

// add records a write that is about to be made. The node is locked.
func (r *Recording) add(n *node, offset int64, data []byte) {
	w := recordedWrite{ino: n.ino, offset: offset, after: slices.Clone(data[:min(len(data), maxRecordedBytes)])}
	w.before = make([]byte, len(w.after))
	if _, err := n.file.ReadAt(w.before, offset); err != nil && !errors.Is(err, io.EOF) || bytes.Equal(w.before, w.after) {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.twice && slices.ContainsFunc(r.writes, func(old recordedWrite) bool { return old.ino == w.ino }) {
		r.twice = true
		close(r.usable)
	}
	r.writes = append(r.writes[max(0, len(r.writes)+1-maxRecorded):], w)
	if r.count++; r.count == maxRecorded {
		close(r.full)
	}
}

// Lose durably undoes one of the recorded writes, which it chooses with random among the older
// ones whose data is still in place. Later writes stay, and so does the file's length. No program
// may be writing to the disk.
func (r *Recording) Lose(random *rand.Rand) (Damage, error) { return r.undo(random, false) }

// Misdirect is like Lose, and also writes the data to another place in the same file, a whole
// number of sectors away. If the file has no room for that, the write is only lost.
func (r *Recording) Misdirect(random *rand.Rand) (Damage, error) { return r.undo(random, true) }

func (r *Recording) undo(random *rand.Rand, misdirect bool) (d Damage, err error) {
	f := r.fs
	f.life.Lock()
	defer f.life.Unlock()
	path, w, err := r.choose(random)
	if err == nil {
		d, err = f.damageFile(path, func(d *Damage, file *os.File, c *diskmodel.Content, size int64) error {
			d.Offset, d.Bytes, d.Landed = w.offset, int64(len(w.after)), w.offset
			d.Written, d.Stale = w.after, w.before
			put := func(data []byte, at int64) error {
				c.Overwrite(at, data)
				_, err := file.WriteAt(data, at)
				return err
			}
			if err := put(w.before, w.offset); err != nil || !misdirect {
				return err
			}
			if d.Landed = w.elsewhere(backingFile{file}, size, random); d.Landed == w.offset {
				return nil
			}
			return put(w.after, d.Landed)
		})
	}
	if err != nil {
		return Damage{}, fmt.Errorf("undo a write in %s: %w", f.options.Mountpoint, err)
	}
	return d, nil
}

// choose returns a write whose data is still in place, and the path of its file.
func (r *Recording) choose(random *rand.Rand) (string, recordedWrite, error) {
	paths, err := r.fs.files("")
	if err != nil {
		return "", recordedWrite{}, err
	}
	byInode := make(map[uint64]string)
	for _, path := range paths {
		var st unix.Stat_t
		if inode.Lstat(filepath.Join(r.fs.options.Backing, path), &st) == nil {
			byInode[st.Ino] = path
		}
	}
	writes := r.older()
	random.Shuffle(len(writes), func(i, j int) { writes[i], writes[j] = writes[j], writes[i] })
	for _, w := range writes {
		if path, ok := byInode[w.ino]; ok && Holds(filepath.Join(r.fs.options.Backing, path), w.offset, w.after) {
			return path, w, nil
		}
	}
	return "", recordedWrite{}, ErrNoWrite
}

// older returns the older half of the writes to each file. No checksum can tell the loss of the
// last ones from a crash before they were synced.
func (r *Recording) older() (writes []recordedWrite) {
	r.mu.Lock()
	defer r.mu.Unlock()
	all, taken := make(map[uint64]int), make(map[uint64]int)
	for _, w := range r.writes {
		all[w.ino]++
	}
	for _, w := range r.writes {
		if taken[w.ino]++; taken[w.ino] <= all[w.ino]/2 {
			writes = append(writes, w)
		}
	}
	return writes
}

// elsewhere returns a random offset in a file at which the write fits without touching its own
// place, or the write's own offset if it finds none. It prefers one before the next hole.
func (w recordedWrite) elsewhere(file backingFile, size int64, random *rand.Rand) int64 {
	const tries = 32
	length, within := int64(len(w.after)), w.offset%diskmodel.SectorSize
	if hole, err := file.Seek(w.offset, unix.SEEK_HOLE); err == nil && hole-length >= max(length, diskmodel.SectorSize) {
		size = min(size, hole) // the rest may be reserved space, which no program reads
	}
	for range tries {
		at := within + diskmodel.SectorSize*random.Int64N(1+max(0, size-length-within)/diskmodel.SectorSize)
		if at+length <= size && (at+length <= w.offset || at >= w.offset+length) {
			return at
		}
	}
	return w.offset
}
