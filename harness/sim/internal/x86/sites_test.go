package x86

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// executable returns an ELF file with one segment of code, and the offset of that.
func executable(code string) (file []byte, offset int64) {
	const headerSize, segmentSize = 64, 56
	offset = headerSize + segmentSize
	file, _ = binary.Append(nil, binary.LittleEndian, elf.Header64{
		Ident: [16]byte{0x7f, 'E', 'L', 'F', 2, 1, 1}, Type: uint16(elf.ET_EXEC), Machine: uint16(elf.EM_X86_64), Version: 1,
		Phoff: headerSize, Ehsize: headerSize, Phentsize: segmentSize, Phnum: 1,
	})
	file, _ = binary.Append(file, binary.LittleEndian, elf.Prog64{
		Type: uint32(elf.PT_LOAD), Flags: uint32(elf.PF_R | elf.PF_X), Off: uint64(offset), Filesz: uint64(len(code)),
	})
	return append(file, code...), offset
}

func TestScanFindsOnlyWholeInstructions(t *testing.T) {
	const move = "\x48\x89\xc3" // mov rbx, rax
	long := strings.Repeat(move, 300)
	for name, c := range map[string]struct {
		code string
		want []int64
	}{
		"all four":           {move + "\x0f\x31\x0f\xa2\x0f\x01\xf9\x0f\x01\xd0", []int64{3, 5, 7, 10}},
		"in an immediate":    {move + "\xb8\x0f\x31\x0f\xa2", nil},
		"in a displacement":  {"\xe8\x0f\x31\x00\x00\x0f\x31", []int64{5}},
		"after AVX":          {"\xc5\xf8\x77\xc4\xe3\x7d\x0f\x31\x0f\x0f\xa2", []int64{9}}, // the second has the opcode 0F
		"far in":             {long + "\x0f\x31", []int64{900}},
		"far in, and inside": {long + "\xb8\x00\x0f\x31\x00", nil},
		"in data":            {strings.Repeat("\xec\x06", 400) + "\x0f\x31", nil},
	} {
		file, offset := executable(c.code)
		p, err := Scan(bytes.NewReader(file))
		for i := range p.Sites {
			p.Sites[i] -= offset
		}
		if err != nil || !slices.Equal(p.Sites, c.want) {
			t.Errorf("%s: got %v, %v; want %v", name, p.Sites, err, c.want)
		}
	}
}

func TestCacheNoticesAChangedFile(t *testing.T) {
	dir, path := t.TempDir(), filepath.Join(t.TempDir(), "program")
	var sums []string
	for code, sites := range map[string]int{"\x0f\x31": 1, "\x90\x90": 0} {
		file, _ := executable(code)
		if err := os.WriteFile(path, file, 0o600); err != nil {
			t.Fatal(err)
		}
		for range 2 { // the second time from the directory
			p, err := (&Cache{Dir: dir}).Scan(path)
			if sums = append(sums, p.Sum); err != nil || len(p.Sites) != sites {
				t.Errorf("%q: got %+v, %v; want %d sites", code, p, err, sites)
			}
		}
	}
	if len(slices.Compact(sums)) != 2 {
		t.Errorf("two programs have the hashes %q", sums)
	}
}
