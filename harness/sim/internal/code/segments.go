package code

import (
	"debug/elf"
	"io"
	"slices"
	"strings"
)

// A Segment is code that the loader maps in one piece. Most files have one, but an optimizer such
// as BOLT adds another.
type Segment struct {
	Address uint64
	Offset  uint64 // in the file
	Size    uint64
}

// Contains reports whether an address is in the segment.
func (s Segment) Contains(address uint64) bool { return address-s.Address < s.Size }

// codeSegments returns the executable segments of a file, each cut down to its code if the file has
// section headers.
func codeSegments(file *elf.File) (all []Segment) {
	for _, p := range file.Progs {
		if p.Type != elf.PT_LOAD || p.Flags&elf.PF_X == 0 {
			continue
		}
		start, end := p.Vaddr+p.Filesz, p.Vaddr
		if len(file.Sections) == 0 {
			start, end = end, start
		}
		for _, s := range file.Sections {
			if holdsFunctions(s) && p.Vaddr <= s.Addr && s.Addr+s.Size <= p.Vaddr+p.Filesz {
				start, end = min(start, s.Addr), max(end, s.Addr+s.Size)
			}
		}
		if start < end {
			all = append(all, Segment{Address: start, Offset: p.Off + start - p.Vaddr, Size: end - start})
		}
	}
	return all
}

// holdsFunctions reports whether a section has code, other than what the linker generates.
func holdsFunctions(s *elf.Section) bool {
	generated := strings.HasPrefix(s.Name, ".plt") || slices.Contains([]string{".iplt", ".init", ".fini"}, s.Name)
	return s.Type == elf.SHT_PROGBITS && s.Flags&elf.SHF_EXECINSTR != 0 && !generated
}

// isFunction reports whether a function that some table lists lies in the code of a file.
func isFunction(file *elf.File, fn Function) bool {
	return len(file.Sections) == 0 || slices.ContainsFunc(file.Sections, func(s *elf.Section) bool {
		return fn.Start-s.Addr < s.Size && holdsFunctions(s)
	})
}

func codeSize(segments []Segment) (size uint64) {
	for _, s := range segments {
		size += s.Size
	}
	return size
}

// contentOf returns the bytes of a segment in its file, or nil if they cannot be read.
func contentOf(p *elf.Prog) []byte {
	if _, err := p.ReadAt(make([]byte, 1), int64(p.Filesz)-1); err != nil { // its size may be damaged
		return nil
	}
	data := make([]byte, p.Filesz)
	if _, err := io.ReadFull(p.Open(), data); err != nil {
		return nil
	}
	return data
}
