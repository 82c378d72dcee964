package code

import (
	"bytes"
	"debug/elf"
	"debug/gosym"
	"encoding/binary"
	"iter"
	"slices"

	"rift/harness/sim/internal/x86"
)

// This file finds the function table of a Go program, which stripping does not remove. Its section
// depends on the version of Go, the build mode and the linker, so only the contents count.

const wordSize = 8

// isGo reports whether a file contains the Go runtime.
func isGo(file *elf.File) bool {
	if len(file.Sections) > 0 {
		return file.Section(".go.buildinfo") != nil || file.Section(".gopclntab") != nil || file.Section(".note.go.buildid") != nil
	}
	return slices.ContainsFunc(file.Progs, func(p *elf.Prog) bool {
		return p.Type == elf.PT_LOAD && p.Flags&elf.PF_W != 0 && bytes.Contains(contentOf(p), []byte("\xff Go buildinf:\x08"))
	})
}

// goTable returns the function table of a Go program, or nil.
func (f *File) goTable(file *elf.File) *gosym.Table {
	// A table begins with a byte for its version, the rest of its magic number, two zeros, and the
	// sizes of the shortest instruction and of a pointer. From Go 1.18 on, its addresses are
	// relative to the start of the Go code, which follows the C code of a program with cgo.
	const header, lastRelative = "\xff\xff\xff\x00\x00\x01\x08", 0xf1
	const textField = 22 * wordSize // of the runtime's moduledata, which begins with the table's address
	m := load(file)
	for after := range m.find([]byte(header)) {
		data := m.from(after - 1)
		for module := range m.find(binary.LittleEndian.AppendUint64(nil, after-1)) {
			fields := m.from(module)
			if len(data) == 0 || len(fields) < textField+wordSize {
				continue
			}
			start := binary.LittleEndian.Uint64(fields[textField:])
			if data[0] <= lastRelative && f.Bytes(start, 1) == nil {
				continue
			}
			if t, err := gosym.NewTable(nil, gosym.NewLineTable(data, start)); err == nil && f.matches(t) {
				return t
			}
		}
	}
	return nil
}

// matches reports whether a table has the right addresses. A breakpoint at a wrong one would
// corrupt the program. The linker pads functions with traps, so nearly all of them follow one.
func (f *File) matches(t *gosym.Table) bool {
	const samples = 200
	aligned := 0
	for i := 0; i < samples && len(t.Funcs) > 0; i++ {
		around := f.Bytes(t.Funcs[i*len(t.Funcs)/samples].Entry-1, 2)
		if len(around) == 2 && around[0] == x86.Trap && around[1] != x86.Trap {
			aligned++
		}
	}
	return aligned > samples*3/4
}

// prologue returns the length of the stack check at the start of a Go function, or 0.
func (f *File) prologue(start uint64) uint8 {
	const mostInstructions = 3
	for at, n := start, 0; n < mostInstructions; n++ {
		i := f.decode(at)
		op := f.Bytes(at, i.Len)
		if at += uint64(i.Len); bytes.HasPrefix(op, []byte{0x76}) || bytes.HasPrefix(op, []byte{0x0f, 0x86}) { // JBE
			return uint8(at - start)
		}
		if i.Kind != x86.Plain {
			break
		}
	}
	return 0
}

// A memory is a file as the loader leaves it, if it loads the file at its own addresses.
type memory []region

type region struct {
	address uint64
	data    []byte
}

// load reads the segments of a file. Some linkers leave the pointers of a position-independent
// program empty, so it also applies the relocations.
func load(file *elf.File) (m memory) {
	const tagSize, relocationSize = 2 * wordSize, 3 * wordSize
	le := binary.LittleEndian
	dynamic := make(map[elf.DynTag]uint64)
	for _, p := range file.Progs {
		switch p.Type {
		case elf.PT_LOAD:
			m = append(m, region{p.Vaddr, contentOf(p)})
		case elf.PT_DYNAMIC:
			for tags := contentOf(p); len(tags) >= tagSize; tags = tags[tagSize:] {
				dynamic[elf.DynTag(le.Uint64(tags))] = le.Uint64(tags[wordSize:])
			}
		}
	}
	all := m.from(dynamic[elf.DT_RELA])
	for r := all[:min(uint64(len(all)), dynamic[elf.DT_RELASZ])]; len(r) >= relocationSize; r = r[relocationSize:] {
		if to := m.from(le.Uint64(r)); len(to) >= wordSize && elf.R_X86_64(le.Uint32(r[wordSize:])) == elf.R_X86_64_RELATIVE {
			copy(to, r[2*wordSize:relocationSize])
		}
	}
	return m
}

// from returns the bytes from an address to the end of its segment.
func (m memory) from(address uint64) []byte {
	for _, r := range m {
		if at := address - r.address; at < uint64(len(r.data)) {
			return r.data[at:]
		}
	}
	return nil
}

// find returns the addresses at which some bytes occur.
func (m memory) find(pattern []byte) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		for _, r := range m {
			for at := 0; ; at++ {
				next := bytes.Index(r.data[at:], pattern)
				if at += next; next < 0 {
					break
				}
				if !yield(r.address + uint64(at)) {
					return
				}
			}
		}
	}
}
