package code

import (
	"debug/dwarf"
	"debug/elf"
	"fmt"
	"path"
	"regexp"
	"strings"

	"rift/harness/sim/internal/x86"
)

// A lineTable returns the source of the instruction at an address, or no file.
type lineTable func(address uint64) (file string, line int)

func (f *File) source(address uint64) (file string, line int) {
	if f.lines == nil {
		f.lines = readLines(f)
	}
	return f.lines(address)
}

func readLines(f *File) lineTable {
	none := func(uint64) (string, int) { return "", 0 }
	file, err := elf.NewFile(f.file)
	if err != nil {
		return none
	}
	if f.Go {
		t := f.goTable(file)
		if t == nil {
			return none
		}
		return func(address uint64) (string, int) {
			source, line, _ := t.PCToLine(address)
			return source, line
		}
	}
	debug, err := file.DWARF()
	if err != nil {
		return none
	}
	return func(address uint64) (string, int) { return dwarfLine(debug, address) }
}

func dwarfLine(debug *dwarf.Data, address uint64) (file string, line int) {
	unit, err := debug.Reader().SeekPC(address)
	if err != nil {
		return "", 0
	}
	var entry dwarf.LineEntry
	if r, err := debug.LineReader(unit); err != nil || r == nil || r.SeekPC(address, &entry) != nil || entry.File == nil {
		return "", 0
	}
	return entry.File.Name, entry.Line
}

// inlinedLibrary matches the source files of the locks and atomics that compilers inline.
var inlinedLibrary = regexp.MustCompile(`(^|/src/|^internal/)sync/(atomic/)?\w+\.go$|/src/internal/sync/|/include/(.*/)?c\+\+/|^/rustc/`)

// Line returns the file and line of a place, such as "store.go:41", or "" if the file does not have
// them. For a lock that has been inlined, that is the caller's line.
func (f *File) Line(fn Function, p Place) string {
	const farthest = 256 // bytes from the last instruction of the caller
	from := p.Address
	if p.Op != 0 {
		from = p.Op
	}
	for at := from; at >= fn.Start && from-at < farthest; at-- {
		switch file, line := f.source(at); {
		case file == "":
			return ""
		case line > 0 && !inlinedLibrary.MatchString(file):
			return fmt.Sprintf("%s:%d", path.Base(file), line)
		}
	}
	return ""
}

// Relation says what a place is next to, such as "after Unlock". It returns "" if there is nothing.
func (f *File) Relation(fn Function, p Place) string {
	when := "before "
	switch {
	case p.Op == 0 && p.Address == fn.Entry():
		return "at its start"
	case p.Op == 0:
		return ""
	case p.After:
		when = "after "
	}
	i := f.decode(p.Op)
	if i.Kind != x86.Atomic && i.Kind != x86.CompareSwap {
		return when + operation(f.callee(p.Op, i))
	}
	switch slow := f.slowPath(p.Op + uint64(i.Len)); {
	case slow != "":
		return when + operation(slow)
	case i.Kind == x86.CompareSwap:
		return when + "an atomic compare-and-swap"
	}
	return when + "an atomic operation"
}

// goOperations names the functions of Go's runtime and locks by the code that calls them.
var goOperations = [][2]string{
	{").lockSlow", "Lock"},
	{").unlockSlow", "Unlock"},
	{").rUnlockSlow", "RUnlock"},
	{"runtime.chansend", "a channel send"},
	{"runtime.chanrecv", "a channel receive"},
	{"runtime.select", "a select"},
	{"runtime.closechan", "closing a channel"},
	{"runtime.newproc", "a go statement"},
	{"runtime.mapassign", "a write to a map"},
	{"runtime.mapdelete", "a deletion from a map"},
	{"runtime.mapaccess", "a read of a map"},
}

// operation describes the call of a function, whose name may be empty.
func operation(callee string) string {
	for _, op := range goOperations {
		if strings.Contains(callee, op[0]) {
			return op[1]
		}
	}
	if callee == "" {
		return "a call"
	}
	return Short(callee)
}

// Short returns the name of a function without the directories of its Go package.
func Short(name string) string {
	end := strings.IndexAny(name+"[", "[(")
	return name[strings.LastIndexByte(name[:end], '/')+1:]
}
