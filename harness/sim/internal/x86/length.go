package x86

import (
	"bytes"
	"slices"

	"golang.org/x/arch/x86/x86asm"
)

// length returns the length of the instruction at the start of code, or 0 if programs have no such
// instruction.
func length(code []byte) int {
	const longest = 15
	var padded [2 * longest]byte
	copy(padded[:], code)
	if n := modernLength(padded[:]); n > 0 {
		return n
	}
	inst, err := x86asm.Decode(padded[:longest], 64)
	if err != nil || inst.Op == 0 || slices.Contains(privileged, inst.Op) {
		return 0
	}
	return inst.Len
}

// privileged lists instructions that only data would be mistaken for.
var privileged = []x86asm.Op{
	x86asm.IN, x86asm.OUT, x86asm.INSB, x86asm.INSD, x86asm.OUTSB, x86asm.OUTSD,
	x86asm.CLI, x86asm.STI, x86asm.LRET, x86asm.IRETD, x86asm.ICEBP,
}

// modernLength is length for the instructions that package x86asm knows only in part: those with a
// VEX or EVEX prefix, those with three opcode bytes, and the hints and system instructions that
// have been added to the 0F map. It returns 0 for all others.
func modernLength(code []byte) int {
	const map0F, map0F3A = 1, 3
	at := 0
	for at < 4 && bytes.IndexByte([]byte{0x66, 0x67, 0xf2, 0xf3, 0x2e, 0x3e, 0x64, 0x65}, code[at]) >= 0 {
		at++
	}
	if code[at]&0xf0 == 0x40 { // REX
		at++
	}
	var table byte
	switch first, second := code[at], code[at+1]; {
	case first == 0xc5:
		table, at = map0F, at+2
	case first == 0xc4:
		table, at = second&0x1f, at+3
	case first == 0x62:
		table, at = second&7, at+4
	case first == 0x0f && second == 0x38:
		table, at = 2, at+2
	case first == 0x0f && second == 0x3a:
		table, at = map0F3A, at+2
	case first == 0x0f && bytes.IndexByte([]byte{0x01, 0x0d, 0x1c, 0x1e, 0xae, 0xc7}, second) >= 0:
		table, at = map0F, at+1
	}
	opcode := code[at]
	switch {
	case table == 0 || table > 6:
		return 0
	case table == map0F && opcode == 0x77: // VZEROUPPER has no operands
		return at + 1
	case table == map0F3A, table == map0F && bytes.IndexByte([]byte{0x70, 0x71, 0x72, 0x73, 0xc2, 0xc4, 0xc5, 0xc6}, opcode) >= 0:
		return at + 1 + operandLength(code[at+1:]) + 1 // with an immediate byte
	}
	return at + 1 + operandLength(code[at+1:])
}

// operandLength returns the length of a ModR/M byte with its SIB byte and displacement.
func operandLength(code []byte) int {
	const register, hasSIB, noBase = 3, 4, 5
	mode, base, n := code[0]>>6, code[0]&7, 1
	if mode == register {
		return n
	}
	if base == hasSIB {
		base, n = code[1]&7, 2
	}
	switch {
	case mode == 1:
		return n + 1
	case mode == 2, base == noBase:
		return n + 4
	}
	return n
}
