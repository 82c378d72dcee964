package code

import (
	"cmp"
	"debug/dwarf"
	"debug/elf"
	"fmt"
	"path"
	"regexp"
	"slices"
	"sort"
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
	return (&dwarfLines{data: debug, read: make(map[dwarf.Offset]bool)}).at
}

// dwarfLines finds lines in debug information. It keeps those of each compilation unit that it has
// needed, since finding one takes as long as reading them all.
type dwarfLines struct {
	data *dwarf.Data
	read map[dwarf.Offset]bool // the units in rows
	rows []lineRow             // sorted
}

// A lineRow is the source of the instructions between two addresses.
type lineRow struct {
	start, end uint64
	file       string
	line       int
}

func (d *dwarfLines) at(address uint64) (file string, line int) {
	for {
		i := sort.Search(len(d.rows), func(i int) bool { return d.rows[i].start > address }) - 1
		if i >= 0 && address < d.rows[i].end {
			return d.rows[i].file, d.rows[i].line
		}
		unit, err := d.data.Reader().SeekPC(address)
		if err != nil || d.read[unit.Offset] {
			return "", 0
		}
		d.add(unit)
	}
}

func (d *dwarfLines) add(unit *dwarf.Entry) {
	d.read[unit.Offset] = true
	r, err := d.data.LineReader(unit)
	if err != nil || r == nil {
		return
	}
	for last, next := (dwarf.LineEntry{}), (dwarf.LineEntry{}); r.Next(&next) == nil; last = next {
		if last.File != nil && !last.EndSequence && last.Address < next.Address {
			d.rows = append(d.rows, lineRow{last.Address, next.Address, last.File.Name, last.Line})
		}
	}
	slices.SortStableFunc(d.rows, func(a, b lineRow) int { return cmp.Compare(a.start, b.start) })
}

// housekeeping matches the functions that Go's compiler calls to manage memory.
var housekeeping = regexp.MustCompile(`^runtime\.(gcWriteBarrier|wb[A-Z]|growslice|morestack)`)

// IsOwnBranch reports whether the code at an address of a function follows from the function's own
// source, as far as the file shows. Otherwise it manages memory for Go, or has been inlined from a
// standard library.
func (f *File) IsOwnBranch(fn Function, address uint64) bool {
	const farthest = 12 // instructions
	for at, n := address, 0; f.Go && n < farthest; n++ {
		i := f.decode(at)
		if housekeeping.MatchString(f.callee(at, i)) {
			return false
		}
		if at += uint64(i.Len); i.Kind != x86.Plain {
			break
		}
	}
	file, _ := f.source(address)
	if own, _ := f.source(fn.Start); f.Go {
		return path.Dir(file) == path.Dir(own)
	}
	return !inlinedLibrary.MatchString(file) && !strings.HasPrefix(file, "/usr/include/")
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
	switch access, _ := f.Access(p.Address); {
	case p.Access && access.Updates:
		return "between the read and the write of an update"
	case p.Access:
		return "between two accesses to memory"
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
