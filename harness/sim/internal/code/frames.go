package code

import (
	"debug/elf"
	"encoding/binary"

	"rift/harness/sim/internal/x86"
)

// frames returns the functions in a file's unwind tables, which stripping does not remove. A static
// program often lacks the index of those, so it may have to read the tables themselves.
func (f *File) frames(file *elf.File) []x86.Extent {
	all, section := x86.Unwindable(file, f.file), file.Section(".eh_frame")
	if len(all) > 0 || section == nil {
		return all
	}
	// A record begins with its length, and its parent or 0. In the encoding of all common
	// compilers, a function's record continues with its relative address and its size.
	const parentField, startField, sizeField, headerSize = 4, 8, 12, 16
	le := binary.LittleEndian
	data, _ := section.Data() // or it has no functions
	for at := 0; at+headerSize <= len(data); at += parentField + int(le.Uint32(data[at:])) {
		if record := data[at:]; le.Uint32(record) != 0 && le.Uint32(record[parentField:]) != 0 {
			start := section.Addr + uint64(at+startField) + uint64(int32(le.Uint32(record[startField:])))
			all = append(all, x86.Extent{Start: start, Size: uint64(le.Uint32(record[sizeField:]))})
		}
	}
	return all
}
