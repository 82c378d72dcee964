//go:build linux

package vdso

import (
	_ "embed"
	"encoding/binary"
)

//go:embed shim_amd64.lst
var listing string

// reach is how far from the vDSO a shim may be.
const reach = 1 << 30

// A jmp with a 32-bit distance.
const (
	jumpOpcode = 0xe9
	jumpSize   = 5
)

// jump returns the instruction that jumps from a function's entry to its replacement.
func jump(from, to uint64) []byte {
	return binary.LittleEndian.AppendUint32([]byte{jumpOpcode}, uint32(to-from-jumpSize))
}

// jumpTarget returns the target of the instruction at an address, if that is a jump.
func jumpTarget(code []byte, address uint64) (target uint64, ok bool) {
	distance := int32(binary.LittleEndian.Uint32(code[1:]))
	return address + jumpSize + uint64(distance), code[0] == jumpOpcode
}

// fill writes the distance from the start of a hole in the listing to its label.
func fill(hole []byte, distance int) {
	binary.LittleEndian.PutUint32(hole, uint32(distance-4))
}
