// Package code reads the functions of a program or library, and finds the places in them at which
// another thread may get in between. It needs neither source nor debug information, but uses the
// names and line numbers that a file has.
//
// All addresses are those of the file's own address space, as in its symbol table.
package code

import (
	"debug/elf"
	"errors"
	"fmt"
	"os"
	"sort"

	"github.com/go-delve/delve/pkg/dwarf/frame"
)

// A Function is a function of a file.
type Function struct {
	Name  string // without parameters; empty if the file has been stripped of it
	Start uint64
	Size  uint32
	// Prologue is the length of Go's check of the stack, which runs twice if the stack must grow.
	Prologue uint8
	// Own is false for the language's runtime and standard library, for common libraries that only
	// log or carry data, and for generated code.
	Own bool
}

// Entry returns the first instruction that runs once for each call.
func (f Function) Entry() uint64 { return f.Start + uint64(f.Prologue) }

// table is the part of a File that is cached.
type table struct {
	Functions []Function        // sorted by address, without overlap
	Imports   map[uint64]string // the names of functions, by the address of their stub or pointer
	Segments  []Segment
	Go, Rust  bool // whose runtime it contains
}

// A File is an executable or a library.
type File struct {
	table
	file   *os.File
	text   [][]byte                      // of each segment
	lines  lineTable                     // nil until it is needed
	unwind frame.FrameDescriptionEntries // likewise
}

// maxCode limits the size of a file's code.
const maxCode = 256 << 20

// ErrTooLarge reports that a file has more code than [Open] reads.
var ErrTooLarge = fmt.Errorf("it has more than %d MiB of code", maxCode>>20)

// Open reads a file, which then stays open. sum identifies its content in a cache directory, which
// may be empty.
func Open(path, sum, cache string) (_ *File, err error) {
	f := new(File)
	if f.file, err = os.Open(path); err != nil {
		return nil, err
	}
	if f.table, err = cached(cache, "functions", sum, f.readTable); err == nil && f.text == nil {
		err = f.readText()
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("read the functions of %s: %w", path, err), f.Close())
	}
	return f, nil
}

// Close closes the file.
func (f *File) Close() error { return f.file.Close() }

func (f *File) readText() error {
	if codeSize(f.Segments) > maxCode {
		return ErrTooLarge
	}
	for _, s := range f.Segments {
		text := make([]byte, s.Size)
		if _, err := f.file.ReadAt(text, int64(s.Offset)); err != nil {
			return err
		}
		f.text = append(f.text, text)
	}
	return nil
}

func (f *File) readTable() (table, error) {
	file, err := elf.NewFile(f.file)
	if err != nil {
		return table{}, err
	}
	f.Segments, f.Go = codeSegments(file), isGo(file)
	if err := f.readText(); err != nil {
		return table{}, err
	}
	f.Rust = !f.Go && hasConstant(file, "/rustc/", "library/std/src/")
	f.readFunctions(file)
	f.Imports = imports(file, f)
	return f.table, nil
}

// Bytes returns up to n bytes of code from an address on.
func (f *File) Bytes(address uint64, n int) []byte {
	for i, s := range f.Segments {
		if at := address - s.Address; s.Contains(address) {
			return f.text[i][at:min(at+uint64(n), s.Size)]
		}
	}
	return nil
}

// Enclosing returns the index of the function that contains an address.
func (f *File) Enclosing(address uint64) (i int, ok bool) {
	i = sort.Search(len(f.Functions), func(i int) bool { return f.Functions[i].Start > address }) - 1
	return i, i >= 0 && address-f.Functions[i].Start < uint64(f.Functions[i].Size)
}
