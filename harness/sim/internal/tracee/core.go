//go:build linux && amd64

package tracee

import (
	"bytes"
	"debug/elf"
	"errors"
	"os"
	"path"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// WriteCore writes a core file of the process that has the given threads. root is the process's
// root directory. Pages of zeros are left as holes.
func WriteCore(name, root string, threads []*Thread) (err error) {
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600) // memory has secrets
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	first := threads[0]
	pages, err := os.Open(first.Proc("pagemap"))
	if err != nil {
		return err
	}
	defer pages.Close()
	mappings := first.Mappings()
	notes, err := coreNotes(threads, mappings, root)
	if err != nil {
		return err
	}
	segments := make([]elf.Prog64, 1, 1+len(mappings))
	at := uint64(unsafe.Sizeof(elf.Header64{})) + uint64(cap(segments))*uint64(unsafe.Sizeof(segments[0]))
	segments[0] = elf.Prog64{Type: uint32(elf.PT_NOTE), Off: at, Filesz: uint64(len(notes)), Align: 4}
	at = (at + uint64(len(notes)) + pageSize - 1) &^ (pageSize - 1)
	for _, m := range mappings {
		s := elf.Prog64{Type: uint32(elf.PT_LOAD), Flags: m.flags(), Off: at, Vaddr: m.Start, Memsz: m.End - m.Start, Align: pageSize}
		if m.Mode[0] == 'r' && !strings.HasPrefix(m.Path, "[v") {
			if s.Filesz, err = first.copyMapping(f, at, m, pages); err != nil {
				return err
			}
		}
		segments, at = append(segments, s), at+s.Filesz
	}
	start := bytes.Join([][]byte{Bytes([]elf.Header64{header(elf.ET_CORE, len(segments))}), Bytes(segments), notes}, nil)
	if _, err := f.WriteAt(start, 0); err != nil {
		return err
	}
	return f.Truncate(int64(at))
}

func (m Mapping) flags() (flags uint32) {
	for i, flag := range []elf.ProgFlag{elf.PF_R, elf.PF_W, elf.PF_X} {
		if m.Mode[i] != '-' {
			flags |= uint32(flag)
		}
	}
	return flags
}

// copyMapping writes the memory of a mapping at an offset of a file, and returns how much of it the
// file then has. That is none for code and other large files, which a debugger reads itself.
func (t *Thread) copyMapping(f *os.File, offset uint64, m Mapping, pages *os.File) (size uint64, err error) {
	const small, inMemory = 1 << 20, 3 << 62
	anonymous := m.Inode == 0
	if size = m.End - m.Start; !anonymous && m.Mode[1] != 'w' && size > small {
		return 0, nil
	}
	entries := make([]uint64, size/pageSize)
	_, _ = pages.ReadAt(Bytes(entries), int64(m.Start/pageSize*8)) // what is missing is not in memory
	var page, zeros [pageSize]byte
	for i, entry := range entries {
		at := uint64(i) * pageSize
		if anonymous && entry&inMemory == 0 || t.Gather(page[:], Span{m.Start + at, pageSize}) == 0 || page == zeros {
			continue
		}
		if _, err := f.WriteAt(page[:], int64(offset+at)); err != nil {
			return 0, err
		}
	}
	return size, nil
}

// The notes of a core file, as in Linux's elfcore.h.
type (
	threadStatus struct {
		_       [32]byte
		ID      int32
		_       [76]byte
		Regs    unix.PtraceRegs
		HasMath int64
	}
	processInfo struct {
		_    [24]byte
		ID   int32
		_    [12]byte
		Name [16]byte
		Args [80]byte
	}
)

// coreNotes describes the process, its files and its threads.
func coreNotes(threads []*Thread, mappings []Mapping, root string) (notes []byte, err error) {
	const vectorNote, filesNote = 6, 0x46494c45
	add := func(kind elf.NType, content []byte) {
		notes = append(append(notes, Bytes([]uint32{5, uint32(len(content)), uint32(kind)})...), "CORE\x00\x00\x00\x00"...)
		notes = append(append(notes, content...), make([]byte, -len(content)&3)...)
	}
	first := threads[0]
	args, unknownArgs := os.ReadFile(first.Proc("cmdline"))
	vector, unknownVector := os.ReadFile(first.Proc("auxv"))
	program, unknownProgram := os.Readlink(first.Proc("exe"))
	info := processInfo{ID: int32(first.ID)}
	copy(info.Name[:len(info.Name)-1], path.Base(program))
	copy(info.Args[:len(info.Args)-1], bytes.ReplaceAll(args, []byte{0}, []byte{' '}))
	add(elf.NT_PRPSINFO, Bytes([]processInfo{info}))
	add(vectorNote, vector)
	ranges, names := []uint64{0, pageSize}, ""
	for _, m := range mappings {
		if name, ok := strings.CutPrefix(m.Path, root); ok {
			ranges[0]++
			ranges, names = append(ranges, m.Start, m.End, m.Offset/pageSize), names+name+"\x00"
		}
	}
	add(filesNote, append(Bytes(ranges), names...))
	for _, t := range threads {
		status := threadStatus{ID: int32(t.ID), HasMath: 1}
		var math [512]byte
		t.ptrace(unix.PTRACE_GETREGS, 0, unsafe.Pointer(&status.Regs))
		t.ptrace(unix.PTRACE_GETFPREGS, 0, unsafe.Pointer(&math))
		add(elf.NT_PRSTATUS, Bytes([]threadStatus{status}))
		add(elf.NT_FPREGSET, math[:])
	}
	return notes, errors.Join(unknownArgs, unknownVector, unknownProgram)
}
