//go:build linux && (amd64 || arm64)

package vdso

import (
	"bufio"
	"bytes"
	"debug/elf"
	"encoding/binary"
	"fmt"
	"os"
	"strings"
)

// image is the mapped vDSO of a process.
type image struct {
	maps     []mapping
	start    uint64              // address in the process
	bytes    []byte              // whole pages
	used     int                 // where the ELF image ends and unused bytes begin
	function [len(hooked)]uint64 // address of each function
	entry    [len(hooked)]uint64 // address of its jump to the shim: after its landing pad, if it has one
}

type mapping struct {
	from, to    uint64
	permissions string
	name        string
}

// errNoVDSO is the error for a process without a vDSO. During an exec, a process has none for a
// moment.
var errNoVDSO = fmt.Errorf("the process has no vDSO: %w", ErrUnsupported)

// readImage finds and parses the vDSO in a process's memory. The error is ErrGone if the process
// has ended, or errNoVDSO.
func readImage(pid int, mem memory) (image, error) {
	var img image
	var err error
	if img.maps, err = readMaps(pid); err != nil {
		return img, err
	}
	if len(img.maps) == 0 {
		return img, fmt.Errorf("process %d has no memory: %w", pid, ErrGone)
	}
	for _, m := range img.maps {
		if m.name == "[vdso]" {
			img.start, img.bytes = m.from, make([]byte, m.to-m.from)
		}
	}
	if img.bytes == nil {
		return img, errNoVDSO
	}
	if err := peek(mem, img.start, img.bytes); err != nil {
		return img, err
	}
	return img, img.parse()
}

// parse finds the functions, and the end of the used bytes.
func (img *image) parse() error {
	file, err := elf.NewFile(bytes.NewReader(img.bytes))
	if err != nil {
		return fmt.Errorf("read the vDSO: %w", err)
	}
	if file.Class != elf.ELFCLASS64 || file.Machine != machine {
		return fmt.Errorf("the vDSO is for %v, %v: %w", file.Machine, file.Class, ErrUnsupported)
	}
	symbols, err := file.DynamicSymbols()
	if err != nil {
		return fmt.Errorf("read the vDSO's symbols: %w", err)
	}
	address := make(map[string]uint64)
	for _, s := range symbols {
		address[s.Name] = s.Value
	}
	for i, name := range hooked {
		offset, ok := address[symbolPrefix+name]
		if !ok || offset > uint64(len(img.bytes)-32) {
			return fmt.Errorf("the vDSO has no function %s: %w", symbolPrefix+name, ErrUnsupported)
		}
		img.function[i] = img.start + offset
		img.entry[i] = img.function[i] + uint64(len(padAt(img.bytes[offset:]).code))
	}
	img.used = elfEnd(file, img.bytes)
	return nil
}

// elfEnd returns the offset at which an ELF image ends, with its section headers.
func elfEnd(file *elf.File, image []byte) int {
	headers := binary.LittleEndian.Uint64(image[0x28:])
	each, count := binary.LittleEndian.Uint16(image[0x3a:]), binary.LittleEndian.Uint16(image[0x3c:])
	end := headers + uint64(each)*uint64(count)
	for _, s := range file.Sections {
		if s.Type != elf.SHT_NOBITS {
			end = max(end, s.Offset+s.FileSize)
		}
	}
	for _, p := range file.Progs {
		end = max(end, p.Off+max(p.Filesz, p.Memsz))
	}
	return int(min(end, uint64(len(image))))
}

// at returns the part of the image from an address on.
func (img *image) at(address uint64) []byte {
	return img.bytes[address-img.start:]
}

// readMaps reads /proc/PID/maps.
func readMaps(pid int) ([]mapping, error) {
	file, err := os.Open(fmt.Sprintf("/proc/%d/maps", pid))
	if err != nil {
		return nil, gone(err)
	}
	defer file.Close()
	var list []mapping
	lines := bufio.NewScanner(file)
	for lines.Scan() {
		var m mapping
		if _, err := fmt.Sscanf(lines.Text(), "%x-%x %s", &m.from, &m.to, &m.permissions); err != nil {
			return nil, fmt.Errorf("read %s: line %q: %w", file.Name(), lines.Text(), err)
		}
		if fields := strings.Fields(lines.Text()); len(fields) > 5 {
			m.name = fields[5]
		}
		list = append(list, m)
	}
	if err := lines.Err(); err != nil {
		return nil, gone(err)
	}
	return list, nil
}
