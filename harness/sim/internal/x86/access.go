package x86

import (
	"slices"

	"golang.org/x/arch/x86/x86asm"
)

// An Access is the use of memory by a [Plain] instruction, other than of its thread's own stack.
type Access struct {
	// Updates means that the instruction reads a value, and writes the changed one back. Another
	// processor may write in between.
	Updates bool
	Size    int // in bytes

	operand x86asm.Mem
	length  int // of the instruction
}

var (
	updates = []x86asm.Op{x86asm.ADD, x86asm.ADC, x86asm.SUB, x86asm.SBB, x86asm.INC, x86asm.DEC, x86asm.AND, x86asm.OR, x86asm.XOR}
	// These have an operand like a memory address, but do not use that memory.
	addressOnly = []x86asm.Op{x86asm.LEA, x86asm.NOP, x86asm.PREFETCHT0, x86asm.PREFETCHNTA, x86asm.PREFETCHW}
)

// AccessOf returns the access of the [Plain] instruction at the start of code, if it has one. It
// does not know the vector instructions with a VEX prefix.
func AccessOf(code []byte) (a Access, ok bool) {
	const vex3, vex2, evex = 0xc4, 0xc5, 0x62
	if len(code) == 0 || code[0] == vex3 || code[0] == vex2 || code[0] == evex {
		return a, false
	}
	i, err := x86asm.Decode(code, 64)
	if err != nil || i.AddrSize != 64 || slices.Contains(addressOnly, i.Op) {
		return a, false
	}
	for n, arg := range i.Args {
		if m, isMemory := arg.(x86asm.Mem); isMemory && m.Segment == 0 && m.Base != x86asm.RSP && m.Base != x86asm.RBP {
			return Access{Updates: n == 0 && slices.Contains(updates, i.Op), Size: i.MemBytes, operand: m, length: i.Len}, true
		}
	}
	return a, false
}

// Address returns the address of the memory, given that of the instruction, and the general
// registers in the order of their numbers.
func (a Access) Address(at uint64, registers [16]uint64) uint64 {
	value := func(r x86asm.Reg) uint64 {
		switch {
		case r == x86asm.RIP:
			return at + uint64(a.length)
		case x86asm.RAX <= r && r <= x86asm.R15:
			return registers[r-x86asm.RAX]
		}
		return 0
	}
	m := a.operand
	return value(m.Base) + value(m.Index)*uint64(m.Scale) + uint64(int32(m.Disp))
}
