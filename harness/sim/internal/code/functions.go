package code

import (
	"cmp"
	"debug/buildinfo"
	"debug/elf"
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
	if f.Go {
		if all = f.goFunctions(file); all == nil { // the runtime could not be told from the store
			return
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
	for _, e := range f.frames(file) {
		all = append(all, Function{Start: e.Start, Size: uint32(e.Size), Own: true})
	}
	slices.SortStableFunc(all, func(a, b Function) int { return cmp.Compare(a.Start, b.Start) })
	var end uint64
	for _, fn := range all {
		if fn.Start >= end && fn.Size > 0 && len(f.Bytes(fn.Start, int(fn.Size))) == int(fn.Size) && isFunction(file, fn) {
			fn.Own = fn.Own && f.CanStop(fn.Entry())
			f.Functions, end = append(f.Functions, fn), fn.Start+uint64(fn.Size)
		}
	}
}

// goFunctions returns the functions in Go's table, or nil if that cannot be found.
func (f *File) goFunctions(file *elf.File) (all []Function) {
	t := f.goTable(file)
	if t == nil {
		return nil
	}
	var module string
	if info, err := buildinfo.Read(f.file); err == nil {
		module = info.Main.Path
	}
	for _, fn := range t.Funcs {
		source, _, _ := t.PCToLine(fn.Entry)
		all = append(all, Function{
			Name: fn.Name, Start: fn.Entry, Size: uint32(fn.End - fn.Entry), Prologue: f.prologue(fn.Entry), Own: isOwnGo(fn.Name, source, module),
		})
	}
	return all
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
