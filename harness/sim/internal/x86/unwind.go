package x86

import (
	"debug/elf"
	"encoding/binary"
	"io"
	"slices"
	"sort"
)

// functions is the index of a file's unwind tables (.eh_frame_hdr). The zero value has none.
type functions struct {
	file    io.ReaderAt
	address uint64 // of the index, to which its entries are relative
	offset  int64  // of the index in the file
	entries []struct{ Start, Frame int32 }
}

// unwindTable reads the index, if it has the encoding that all common linkers use.
func unwindTable(f *elf.File, file io.ReaderAt) functions {
	at := slices.IndexFunc(f.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_GNU_EH_FRAME })
	if at < 0 {
		return functions{}
	}
	p, r := f.Progs[at], f.Progs[at].Open()
	var header struct {
		Encodings     [4]byte
		Frames, Count uint32
	}
	const maxFunctions = 1 << 24
	if binary.Read(r, binary.LittleEndian, &header) != nil || header.Encodings != [4]byte{1, 0x1b, 3, 0x3b} || header.Count > maxFunctions {
		return functions{}
	}
	t := functions{file, p.Vaddr, int64(p.Off), make([]struct{ Start, Frame int32 }, header.Count)}
	if binary.Read(r, binary.LittleEndian, t.entries) != nil {
		return functions{}
	}
	return t
}

// enclosing returns the start of the function that contains an address.
func (t functions) enclosing(address uint64) (start uint64, ok bool) {
	relative := int64(address - t.address)
	i := sort.Search(len(t.entries), func(i int) bool { return int64(t.entries[i].Start) > relative }) - 1
	if i < 0 {
		return 0, false
	}
	f := t.extent(i)
	return f.Start, address-f.Start < f.Size
}

// An Extent is the code of a function, by its address in the file's own address space.
type Extent struct{ Start, Size uint64 }

// extent returns the function of an entry. It is empty if its frame description cannot be read.
func (t functions) extent(i int) Extent {
	const sizeField = 12 // of a frame description, after its length, its parent and its start
	var size [4]byte
	if _, err := t.file.ReadAt(size[:], t.offset+int64(t.entries[i].Frame)+sizeField); err != nil {
		return Extent{}
	}
	return Extent{t.address + uint64(int64(t.entries[i].Start)), uint64(binary.LittleEndian.Uint32(size[:]))}
}

// Unwindable returns the functions in a file's unwind tables, which stripping does not remove.
func Unwindable(f *elf.File, file io.ReaderAt) (all []Extent) {
	t := unwindTable(f, file)
	for i := range t.entries {
		all = append(all, t.extent(i))
	}
	return all
}
