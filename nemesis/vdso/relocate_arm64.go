//go:build linux

package vdso

// relocate copies the instruction at the beginning of a function that a jump overwrites, for
// another address. It adds a jump to the rest of the function, unless the instruction is a tail
// call. An instruction that cannot reach its target from there becomes several.
func relocate(code []byte, from, to uint64) ([]byte, error) {
	inst := decode(code)
	var moved []instruction
	fits := true
	// add appends a relative instruction with its distance.
	add := func(inst instruction, distance int64) {
		inst = inst.withDistance(distance)
		moved, fits = append(moved, inst), fits && inst.distance() == distance
	}
	// toward returns the distance from the next appended instruction to an address.
	toward := func(target uint64) int64 { return int64(target-to) - int64(len(moved))*instructionSize }

	target, rest := from+uint64(inst.distance()), from+instructionSize
	register := inst & 31
	switch inst.form() {
	case absolute:
		moved = append(moved, inst)
	case branch:
		add(inst, toward(target))
	case conditional, testBit: // if it branches, it skips the jump to the rest
		add(inst, 2*instructionSize)
		add(opB, toward(rest))
		rest = target
	case address:
		add(opADRP|register, int64(target>>12-to>>12))
		moved = append(moved, opADD|instruction(target&0xfff)<<10|register<<5|register)
		fits = fits && register != 31 // for add, that is the stack pointer
	case page:
		add(inst, inst.distance()+int64(from>>12-to>>12))
	case literal:
		fits = false
	}
	if !inst.isJump() {
		add(opB, toward(rest))
	}
	if !fits || rest == from || inst.isJump() && target == from { // a loop would call the shim again
		return nil, immovableError{inst}
	}
	return encode(moved...), nil
}
