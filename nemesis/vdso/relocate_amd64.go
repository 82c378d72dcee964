//go:build linux

package vdso

import (
	"encoding/binary"
	"fmt"

	"golang.org/x/arch/x86/x86asm"
)

// relocate copies the instructions at the beginning of a function that a jump overwrites, for
// another address. It adds a jump to the rest of the function, unless they end in a tail call. Each
// instruction keeps its offset, so only the last one can grow from a short jump to a long one.
func relocate(code []byte, from, to uint64) ([]byte, error) {
	var moved []byte
	at := 0
	for at < jumpSize {
		inst, err := decode(code[at:])
		if err != nil {
			return nil, err
		}
		end := at + inst.Len
		last := end >= jumpSize || inst.Op == x86asm.JMP && isPadding(code[end:], jumpSize-end)
		copied, ok := move(inst, code[at:end], int64(from)-int64(to))
		distance, branches := inst.Args[0].(x86asm.Rel)
		target := end + int(distance)
		if !ok || branches && target >= 0 && target < jumpSize || !last && (inst.Op == x86asm.JMP || len(copied) != inst.Len) {
			return nil, immovableError{inst}
		}
		if moved = append(moved, copied...); inst.Op == x86asm.JMP {
			return moved, nil
		}
		at = end
	}
	return append(moved, jump(to+uint64(len(moved)), from+uint64(at))...), nil
}

// decode decodes the first instruction of code.
func decode(code []byte) (x86asm.Inst, error) {
	inst, err := x86asm.Decode(code, 64)
	if err == nil && inst.Op == 0 {
		err = x86asm.ErrTruncated // a lone prefix
	}
	if err != nil {
		return inst, fmt.Errorf("instruction % x: %w", code[:min(15, len(code))], err)
	}
	return inst, nil
}

// isPadding reports whether the first n bytes of code only fill the space between two functions.
func isPadding(code []byte, n int) bool {
	const int3 = 0xcc
	for at := 0; at < n; {
		inst, err := decode(code[at:])
		if err != nil || inst.Op != x86asm.NOP && code[at] != int3 {
			return false
		}
		at += inst.Len
	}
	return true
}

// move returns an instruction for an address that is lower by shift, and whether that is possible.
// code has the instruction's bytes. A short jump becomes a long one.
func move(inst x86asm.Inst, code []byte, shift int64) (moved []byte, ok bool) {
	var distance int64
	field := inst.PCRelOff
	switch {
	// For VEX and EVEX, the decoder returns a wrong position of the distance.
	case inst.Op == x86asm.RET, inst.Prefix[0].IsVEX(), inst.Prefix[0].IsEVEX():
		return nil, false
	case inst.PCRel == 0:
		return code, true
	case inst.PCRel == 4:
		moved, distance = append(moved, code...), int64(int32(binary.LittleEndian.Uint32(code[field:])))
	case code[0] == 0xeb: // jmp rel8
		moved, field, distance = []byte{jumpOpcode, 0, 0, 0, 0}, 1, int64(int8(code[1]))
	case code[0]&0xf0 == 0x70: // jcc rel8
		moved, field, distance = []byte{0x0f, 0x80 | code[0]&0x0f, 0, 0, 0, 0}, 2, int64(int8(code[1]))
	default:
		return nil, false
	}
	distance += shift - int64(len(moved)-len(code))
	binary.LittleEndian.PutUint32(moved[field:], uint32(distance))
	return moved, distance == int64(int32(distance))
}
