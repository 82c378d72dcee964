//go:build linux

package vdso

import (
	"encoding/binary"
	"fmt"
)

// instruction is an A64 instruction.
type instruction uint32

const instructionSize = 4

// Instructions whose operands are all zero.
const (
	opB    instruction = 0x14000000
	opADRP instruction = 0x90000000
	opADD  instruction = 0x91000000 // of a constant, with 64 bits
)

// form says how an instruction refers to an address relative to its own.
type form int

const (
	absolute    form = iota // it does not
	branch                  // b, bl
	conditional             // b.cond, cbz, cbnz
	testBit                 // tbz, tbnz
	literal                 // ldr, ldrsw, prfm
	address                 // adr
	page                    // adrp, which counts pages of 4 KiB with every kernel
)

// decode returns the first instruction of code.
func decode(code []byte) instruction { return instruction(binary.LittleEndian.Uint32(code)) }

func encode(list ...instruction) []byte {
	var code []byte
	for _, inst := range list {
		code = binary.LittleEndian.AppendUint32(code, uint32(inst))
	}
	return code
}

func (i instruction) String() string { return fmt.Sprintf("%#08x", uint32(i)) }

func (i instruction) isJump() bool { return i&0xfc000000 == opB }

func (i instruction) form() form {
	switch {
	case i&0x7c000000 == opB:
		return branch
	case i&0xff000000 == 0x54000000, i&0x7e000000 == 0x34000000:
		return conditional
	case i&0x7e000000 == 0x36000000:
		return testBit
	case i&0x3b000000 == 0x18000000:
		return literal
	case i&0x9f000000 == 0x10000000:
		return address
	case i&0x9f000000 == opADRP:
		return page
	}
	return absolute
}

// field returns the position of the distance in a relative instruction. It counts words. Adr and
// adrp have two more bits of it at lowBitsAt.
func (i instruction) field() (at, width int) {
	switch i.form() {
	case branch:
		return 0, 26
	case testBit:
		return 5, 14
	}
	return 5, 19
}

const lowBitsAt = 29

// distance returns how far the target of a relative instruction is, in bytes or, for adrp, pages.
func (i instruction) distance() int64 {
	at, width := i.field()
	distance := int64(i) << (64 - at - width) >> (64 - width) * 4
	if i.form() == address || i.form() == page {
		distance |= int64(i >> lowBitsAt & 3)
	}
	return distance
}

// withDistance returns a relative instruction with another distance, which must fit.
func (i instruction) withDistance(distance int64) instruction {
	at, width := i.field()
	mask := instruction(1<<width-1) << at
	if i.form() == address || i.form() == page {
		i = i&^(3<<lowBitsAt) | instruction(distance&3)<<lowBitsAt
	}
	return i&^mask | instruction(distance>>2)<<at&mask
}
