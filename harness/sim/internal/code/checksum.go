package code

import (
	"encoding/binary"
	"hash/crc32"

	"golang.org/x/arch/x86/x86asm"

	"rift/harness/sim/internal/x86"
)

// Checksum returns one of a function's code that does not depend on where the linker has put it, or
// the functions and data that it uses. So it does not cover that data either.
func (f *File) Checksum(fn Function) uint32 {
	var text []byte
	for at := fn.Start; at < fn.Start+uint64(fn.Size); {
		i := f.decode(at)
		op, target := f.Bytes(at, max(1, i.Len)), at+uint64(i.Target)
		switch leaves := i.Target != 0 && target-fn.Start >= uint64(fn.Size); {
		case leaves:
			text = append(append(text, byte(i.Kind)), f.callee(at, i)...)
		case op[0] != x86.Trap: // the linker pads functions with those
			text = append(text, op...)
			f.clearAddresses(text[len(text)-len(op):])
		}
		at += uint64(len(op))
	}
	return crc32.ChecksumIEEE(text)
}

// clearAddresses sets those in an instruction to zero.
func (f *File) clearAddresses(op []byte) {
	const size, lowestFixed, dataRoom = 4, 1 << 21, 1 << 26
	if len(op) <= size {
		return
	}
	if i, err := x86asm.Decode(op, 64); err != nil { // a vector instruction, which may end in one
		clear(op[len(op)-size:])
	} else if i.PCRel == size && x86.Decode(op).Target == 0 {
		clear(op[i.PCRelOff:][:size])
	}
	// A C program that is not position-independent has its addresses as constants.
	if base := f.Segments[0].Address; !f.Go && base >= lowestFixed {
		if last := op[len(op)-size:]; uint64(binary.LittleEndian.Uint32(last))-base < codeSize(f.Segments)+dataRoom {
			clear(last)
		}
	}
}
