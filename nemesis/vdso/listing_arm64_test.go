//go:build linux

package vdso

import (
	"cmp"
	"fmt"
	"strings"

	"golang.org/x/arch/arm64/arm64asm"
)

// disassemble returns the mnemonic and the size of the instruction at an address. A target without
// a name is shown as its address.
func disassemble(code []byte, at uint64, names map[uint64]string) (text string, size int, err error) {
	inst, err := arm64asm.Decode(code)
	if err != nil {
		return "", 0, err
	}
	text = strings.TrimSpace(arm64asm.GNUSyntax(inst))
	if inst.Op == arm64asm.ADRP {
		at &^= 0xfff
	}
	for _, arg := range inst.Args {
		if distance, ok := arg.(arm64asm.PCRel); ok {
			target := at + uint64(distance)
			text = strings.Replace(text, distance.String(), cmp.Or(names[target], fmt.Sprintf("%#x", target)), 1)
		}
	}
	return text, instructionSize, nil
}
