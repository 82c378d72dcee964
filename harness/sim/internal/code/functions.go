package code

import (
	"bytes"
	"cmp"
	"debug/elf"
	"debug/gosym"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/ianlancetaylor/demangle"

	"rift/harness/sim/internal/x86"
)

// readFunctions takes the functions from Go's own table, from the symbols, and from the unwind
// tables, in that order of preference.
func (f *File) readFunctions(file *elf.File) {
	var all []Function
	if t := goTable(file); t != nil {
		f.Go = true
		for _, fn := range t.Funcs {
			source, _, _ := t.PCToLine(fn.Entry)
			all = append(all, Function{
				Name: fn.Name, Start: fn.Entry, Size: uint32(fn.End - fn.Entry), Prologue: f.prologue(fn.Entry), Own: isOwnGo(fn.Name, source),
			})
		}
	}
	symbols, _ := file.Symbols() // it may have been stripped
	exported, _ := file.DynamicSymbols()
	for _, s := range slices.Concat(symbols, exported) {
		if elf.ST_TYPE(s.Info) == elf.STT_FUNC && s.Section != elf.SHN_UNDEF {
			name := readable(s.Name)
			all = append(all, Function{Name: name, Start: s.Value, Size: uint32(s.Size), Own: !foreignC.MatchString(name)})
		}
	}
	for _, e := range x86.Unwindable(file, f.file) {
		all = append(all, Function{Start: e.Start, Size: uint32(e.Size), Own: true})
	}
	slices.SortStableFunc(all, func(a, b Function) int { return cmp.Compare(a.Start, b.Start) })
	end := f.Address
	for _, fn := range all {
		if fn.Start >= end && fn.Size > 0 && fn.Start+uint64(fn.Size) <= f.Address+f.Size {
			fn.Own = fn.Own && f.CanStop(fn.Entry())
			f.Functions, end = append(f.Functions, fn), fn.Start+uint64(fn.Size)
		}
	}
	if data := file.Section(".rodata"); data != nil && !f.Go {
		content, _ := data.Data() // without it, the file counts as C
		f.Rust = bytes.Contains(content, []byte("/rustc/")) || bytes.Contains(content, []byte("library/std/src/"))
	}
}

// CanStop reports whether the instruction at an address may be replaced by a breakpoint.
func (f *File) CanStop(address uint64) bool {
	i := f.decode(address)
	return i.Len > 0 && i.Kind != x86.Special
}

func (f *File) decode(address uint64) x86.Instruction {
	const longest = 15
	return x86.Decode(f.Bytes(address, longest))
}

// goTable returns the function table of a Go program, which stripping does not remove, or nil.
func goTable(file *elf.File) *gosym.Table {
	const startField, firstRelative = 24, 0xf1 // in its header; the highest version byte from Go 1.18 on
	text, section := file.Section(".text"), cmp.Or(file.Section(".gopclntab"), file.Section(".data.rel.ro.gopclntab"))
	if section == nil {
		return nil
	}
	data, err := section.Data()
	if err != nil || len(data) < startField+8 {
		return nil
	}
	starts := []uint64{text.Addr} // with cgo, C code comes first
	if start := binary.LittleEndian.Uint64(data[startField:]); data[0] <= firstRelative && start-text.Addr < text.Size {
		starts = []uint64{start}
	} else if data[0] <= firstRelative {
		starts = goStarts(file)
	}
	for _, start := range starts {
		if t, err := gosym.NewTable(nil, gosym.NewLineTable(data, start)); err == nil && matchesCode(t, text) {
			return t
		}
	}
	return nil
}

