//go:build linux && amd64

package kernel

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
	"rift/internal/base/inode"
)

// Each file system, and each version of tmpfs, lists a directory in its own order. The simulation
// lists it by the hashes of the names, as ext4 does. The real descriptor's offset is the hash of
// the last name that was returned, so names may be added and removed meanwhile. As on ext4, the
// hashes may have a seed.

// The offsets of the fields of a linux_dirent64.
const lengthAt, typeAt, nameAt = 16, 18, 19

// A dirEntry is a name in a directory.
type dirEntry struct {
	name   string
	offset uint32
	kind   byte
	real   uint64 // its inode number, or 0 if it has not been visited
	shown  uint64 // its inode number for programs, if it has not been visited
}

// offsetOf returns the place of a name in any listing. Without a seed, numbers stay in order, as in
// /proc.
func offsetOf(name string, seed int64) uint32 {
	const numbers, largest = 1 << 24, 1<<31 - 1
	if name == "." || name == ".." {
		return uint32(len(name))
	}
	if seed != 0 {
		sum := sha256.Sum256(fmt.Append(nil, seed, "/", name))
		return numbers + binary.LittleEndian.Uint32(sum[:])%(largest-numbers)
	}
	if n, err := strconv.ParseUint(name, 10, 23); err == nil && strconv.FormatUint(n, 10) == name {
		return 3 + uint32(n)
	}
	return numbers + crc32.ChecksumIEEE([]byte(name))%(largest-numbers)
}

// continuesListing reports whether the current call fetches names that the thread's last one had no
// room for. Python lists the directory of its script, whatever else is in there.
func (t *thread) continuesListing() bool {
	return t.moreNames && (t.nr == unix.SYS_GETDENTS64 || t.nr == unix.SYS_GETDENTS)
}

// getdents serves getdents and getdents64.
func (t *thread) getdents() int64 {
	t.moreNames = false
	real := t.Proc(fmt.Sprint("fd/", t.int(0)))
	var dir unix.Stat_t
	if inode.Stat(real, &dir) != nil || dir.Mode&unix.S_IFMT != unix.S_IFDIR {
		return pass // it fails
	}
	offset := t.Inject(unix.SYS_LSEEK, t.args[0], 0, unix.SEEK_CUR)
	if offset < 0 {
		return offset
	}
	entries, errno := t.machine.list(real, fileID{dir.Dev, dir.Ino})
	if errno != 0 {
		return failure(errno)
	}
	entries = slices.DeleteFunc(entries, func(e dirEntry) bool { return int64(e.offset) <= offset })
	if len(entries) == 0 {
		return 0
	}
	var records []byte
	whole := 0 // names with the same offset go together
	inImage := t.machine.inImage(dir.Dev)
	for i, e := range entries {
		if inImage { // the real number changes when overlayfs copies a file
			e.shown = uint64(e.offset)
		} else if e.real != 0 {
			e.shown = t.machine.inode(fileID{dir.Dev, e.real})
		}
		if records = e.appendTo(records, t.nr); len(records) > int(uint32(t.args[2])) {
			break
		}
		if i+1 == len(entries) || entries[i+1].offset != e.offset {
			whole, offset = len(records), int64(e.offset)
		}
	}
	if whole == 0 {
		return failure(unix.EINVAL)
	}
	if t.Scatter(records[:whole], tracee.Span{Addr: t.args[1], Len: uint64(whole)}) < whole {
		return failure(unix.EFAULT)
	}
	if result := t.Inject(unix.SYS_LSEEK, t.args[0], uint64(offset), unix.SEEK_SET); result < 0 {
		return result
	}
	t.moreNames = whole < len(records)
	return int64(whole)
}

// inImage reports whether a device is that of the machine's root, and has an image.
func (m *Machine) inImage(device uint64) bool {
	var root unix.Stat_t
	return m.files.Overlays() && unix.Fstat(m.rootFD, &root) == nil && root.Dev == device
}

// list returns the sorted entries of a real directory.
func (m *Machine) list(real string, id fileID) (all []dirEntry, errno unix.Errno) {
	fd, err := unix.Open(real, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, err.(unix.Errno)
	}
	defer unix.Close(fd)
	buffer, order := make([]byte, 16<<10), binary.LittleEndian
	for n := 1; n > 0; {
		if n, err = unix.Getdents(fd, buffer); err != nil {
			return nil, err.(unix.Errno)
		}
		for e := buffer[:n]; len(e) > 0; e = e[order.Uint16(e[lengthAt:]):] {
			name, _, _ := bytes.Cut(e[nameAt:], []byte{0})
			all = append(all, dirEntry{name: string(name), kind: e[typeAt], real: inode.Of(id.device, order.Uint64(e))})
		}
	}
	kinds := map[fs.FileMode]byte{0: unix.DT_REG, fs.ModeDir: unix.DT_DIR, fs.ModeSymlink: unix.DT_LNK}
	for _, u := range m.files.Unvisited(id.device, id.inode) {
		all = append(all, dirEntry{name: u.Name, kind: kinds[u.Type], shown: u.Inode})
	}
	seed, ofThreads := m.world.Surroundings.Directories, false
	if id.device == m.world.procDevice {
		name, _ := os.Readlink(real) // it is open
		seed, ofThreads = 0, path.Base(name) == "task"
	}
	for i := range all {
		if ofThreads {
			all[i].name = strings.TrimPrefix(tracee.InnerPath("/task/"+all[i].name), "/task/")
		}
		all[i].offset = offsetOf(all[i].name, seed)
	}
	slices.SortStableFunc(all, func(a, b dirEntry) int { return cmp.Or(cmp.Compare(a.offset, b.offset), cmp.Compare(a.name, b.name)) })
	return slices.CompactFunc(all, func(a, b dirEntry) bool { return a.name == b.name }), 0
}

// appendTo appends a linux_dirent, or a linux_dirent64 for the call that has those.
func (e dirEntry) appendTo(b []byte, nr int) []byte {
	const alignment = 8
	record, order := make([]byte, (nameAt+len(e.name)+alignment)&^(alignment-1)), binary.LittleEndian
	order.PutUint64(record, e.shown)
	order.PutUint64(record[8:], uint64(e.offset))
	order.PutUint16(record[lengthAt:], uint16(len(record)))
	if nr == unix.SYS_GETDENTS64 {
		record[typeAt] = e.kind
		copy(record[nameAt:], e.name)
	} else {
		record[len(record)-1] = e.kind
		copy(record[typeAt:], e.name)
	}
	return append(b, record...)
}
