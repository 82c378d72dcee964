package code

import (
	"debug/elf"
	"encoding/binary"
	"fmt"
	"path"

	"github.com/go-delve/delve/pkg/dwarf/frame"
)

// Registers are the general registers of x86-64 and its program counter, by their numbers in DWARF.
type Registers [17]uint64

// The numbers of the registers that describe a frame.
const (
	BP = 6
	SP = 7
	PC = 16
)

// Caller returns the registers of the caller of the code at an address of the file, given that
// code's own. read reads a word of the stack. It returns false if the file has no rule for that.
func (f *File) Caller(address uint64, r Registers, read func(at uint64) uint64) (caller Registers, ok bool) {
	entry, err := f.unwindTable().FDEForPC(address)
	if err != nil {
		return r, false
	}
	rules, err := entry.EstablishFrame(address)
	if err != nil || rules.CFA.Rule != frame.RuleCFA || rules.CFA.Reg >= uint64(len(r)) {
		return r, false
	}
	top := r[rules.CFA.Reg] + uint64(rules.CFA.Offset)
	caller = r
	caller[SP], caller[PC] = top, 0 // the outermost frame has no rule for its return address
	for number, rule := range rules.Regs {
		switch {
		case number >= uint64(len(r)):
		case rule.Rule == frame.RuleOffset:
			caller[number] = read(top + uint64(rule.Offset))
		case rule.Rule == frame.RuleRegister && rule.Reg < uint64(len(r)):
			caller[number] = r[rule.Reg]
		}
	}
	return caller, true
}

// unwindTable returns the file's rules for finding callers. A stripped program still has them, but
// one that Go has linked has only frame pointers.
func (f *File) unwindTable() frame.FrameDescriptionEntries {
	if f.unwind != nil {
		return f.unwind
	}
	const wordSize = 8
	f.unwind = frame.FrameDescriptionEntries{}
	if file, err := elf.NewFile(f.file); err == nil && file.Section(".eh_frame") != nil {
		section := file.Section(".eh_frame")
		data, _ := section.Data() // or it has no rules
		if table, err := frame.Parse(data, binary.LittleEndian, 0, wordSize, section.Addr); err == nil {
			f.unwind = f.unwind.Append(table) // which sorts them
		}
	}
	return f.unwind
}

// AddressAt returns the address of the code at an offset of the file.
func (f *File) AddressAt(offset uint64) (address uint64, ok bool) {
	for _, s := range f.Segments {
		if offset-s.Offset < s.Size {
			return s.Address + offset - s.Offset, true
		}
	}
	return 0, false
}

// SourceLine returns the file and line of the instruction at an address, such as "store.c:41", or
// "" if the file does not have them.
func (f *File) SourceLine(address uint64) string {
	if file, line := f.source(address); line > 0 {
		return fmt.Sprintf("%s:%d", path.Base(file), line)
	}
	return ""
}