// goStarts returns the addresses at which the Go code of a file may begin, if its table does not
// say. The module's description has that address after the bounds of its functions.
func goStarts(file *elf.File) []uint64 {
	const word, textField = 8, 22
	text := file.Section(".text")
	starts := []uint64{text.Addr}
	if module := file.Section(".go.module"); module != nil {
		if data, err := module.Data(); err == nil && len(data) >= (textField+1)*word {
			starts = append(starts, binary.LittleEndian.Uint64(data[textField*word:]))
		}
	}
	symbols, _ := file.Symbols() // it may have been stripped
	if at := slices.IndexFunc(symbols, func(s elf.Symbol) bool { return s.Name == "runtime.text" }); at >= 0 {
		starts = append(starts, symbols[at].Value)
	}
	return starts
}

// matchesCode reports whether a table has the right addresses. A breakpoint at a wrong one would
// corrupt the program. The linker pads functions with traps, so nearly all of them follow one.
func matchesCode(t *gosym.Table, text *elf.Section) bool {
	const samples = 200
	aligned := 0
	for i := range samples {
		var around [2]byte
		if len(t.Funcs) > 0 {
			_, _ = text.ReadAt(around[:], int64(t.Funcs[i*len(t.Funcs)/samples].Entry-text.Addr)-1) // or it does not count
		}
		if around[0] == x86.Trap && around[1] != x86.Trap {
			aligned++
		}
	}
	return aligned > samples*3/4
}

// prologue returns the length of the stack check at the start of a Go function, or 0.
func (f *File) prologue(start uint64) uint8 {
	const mostInstructions = 3
	for at, n := start, 0; n < mostInstructions; n++ {
		i := f.decode(at)
		op := f.Bytes(at, i.Len)
		if at += uint64(i.Len); bytes.HasPrefix(op, []byte{0x76}) || bytes.HasPrefix(op, []byte{0x0f, 0x86}) { // JBE
			return uint8(at - start)
		}
		if i.Kind != x86.Plain {
			break
		}
	}
	return 0
}

// readable returns the name of a symbol as its source has it, without parameters.
func readable(symbol string) string {
	if !strings.HasPrefix(symbol, "_Z") && !strings.HasPrefix(symbol, "_R") {
		return symbol
	}
	const lengthBits = 10
	return demangle.Filter(symbol, demangle.NoParams, demangle.NoTemplateParams, demangle.NoClones, demangle.MaxLength(lengthBits))
}

// imports returns the names of the functions that a file calls through pointers and stubs.
func imports(file *elf.File, f *File) map[uint64]string {
	names := make(map[uint64]string)
	symbols, _ := file.DynamicSymbols() // a static program has none
	for _, s := range file.Sections {
		if s.Type != elf.SHT_RELA || s.Flags&elf.SHF_ALLOC == 0 || s.Size > maxCode {
			continue
		}
		entries := make([]elf.Rela64, s.Size/uint64(binary.Size(elf.Rela64{})))
		if binary.Read(s.Open(), binary.LittleEndian, entries) != nil {
			continue
		}
		for _, r := range entries {
			if symbol := int(elf.R_SYM64(r.Info)); 0 < symbol && symbol <= len(symbols) {
				names[r.Off] = readable(symbols[symbol-1].Name)
			} else if i, ok := f.Enclosing(uint64(r.Addend)); ok && !f.Go && synchronizes(f.Functions[i].Name) {
				names[r.Off] = f.Functions[i].Name
			}
		}
	}
	for _, s := range file.Sections {
		if strings.HasPrefix(s.Name, ".plt") && s.Size < maxCode {
			code, _ := s.Data() // or its stubs have no names
			nameStubs(names, code, s.Addr)
		}
	}
	return names
}

// nameStubs gives each stub in some code the name of the pointer through which it jumps.
func nameStubs(names map[uint64]string, code []byte, address uint64) {
	const alignment = 8 // of a stub, which may have one instruction before its jump
	for at := 0; at < len(code); {
		i := x86.Decode(code[at:])
		if name := names[address+uint64(int64(at)+i.Target)]; i.Indirect && name != "" {
			names[address+uint64(at-at%alignment)] = name
		}
		at += max(1, i.Len)
	}
}
