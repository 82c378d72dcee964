// Package code reads the functions of a program or library, and finds the places in them at which
// another thread may get in between. It needs neither source nor debug information, but uses the
// names and line numbers that a file has.
//
// All addresses are those of the file's own address space, as in its symbol table.
package code

import (
	"bytes"
	"debug/elf"
	"encoding/gob"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sort"

	"rift/internal/base/atomicfile"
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
	Address   uint64            // of the code
	Offset    uint64            // of the code in the file
	Size      uint64
	Go, Rust  bool // whose runtime it contains
}

// A File is an executable or a library.
type File struct {
	table
	file  *os.File
	text  []byte
	lines lineTable // nil until it is needed
}

// tableVersion must change whenever readTable may return something else.
const tableVersion = 1

// maxCode limits the size of a file's code.
const maxCode = 256 << 20

// Open reads a file, which then stays open. sum identifies its content in a cache directory, which
// may be empty.
func Open(path, sum, cache string) (_ *File, err error) {
	f := new(File)
	if f.file, err = os.Open(path); err != nil {
		return nil, err
	}
	saved := filepath.Join(cache, fmt.Sprintf("functions-%d-%s", tableVersion, sum))
	if b, missing := os.ReadFile(saved); cache == "" || missing != nil || gob.NewDecoder(bytes.NewReader(b)).Decode(&f.table) != nil {
		if err = f.readTable(); err == nil && cache != "" {
			f.save(saved)
		}
	} else {
		err = f.readText()
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("read the functions of %s: %w", path, err), f.Close())
	}
	return f, nil
}

// Close closes the file.
func (f *File) Close() error { return f.file.Close() }

// save writes the table if it can. Otherwise the next run reads the file again.
func (f *File) save(path string) {
	var b bytes.Buffer
	if gob.NewEncoder(&b).Encode(f.table) == nil && os.MkdirAll(filepath.Dir(path), 0o755) == nil {
		_ = atomicfile.WriteFile(path, b.Bytes(), 0o644)
	}
}

func (f *File) readText() error {
	if f.Size > maxCode {
		return fmt.Errorf("it has more than %d MiB of code", maxCode>>20)
	}
	f.text = make([]byte, f.Size)
	_, err := f.file.ReadAt(f.text, int64(f.Offset))
	return err
}

func (f *File) readTable() error {
	file, err := elf.NewFile(f.file)
	if err != nil {
		return err
	}
	text := file.Section(".text")
	if text == nil || text.Type != elf.SHT_PROGBITS {
		return errors.New("it has no .text section")
	}
	f.table = table{Address: text.Addr, Offset: text.Offset, Size: text.Size}
	if err := f.readText(); err != nil {
		return err
	}
	f.readFunctions(file)
	f.Imports = imports(file, f)
	return nil
}

// Bytes returns up to n bytes of code from an address on.
func (f *File) Bytes(address uint64, n int) []byte {
	if at := address - f.Address; at < f.Size {
		return f.text[at:min(at+uint64(n), f.Size)]
	}
	return nil
}

// Enclosing returns the index of the function that contains an address.
func (f *File) Enclosing(address uint64) (i int, ok bool) {
	i = sort.Search(len(f.Functions), func(i int) bool { return f.Functions[i].Start > address }) - 1
	return i, i >= 0 && address-f.Functions[i].Start < uint64(f.Functions[i].Size)
}
