//go:build linux && amd64

package snapshot

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
	"rift/internal/base/inode"
)

const pageSize, hugePageSize = 4 << 10, 2 << 20

// memory is what a fork does not preserve of the memory of a process.
type memory struct {
	wiped, unforked []tracee.Span // with MADV_WIPEONFORK and MADV_DONTFORK
	huge            []uint64      // the addresses of its private huge pages
	shared          []sharedMapping
}

// A sharedMapping is that of a file, of a System V segment, or else has its content here.
type sharedMapping struct {
	tracee.Mapping
	file    *description
	segment bool
	content data // by address
}

// inspect notes the properties of a process's mappings, and charges for its private memory.
func (m *memory) inspect(r *tracee.Remote, s *store) {
	var from, to uint64
	for line := range strings.Lines(readFile(r.Proc("smaps"))) {
		name, value, _ := strings.Cut(line, " ")
		switch span := (tracee.Span{Addr: from, Len: to - from}); name {
		case "Anonymous:":
			size, _ := strconv.ParseInt(strings.Fields(value)[0], 10, 64) // the kernel has written it
			s.charge(size << 10)
		case "AnonHugePages:":
			if strings.Fields(value)[0] != "0" {
				m.addHuge(resident(r.ID, []tracee.Span{span}))
			}
		case "VmFlags:":
			if strings.Contains(value, "wf ") {
				m.wiped = append(m.wiped, span)
			}
			if strings.Contains(value, "dc ") {
				m.unforked = append(m.unforked, span)
			}
		default:
			if !strings.HasSuffix(name, ":") {
				_, _ = fmt.Sscanf(name, "%x-%x", &from, &to) // likewise
			}
		}
	}
}

func (m *memory) addHuge(resident []tracee.Span) {
	for _, s := range resident {
		for at := (s.Addr + hugePageSize - 1) &^ (hugePageSize - 1); at+hugePageSize <= s.Addr+s.Len; at += hugePageSize {
			m.huge = append(m.huge, at)
		}
	}
}

// advise applies or suspends the advice that keeps a fork from copying some memory.
func (m *memory) advise(r *tracee.Remote, applies bool) {
	wipe, fork := uint64(unix.MADV_KEEPONFORK), uint64(unix.MADV_DOFORK)
	if applies {
		wipe, fork = unix.MADV_WIPEONFORK, unix.MADV_DONTFORK
	}
	for _, s := range m.wiped {
		r.Call(unix.SYS_MADVISE, s.Addr, s.Len, wipe)
	}
	for _, s := range m.unforked {
		r.Call(unix.SYS_MADVISE, s.Addr, s.Len, fork)
	}
}

// saveShared saves the memory that a template shares with files and with other processes. It unmaps
// what a restore maps again: a mapping holds the locks of its file, and PostgreSQL does not restart
// while its segment is attached.
func (m *memory) saveShared(template *tracee.Remote, s *snapshot, ipc *IPC) {
	const reserved = unix.MAP_PRIVATE | unix.MAP_ANONYMOUS | unix.MAP_FIXED
	for _, mapping := range template.Mappings() {
		if mapping.Inode == 0 && !mapping.IsSegment() || mapping.IsPages() {
			continue
		}
		if mapping.Mode[3] == 'p' {
			s.files.pin(mapping.Path)
			continue
		}
		saved := sharedMapping{Mapping: mapping, file: s.mappedFile(mapping), segment: s.hasSegment(ipc, mapping)}
		switch span := mapping.Span(); {
		case saved.file != nil || saved.segment:
			template.Call(unix.SYS_MMAP, span.Addr, span.Len, unix.PROT_NONE, reserved, ^uint64(0), 0)
		case mapping.Mode[1] != 'w' || s.hasContent(mapping):
			continue
		default:
			saved.content = s.store.add(inCore(template, span), func(b []byte, at int64) {
				template.Gather(b, tracee.Span{Addr: uint64(at), Len: uint64(len(b))})
			})
		}
		m.shared = append(m.shared, saved)
	}
}

