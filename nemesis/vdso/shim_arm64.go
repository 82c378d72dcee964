//go:build linux

package vdso

import (
	_ "embed"
	"encoding/binary"
)

//go:embed shim_arm64.lst
var listing string

// reach is how far from the vDSO a shim may be. A jump reaches twice as far.
const reach = 1 << 26

const jumpSize = instructionSize

// jump returns the instruction that jumps from a function's entry to its replacement.
func jump(from, to uint64) []byte {
	return encode(opB.withDistance(int64(to - from)))
}

// jumpTarget returns the target of the instruction at an address, if that is a jump.
func jumpTarget(code []byte, address uint64) (target uint64, ok bool) {
	inst := decode(code)
	return address + uint64(inst.distance()), inst.isJump()
}

// fill writes the distance from the start of a hole in the listing to its label.
func fill(hole []byte, distance int) {
	binary.LittleEndian.PutUint32(hole, uint32(decode(hole).withDistance(int64(distance))))
}
