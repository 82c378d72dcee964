//go:build linux && amd64

package snapshot

import (
	"bytes"
	"fmt"
	"runtime"
	"slices"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
	"rift/internal/base/lists"
)

// An Image is a state of a child process that runs this program: its private memory, and the
// registers of its threads. That includes Go's runtime, and needs no knowledge of it.
type Image struct {
	id       int
	threads  map[int]tracee.Registers
	mappings []tracee.Mapping
	spans    []tracee.Span // that may hold anything but zeros, in order
	data     []byte        // their content
	syscall  uint64        // the address of a SYSCALL instruction
}

// Capture returns the image of a process, which must be waiting for input. Free must be called.
func Capture(process int) (im *Image, err error) {
	defer tracee.Catch(&err)
	threads, release := freeze(process)
	defer release()
	first := threads[process]
	im = &Image{id: process, threads: make(map[int]tracee.Registers), mappings: first.Mappings()}
	im.spans, im.syscall = im.written(), findSyscall(first, im.mappings)
	for id, t := range threads {
		im.threads[id] = t.Registers().Restarted()
	}
	im.data, err = unix.Mmap(-1, 0, sizeOf(im.spans), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS)
	check(err, "allocate memory")
	_ = unix.Madvise(im.data, unix.MADV_HUGEPAGE) // it only saves time
	im.move(first.Gather)
	return im, nil
}

// Size returns how many bytes of memory the image takes.
func (im *Image) Size() int64 { return int64(len(im.data)) }

// Free frees the image.
func (im *Image) Free() { _ = unix.Munmap(im.data) }

// Rewind puts the process into the image's state. The threads that it has started since then exit,
// so later images become useless.
func (im *Image) Rewind() (err error) {
	defer tracee.Catch(&err)
	threads, release := freeze(im.id)
	defer release()
	control := func(t *tracee.Thread) *tracee.Remote {
		t.SetMask(^uint64(0))
		return tracee.ControlAt(t.ID, im.syscall)
	}
	for id, t := range threads {
		if _, had := im.threads[id]; !had {
			control(t).Quit()
		}
	}
	first := control(threads[im.id])
	im.remap(first)
	im.clearNewer(first)
	im.move(first.Scatter)
	for id, registers := range im.threads {
		if threads[id] == nil {
			tracee.Failf("a thread of the tracer has exited")
		}
		threads[id].SetRegisters(registers)
		_ = unix.Tgkill(im.id, id, unix.SIGURG) // the runtime may believe that one is on its way
	}
	return nil
}

// freeze stops all threads of a process, until release is called.
func freeze(process int) (threads map[int]*tracee.Thread, release func()) {
	runtime.LockOSThread()
	threads, frozen := make(map[int]*tracee.Thread), false
	release = func() {
		for _, t := range threads {
			t.Release()
		}
		runtime.UnlockOSThread()
	}
	defer func() {
		if !frozen {
			release()
		}
	}()
	for count := -1; count < len(threads); { // one may be starting another
		count = len(threads)
		for _, id := range numbers(fmt.Sprint("/proc/", process, "/task")) {
			if threads[id] == nil {
				threads[id] = tracee.Seize(id)
			}
		}
	}
	frozen = true
	return threads, release
}

// written returns the parts of the image's private mappings that may now hold anything but zeros.
func (im *Image) written() (all []tracee.Span) {
	for _, m := range im.mappings {
		switch {
		case m.Mode[1] != 'w' || m.Mode[3] != 'p':
		case m.Inode != 0:
			all = append(all, m.Span())
		default:
			all = append(all, resident(im.id, []tracee.Span{m.Span()})...)
		}
	}
	return all
}

func findSyscall(t *tracee.Thread, mappings []tracee.Mapping) uint64 {
	code := mappings[slices.IndexFunc(mappings, func(m tracee.Mapping) bool { return m.Mode == "r-xp" })]
	for page := code.Start; page < code.End; page += pageSize {
		if at := bytes.Index(tracee.ReadAll[byte](t, page, pageSize), []byte{0x0f, 0x05}); at >= 0 {
			return page + uint64(at)
		}
	}
	tracee.Failf("the tracer's code has no SYSCALL instruction")
	return 0
}

// move copies the image's data from or to the process.
func (im *Image) move(transfer func([]byte, ...tracee.Span) int) {
	const maxSpans = 1024
	data := im.data
	for part := range slices.Chunk(im.spans, maxSpans) {
		size := sizeOf(part)
		if n := transfer(data[:size], part...); n != size {
			tracee.Failf("copied only %d of %d bytes of the tracer", n, size)
		}
		data = data[size:]
	}
}

func sizeOf(spans []tracee.Span) (n int) {
	for _, s := range spans {
		n += int(s.Len)
	}
	return n
}

// remap undoes the changes of the process's mappings.
func (im *Image) remap(r *tracee.Remote) {
	isHeap := func(m tracee.Mapping) bool { return m.Path == "[heap]" }
	if at := slices.IndexFunc(im.mappings, isHeap); at >= 0 { // of the C library
		r.Call(unix.SYS_BRK, im.mappings[at].End)
	}
	now := r.Mappings()
	var edges []uint64
	for _, m := range slices.Concat(im.mappings, now) {
		edges = append(edges, m.Start, m.End)
	}
	slices.Sort(edges)
	edges = slices.Compact(edges)
	for i, at := range edges[:len(edges)-1] {
		switch was, is, size := mappingAt(im.mappings, at), mappingAt(now, at), edges[i+1]-at; {
		case was.Mode == is.Mode && was.Inode == is.Inode, is.Path == "[stack]":
		case was.Mode == "":
			r.Call(unix.SYS_MUNMAP, at, size)
		case was.Inode != 0:
			tracee.Failf("the tracer has unmapped %s", was.Path)
		default:
			r.Call(unix.SYS_MMAP, at, size, was.Protection(), unix.MAP_PRIVATE|unix.MAP_ANONYMOUS|unix.MAP_FIXED, ^uint64(0), 0)
		}
	}
}

// mappingAt returns the mapping that has an address, or the zero Mapping.
func mappingAt(all []tracee.Mapping, at uint64) tracee.Mapping {
	return lists.First(all, func(m tracee.Mapping) bool { return m.Start <= at && at < m.End })
}

// zeros is what clearNewer writes.
var zeros [256 << 10]byte

// clearNewer clears the pages that the process has touched only since the image. Go relies on the
// zeros of memory that it has not used. Pages that are freed would cost a fault in every branch.
func (im *Image) clearNewer(r *tracee.Remote) {
	const keep = 64 << 20
	old, kept := im.spans, uint64(0)
	for _, s := range im.written() {
		for at, end := s.Addr, s.Addr+s.Len; at < end; {
			for len(old) > 0 && old[0].Addr+old[0].Len <= at {
				old = old[1:]
			}
			if len(old) > 0 && old[0].Addr <= at {
				at = old[0].Addr + old[0].Len
				continue
			}
			size := end - at
			if len(old) > 0 {
				size = min(size, old[0].Addr-at)
			}
			if kept < keep {
				size = min(size, uint64(len(zeros)))
				r.Store(at, zeros[:size])
			} else {
				r.Call(unix.SYS_MADVISE, at, size, unix.MADV_DONTNEED)
			}
			at, kept = at+size, kept+size
		}
	}
}
