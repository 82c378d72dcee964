//go:build linux && amd64

package kernel

import (
	"maps"
	"math"
	"slices"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
	"rift/internal/base/lists"
	"rift/internal/diskmodel"
)

// Changes of a mapped file are found by comparing its bytes. But after a failed sync, a store that
// changes no byte matters too, since it makes the dropped page dirty again. So such a page is
// write-protected until the next store, as Linux does it.

const pageSize = diskmodel.PageSize

// A guard is the write protection of a dropped page.
type guard struct {
	inode      uint64 // of its file
	protection uint64 // as the program has set it
}

// guardAfter protects the dropped pages in the caller's memory if a sync has failed. It returns the
// sync's error.
func (t *thread) guardAfter(err error) error {
	if err != unix.EIO || t.dead || len(t.process.mapped.reported) == 0 {
		return err
	}
	_ = t.eachMapped(tracee.Span{Len: math.MaxUint64}, func(m mappedPart) error {
		if m.Mode[1] != 'w' {
			return nil
		}
		g := guard{m.Inode, writable}
		if m.Mode[2] == 'x' {
			g.protection |= unix.PROT_EXEC
		}
		for _, off := range m.Dropped(m.from, m.to) {
			if addr := m.Start + uint64(off-m.from); t.Inject(unix.SYS_MPROTECT, addr, pageSize, g.protection&^unix.PROT_WRITE) == 0 {
				t.process.mapped.guards[addr] = g
			}
		}
		return nil
	})
	return err
}

// unguard makes a guarded page writable and dirty. It returns false if the page has been unmapped.
func (t *thread) unguard(addr uint64) (found bool) {
	g := t.process.mapped.guards[addr]
	delete(t.process.mapped.guards, addr)
	if found = g.inode == inodeAt(t.Mappings(), addr); found {
		t.InjectAnywhere(unix.SYS_MPROTECT, addr, pageSize, g.protection)
		t.diskResult(0, t.eachMapped(tracee.Span{Addr: addr, Len: pageSize}, func(m mappedPart) error { return m.Dirty(m.from) }))
	}
	return found
}

// inodeAt returns the inode number of the file that is mapped at an address, or 0.
func inodeAt(all []tracee.Mapping, addr uint64) uint64 {
	return lists.First(all, func(m tracee.Mapping) bool { return m.Start <= addr && addr < m.End }).Inode
}

// pruneGuards forgets the guards of unmapped pages, before their addresses are used again.
func (t *thread) pruneGuards() {
	if guards := t.process.mapped.guards; len(guards) > 0 {
		all := t.Mappings()
		maps.DeleteFunc(guards, func(addr uint64, g guard) bool { return g.inode != inodeAt(all, addr) })
	}
}

// hitGuard handles a segmentation fault, and reports whether a guard has caused it.
func (t *thread) hitGuard(info tracee.SignalInfo) bool {
	const noPermission = 2 // SEGV_ACCERR
	addr := info.Address() &^ (pageSize - 1)
	_, guarded := t.process.mapped.guards[addr]
	if !guarded || info.Code != noPermission {
		return false
	}
	t.LoadRegs()
	return t.unguard(addr)
}

// unguardForCall removes the guards from memory that the current call stores to, moves or protects.
func (t *thread) unguardForCall() {
	guards := t.process.mapped.guards
	if len(guards) == 0 {
		return
	}
	var spans []tracee.Span
	switch t.nr {
	case unix.SYS_MPROTECT, unix.SYS_MREMAP:
		spans = []tracee.Span{t.memory()}
	case unix.SYS_READ, unix.SYS_PREAD64, unix.SYS_READV, unix.SYS_PREADV, unix.SYS_PREADV2, unix.SYS_RECVFROM, unix.SYS_RECVMSG:
		spans = t.transfer().spans
	case unix.SYS_FUTEX:
		spans = []tracee.Span{{Addr: t.args[0], Len: 1}}
	default:
		return
	}
	for _, addr := range slices.Sorted(maps.Keys(guards)) {
		if slices.ContainsFunc(spans, func(s tracee.Span) bool { return s.Addr < addr+pageSize && addr < s.Addr+s.Len }) {
			t.unguard(addr)
			t.replaced = true
		}
	}
}