// mappedFile returns a description for a mapping of one of the saved files, or nil.
func (s *snapshot) mappedFile(m tracee.Mapping) *description {
	id := fileID{m.Device, m.Inode}
	var st unix.Stat_t
	if inode.Stat(m.Path, &st) == nil { // overlayfs shows another ID in mappings
		id = idOf(&st)
	}
	if s.files.byID[id] == nil {
		return nil
	}
	flags := unix.O_RDWR // the program may make it writable
	if m.Mode[1] != 'w' && unix.Access(m.Path, unix.W_OK) == unix.EROFS {
		flags = unix.O_RDONLY
	}
	return s.descriptors.add(id, m.Path, flags)
}

// hasContent reports whether an earlier process has saved the same shared memory.
func (s *snapshot) hasContent(m tracee.Mapping) bool {
	return slices.ContainsFunc(s.processes, func(p *process) bool {
		return slices.ContainsFunc(p.memory.shared, func(other sharedMapping) bool { return other.Mapping == m })
	})
}

// inCore returns the parts of some shared memory that have ever been used.
func inCore(r *tracee.Remote, s tracee.Span) (all []extent) {
	pages := s.Len / pageSize
	flags := r.Call(unix.SYS_MMAP, 0, pages, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS, ^uint64(0), 0)
	defer r.Call(unix.SYS_MUNMAP, flags, pages)
	r.Call(unix.SYS_MINCORE, s.Addr, s.Len, flags)
	for i, flag := range tracee.ReadAll[byte](&r.Thread, flags, int(pages)) {
		switch at, last := int64(s.Addr)+int64(i)*pageSize, len(all)-1; {
		case flag&1 == 0:
		case last >= 0 && all[last].to == at:
			all[last].to += pageSize
		default:
			all = append(all, extent{at, at + pageSize})
		}
	}
	return all
}

// restore completes the memory of a new process. It calls pass for each file that it needs.
func (m *memory) restore(r *tracee.Remote, segments map[uint64]uint64, pass func(*description, func(fd uint64))) {
	const readOnly, remap = 0o10000, 0o40000 // SHM_RDONLY, SHM_REMAP
	for _, s := range m.shared {
		switch span := s.Span(); {
		case s.file != nil:
			pass(s.file, func(fd uint64) {
				r.Call(unix.SYS_MMAP, span.Addr, span.Len, s.Protection(), unix.MAP_SHARED|unix.MAP_FIXED, fd, s.Offset)
			})
		case s.segment && s.Mode[1] == 'w':
			r.Call(unix.SYS_SHMAT, segments[s.Inode], span.Addr, remap)
		case s.segment:
			r.Call(unix.SYS_SHMAT, segments[s.Inode], span.Addr, remap|readOnly)
		default:
			s.restoreContent(r)
		}
	}
	m.advise(r, true)
	// The first write would split a huge page, and each of its small ones would cost a fault.
	for _, at := range m.huge {
		tracee.Write(&r.Thread, at, tracee.Read[byte](&r.Thread, at))
		r.Try(unix.SYS_MADVISE, at, hugePageSize, unix.MADV_COLLAPSE) // Linux 6.1 has it
	}
}

func (s sharedMapping) restoreContent(r *tracee.Remote) {
	used := inCore(r, s.Span())
	for _, gap := range s.content.gaps(extent{int64(s.Start), int64(s.End)}) {
		if slices.ContainsFunc(used, func(x extent) bool { return x.from < gap.to && gap.from < x.to }) {
			r.Call(unix.SYS_MADVISE, uint64(gap.from), uint64(gap.to-gap.from), unix.MADV_REMOVE)
		}
	}
	s.content.load(func(b []byte, at int64) { r.Store(uint64(at), b) })
}

// resident returns the parts of some memory of a process that have been touched.
func resident(process int, spans []tracee.Span) (all []tracee.Span) {
	const present, swapped = 1 << 63, 1 << 62
	pagemap := open(tracee.Proc(process, "pagemap"), unix.O_RDONLY)
	defer unix.Close(pagemap)
	for _, s := range spans {
		entries := make([]uint64, s.Len/pageSize)
		readAt(pagemap, tracee.Bytes(entries), int64(s.Addr/pageSize*8))
		for i, entry := range entries {
			switch at, last := s.Addr+uint64(i)*pageSize, len(all)-1; {
			case entry&(present|swapped) == 0:
			case last >= 0 && all[last].Addr+all[last].Len == at:
				all[last].Len += pageSize
			default:
				all = append(all, tracee.Span{Addr: at, Len: pageSize})
			}
		}
	}
	return all
}
