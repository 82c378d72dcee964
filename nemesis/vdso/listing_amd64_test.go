//go:build linux

package vdso

import (
	"regexp"
	"strconv"

	"golang.org/x/arch/x86/x86asm"
)

var ripRelative = regexp.MustCompile(`\[rip\+0x[0-9a-f]+\]`)

// disassemble returns the mnemonic and the size of the instruction at an address.
func disassemble(code []byte, at uint64, names map[uint64]string) (text string, size int, err error) {
	inst, err := x86asm.Decode(code, 64)
	if err != nil {
		return "", 0, err
	}
	text = x86asm.IntelSyntax(inst, at, func(address uint64) (string, uint64) { return names[address], address })
	// The disassembler names the targets of jumps, but not those of memory operands.
	text = ripRelative.ReplaceAllStringFunc(text, func(operand string) string {
		var distance uint64
		distance, err = strconv.ParseUint(operand[len("[rip+0x"):len(operand)-1], 16, 32)
		return "[" + names[at+uint64(inst.Len)+uint64(int32(distance))] + "]"
	})
	return text, inst.Len, err
}
