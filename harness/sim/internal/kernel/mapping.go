//go:build linux && amd64

package kernel

import (
	"cmp"
	"maps"
	"math/bits"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
	"rift/nemesis/lossyfs"
)

// The calls in this file concern the shared mappings of files on a lossy disk.

// mappedFiles is what a process knows of the failed syncs of the files that it has mapped.
type mappedFiles struct {
	reported map[uint64]int   // by inode number: how many it has learned of
	guards   map[uint64]guard // by address
}

func newMappedFiles() mappedFiles {
	return mappedFiles{reported: make(map[uint64]int), guards: make(map[uint64]guard)}
}

func (m mappedFiles) clone() mappedFiles {
	return mappedFiles{maps.Clone(m.reported), maps.Clone(m.guards)}
}

// mapShared notes a new shared mapping.
func (t *thread) mapShared() int64 {
	t.process.shared = nil
	t.pruneGuards()
	if is[*ring](t.object(4)) && t.args[3]&unix.MAP_ANONYMOUS == 0 {
		return t.mapRing()
	}
	f, ok := t.object(4).(*diskFile)
	if ok {
		t.process.mapped.reported[f.id.inode] = f.Failures()
	}
	switch {
	case !ok || !f.writable() || t.args[3]&unix.MAP_ANONYMOUS != 0:
	case t.args[2]&unix.PROT_WRITE == 0:
		t.machine.protectedMaps = true
	default:
		if err := f.Map(); err != nil {
			return t.diskResult(0, err)
		}
		return t.execute() // at once, or noticeUnmapped could miss it
	}
	return pass
}

// noticeUnmapped tells the disk if a file that is being synced is no longer mapped. No stop reports
// that, so it searches the memory of all processes, at ever longer intervals.
func (t *thread) noticeUnmapped(f *diskFile) error {
	if !f.Mapped() {
		return nil
	}
	if f.mappedSyncs++; bits.OnesCount(f.mappedSyncs) > 1 {
		return nil
	}
	for _, p := range t.machine.processes {
		if len(p.threads) > 0 && slices.ContainsFunc(p.threads[0].Mappings(), func(m tracee.Mapping) bool { return m.Inode == f.id.inode }) {
			return nil
		}
	}
	f.mappedSyncs = 0
	return f.Unmap()
}

// A mappedPart is a part of a file on the lossy disk that has a shared mapping.
type mappedPart struct {
	lossyfs.File
	tracee.Mapping
	from, to int64 // offsets in the file
}

// eachMapped calls do for each mapped part in some memory. It skips removed files.
func (t *thread) eachMapped(memory tracee.Span, do func(mappedPart) error) error {
	for _, m := range t.Mappings() {
		start, end := max(m.Start, memory.Addr), min(m.End, memory.Addr+memory.Len)
		name, inRoot := strings.CutPrefix(m.Path, t.machine.root)
		p, onDisk := t.machine.onDisk(name)
		if start >= end || !strings.HasSuffix(m.Mode, "s") || !inRoot || !onDisk {
			continue
		}
		f, err := t.disk().Open(p.name)
		if err != nil {
			continue
		}
		err = do(mappedPart{f, m, int64(m.Offset + start - m.Start), int64(m.Offset + end - m.Start)})
		if f.Close(); err != nil || t.dead {
			return err
		}
	}
	return nil
}

// memory returns the memory that the first two arguments describe.
func (t *thread) memory() tracee.Span { return tracee.Span{Addr: t.args[0], Len: t.args[1]} }

// mprotect notes the files that become writable in memory.
func (t *thread) mprotect() int64 {
	if !t.machine.protectedMaps || t.args[2]&unix.PROT_WRITE == 0 {
		return pass
	}
	if err := t.eachMapped(t.memory(), mappedPart.Map); err != nil {
		return t.diskResult(0, err)
	}
	return pass
}

func (t *thread) msync() int64 {
	if t.args[2]&unix.MS_SYNC == 0 {
		return pass
	}
	if result := t.execute(); result != 0 { // the kernel checks the arguments
		return result
	}
	disk := t.syncingDisk()
	err := t.eachMapped(t.memory(), func(m mappedPart) error { return t.syncMapped(disk, m) })
	if err == nil && !t.dead {
		return failure(disk.Latency()) // no part may have been on the lossy disk
	}
	return t.diskResult(0, t.guardAfter(err))
}

// syncMapped syncs a mapped part. It also fails if another sync of the file has failed, unless the
// process has learned of that here.
func (t *thread) syncMapped(disk lossyfs.Caller, m mappedPart) error {
	err := disk.SyncMapped(m.File, m.from, m.to)
	if reported := t.process.mapped.reported; reported[m.Inode] != m.Failures() {
		reported[m.Inode] = m.Failures()
		return cmp.Or[error](err, unix.EIO)
	}
	return err
}
