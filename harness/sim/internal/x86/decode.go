package x86

import (
	"bytes"
	"encoding/binary"
)

// A Kind classifies an instruction.
type Kind int

// The kinds of instruction.
const (
	Plain       Kind = iota
	CompareSwap      // LOCK CMPXCHG
	Atomic           // any other with LOCK, and XCHG with memory
	Call
	Jump
	Branch // a conditional jump
	// Special instructions must keep their first byte, or cannot be single-stepped: an Op, a Trap,
	// SYSCALL and PUSHF.
	Special
)

// An Instruction is what the simulation must know of one.
type Instruction struct {
	Kind Kind
	Len  int // 0 if programs have no such instruction
	// Target is where a call, jump or branch leads, relative to the start of the instruction. If
	// Indirect is set, it is where that address is stored. It is 0 if it depends on a register.
	Target   int64
	Indirect bool
}

// Decode returns the instruction at the start of code.
func Decode(code []byte) Instruction {
	n := length(code)
	if n == 0 || n > len(code) {
		return Instruction{}
	}
	op := bytes.TrimLeft(code[:n], "\x26\x2e\x36\x3e\x64\x65\x66\x67") // prefixes
	if _, replaced := At(op); replaced {
		return Instruction{Kind: Special, Len: n}
	}
	locked := false
	for len(op) > 1 && (op[0] == 0xf0 || op[0] == 0xf2 || op[0] == 0xf3 || op[0] == 0x66 || op[0]&0xf0 == 0x40) { // and REX
		locked, op = locked || op[0] == 0xf0, op[1:]
	}
	i := classify(op, locked)
	if i.Len = n; i.Kind == Call || i.Kind == Jump || i.Kind == Branch {
		switch {
		case op[0] == 0xff && !i.Indirect:
		case len(op) == 2:
			i.Target = int64(n) + int64(int8(op[1]))
		case len(op) > 4:
			i.Target = int64(n) + int64(int32(binary.LittleEndian.Uint32(op[len(op)-4:])))
		}
	}
	return i
}

// classify returns the kind of an instruction, given its bytes after the prefixes.
func classify(op []byte, locked bool) Instruction {
	const ripRelative = 0x05 // the mode and base of a ModR/M byte
	var padded [2]byte
	copy(padded[:], op)
	first, second := padded[0], padded[1]
	switch extension := second >> 3 & 7; {
	case locked && first == 0x0f && (second == 0xb0 || second == 0xb1 || second == 0xc7):
		return Instruction{Kind: CompareSwap}
	case locked, (first == 0x86 || first == 0x87) && second>>6 != 3:
		return Instruction{Kind: Atomic}
	case first == 0xe8:
		return Instruction{Kind: Call}
	case first == 0xe9, first == 0xeb:
		return Instruction{Kind: Jump}
	case first == 0xff && extension == 2:
		return Instruction{Kind: Call, Indirect: second&0xc7 == ripRelative}
	case first == 0xff && extension == 4:
		return Instruction{Kind: Jump, Indirect: second&0xc7 == ripRelative}
	case first&0xf0 == 0x70, first == 0x0f && second&0xf0 == 0x80:
		return Instruction{Kind: Branch}
	case first == Trap, first == 0x9c, first == 0x0f && second == 0x05:
		return Instruction{Kind: Special}
	}
	return Instruction{}
}
