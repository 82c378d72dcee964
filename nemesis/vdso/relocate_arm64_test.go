//go:build linux

package vdso

import (
	"errors"
	"strings"
	"testing"
)

func TestRelocate(t *testing.T) {
	const from, to = 0x1000_0340, 0x1200_0800 // too far apart for all but b, bl and adrp
	for _, c := range []struct {
		name string
		inst instruction
		want string // empty: relocate returns an error
	}{
		{"no address", 0x71003c1f, "cmp w0, #0xf; b 0x10000344"},
		{"a tail call", 0x17fffff0, "b 0x10000300"},
		{"a call", 0x94000010, "bl 0x10000380; b 0x10000344"},
		{"a condition", 0x54000208, "b.hi 0x12000808; b 0x10000344; b 0x10000380"},
		{"a test for zero", 0xb4fffe00, "cbz x0, 0x12000808; b 0x10000344; b 0x10000300"},
		{"a test of a bit", 0x37fffe00, "tbnz w0, #31, 0x12000808; b 0x10000344; b 0x10000300"},
		{"an address", 0x70fee603, "adrp x3, 0xfffe000; add x3, x3, #0x3; b 0x10000344"},
		{"a page", 0xd0ffffe3, "adrp x3, 0xfffe000; b 0x10000344"},
		{"an address that is discarded", 0x1000001f, ""},
		{"a constant in the code", 0x58000203, ""},
		{"an endless loop", 0x14000000, ""},
		{"a loop", 0xb4000000, ""},
	} {
		code, err := relocate(encode(c.inst), from, to)
		var got []string
		for at := 0; at < len(code); at += instructionSize {
			text, _, err := disassemble(code[at:], to+uint64(at), nil)
			if err != nil {
				t.Fatalf("%s: %v", c.name, err)
			}
			got = append(got, text)
		}
		if strings.Join(got, "; ") != c.want || errors.Is(err, ErrUnsupported) != (c.want == "") {
			t.Errorf("%s: %q, %v; want %q", c.name, got, err, c.want)
		}
	}
	if code, err := relocate(encode(0x71003c1f), from, from+4*reach); !errors.Is(err, ErrUnsupported) {
		t.Errorf("out of reach: % x, %v; want ErrUnsupported", code, err)
	}
}
