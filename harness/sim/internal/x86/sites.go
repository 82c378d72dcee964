// Package x86 decodes machine code. It finds the instructions in a program whose results no seed
// can determine, and says what a simulated processor returns for them.
package x86

import (
	"bytes"
	"cmp"
	"debug/elf"
	"fmt"
	"io"
	"slices"
)

// An Op is an instruction that the simulation executes in place of the processor.
type Op string

// The instructions, by their encodings.
const (
	RDTSC  Op = "\x0f\x31"
	RDTSCP Op = "\x0f\x01\xf9"
	CPUID  Op = "\x0f\xa2"
	XGETBV Op = "\x0f\x01\xd0"
)

var ops = []Op{RDTSC, RDTSCP, CPUID, XGETBV}

// Trap is the byte that replaces the first one of such an instruction. It raises SIGTRAP.
const Trap = 0xcc

// At returns the instruction at the start of code, whose first byte may be a Trap.
func At(code []byte) (op Op, ok bool) {
	for _, op := range ops {
		if len(code) > 0 && (code[0] == op[0] || code[0] == Trap) && bytes.HasPrefix(code[1:], []byte(op[1:])) {
			return op, true
		}
	}
	return "", false
}

// Program is what the simulation must know of an executable or a library.
type Program struct {
	Sites []int64 // the sorted offsets of the Ops in the file
	Sum   string  // a short hash of the whole file; set only by a Cache
	Go    bool    // it contains the Go runtime
}

// Scan reads an ELF file.
//
// The bytes of an Op also occur inside other instructions and in data. So it counts only if
// disassembling reaches it: from the start of its function if the file has unwind tables for that,
// and otherwise through a long stretch of plausible code.
func Scan(file io.ReaderAt) (p Program, err error) {
	f, err := elf.NewFile(file)
	if err != nil {
		return p, err
	}
	p.Go = f.Section(".go.buildinfo") != nil || f.Section(".gopclntab") != nil
	functions := unwindTable(f, file)
	for _, text := range textOf(f) {
		code := make([]byte, text.size)
		if _, err := file.ReadAt(code, text.offset); err != nil {
			return p, fmt.Errorf("read its code: %w", err)
		}
		for _, at := range candidates(code) {
			start, known := functions.enclosing(text.address + uint64(at))
			if from := int(start - text.address); known && from >= 0 && reaches(code, from, at) || !known && plausible(code, at) {
				p.Sites = append(p.Sites, text.offset+int64(at))
			}
		}
	}
	slices.Sort(p.Sites)
	return p, nil
}

// text is a part of a file that holds code.
type text struct {
	offset, size int64
	address      uint64
}

// textOf returns the code sections, or the executable segments of a file without sections.
func textOf(f *elf.File) (all []text) {
	const maxSize = 1 << 30
	for _, s := range f.Sections {
		if s.Type == elf.SHT_PROGBITS && s.Flags&elf.SHF_EXECINSTR != 0 && s.Size < maxSize {
			all = append(all, text{int64(s.Offset), int64(s.Size), s.Addr})
		}
	}
	for _, p := range f.Progs {
		if len(f.Sections) == 0 && p.Type == elf.PT_LOAD && p.Flags&elf.PF_X != 0 && p.Filesz < maxSize {
			all = append(all, text{int64(p.Off), int64(p.Filesz), p.Vaddr})
		}
	}
	return all
}

// candidates returns the places at which code has the bytes of an Op.
func candidates(code []byte) (places []int) {
	for at := 0; ; at++ {
		next := bytes.IndexByte(code[at:], RDTSC[0])
		if next < 0 {
			return places
		}
		at += next
		if _, ok := At(code[at:]); ok {
			places = append(places, at)
		}
	}
}

// reaches reports whether the instructions from one place lead exactly to another.
func reaches(code []byte, from, to int) bool {
	for from < to {
		from += cmp.Or(length(code[from:]), len(code))
	}
	return from == to
}

// plausible reports whether an instruction begins at a place in code without known functions.
// Disassembly that starts inside an instruction finds the right boundaries within a few bytes, or
// fails. In data it fails before long.
func plausible(code []byte, at int) bool {
	const before, starts = 512, 16
	if at <= before {
		return reaches(code, 0, at)
	}
	for from := at - before; from < at-before+starts; from++ {
		if reaches(code, from, at) {
			return true
		}
	}
	return false
}
