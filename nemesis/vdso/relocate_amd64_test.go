//go:build linux

package vdso

import (
	"errors"
	"testing"

	"golang.org/x/arch/x86/x86asm"
)

func TestRelocate(t *testing.T) {
	const from, to = 0x7fff_0000_1000, 0x7fff_0000_2000
	for _, c := range []struct {
		name, code, want string // an empty want: relocate returns an error
	}{
		{"whole instructions", "\x55\x48\x89\xe5\x41\x56\x90\x90", "\x55\x48\x89\xe5\x41\x56" + "\xe9\xfb\xef\xff\xff"},
		{"a distance from the instruction pointer", "\x4c\x8d\x15\x00\x00\x00\x00", "\x4c\x8d\x15\x00\xf0\xff\xff" + "\xe9\xfb\xef\xff\xff"},
		{"a distance before an operand", "\x81\x3d\x10\x00\x00\x00\xff\xff\xff\x7f", "\x81\x3d\x10\xf0\xff\xff\xff\xff\xff\x7f" + "\xe9\xfb\xef\xff\xff"},
		{"a long conditional jump", "\x0f\x84\x00\x10\x00\x00", "\x0f\x84\x00\x00\x00\x00" + "\xe9\xfb\xef\xff\xff"},
		{"a short conditional jump first", "\x55\x74\x10\x90\x90\x90", ""},
		{"a short conditional jump last", "\x48\x85\xff\x74\x10", "\x48\x85\xff\x0f\x84\x0c\xf0\xff\xff" + "\xe9\xf7\xef\xff\xff"},
		{"a loop", "\x48\x85\xff\x74\xfe", ""},
		{"the function's end", "\x55\xc3\x90\x90\x90\x90", ""},
		{"a tail call", "\xe9\x00\x00\x00\x00", "\xe9\x00\xf0\xff\xff"},
		{"a tail call with an argument", "\x31\xd2\xe9\x00\x00\x00\x00", "\x31\xd2\xe9\x00\xf0\xff\xff"},
		{"a short tail call before padding", "\xeb\x80\xcc\x66\x0f\x1f\x44\x00\x00", "\xe9\x7d\xef\xff\xff"},
		{"a short tail call before a function", "\xeb\x80\x90\x55\x48\x89\xe5", ""},
		{"too far", "\x4c\x8d\x15\x00\x00\x00\x80", ""},
		{"no instruction", "\x06\x06\x06\x06\x06", ""},
		{"not enough", "\x55\x48", ""},
	} {
		got, err := relocate([]byte(c.code), from, to)
		if string(got) != c.want || (err == nil) != (c.want != "") {
			t.Errorf("%s: % x, %v; want % x", c.name, got, err, c.want)
		}
	}
	if _, err := relocate([]byte("\xc3"), from, to); !errors.Is(err, ErrUnsupported) {
		t.Errorf("a function too short: %v, want ErrUnsupported", err)
	}
}

// A moved instruction does the same as before: its disassembly, including targets, does not change.
func FuzzRelocate(f *testing.F) {
	img := selfImage(f)
	for _, entry := range img.entry {
		f.Add(img.at(entry)[:32])
	}
	f.Add([]byte("\x55\x48"))
	f.Add([]byte("\x48\x85\xff\x74\x10"))
	f.Add([]byte("\xeb\x80\xcc\xcc\xcc"))
	f.Fuzz(func(t *testing.T, code []byte) {
		const from, to = 0x7fff_0000_1000, 0x7fff_0000_2000
		moved, err := relocate(code, from, to)
		if err != nil {
			return
		}
		for at := 0; at < jumpSize; {
			a, errA := x86asm.Decode(code[at:], 64)
			b, errB := x86asm.Decode(moved[at:], 64)
			if errA != nil || errB != nil || a.Op != b.Op || a.Len != b.Len && a.PCRel != 1 {
				t.Fatalf("at %d: %v (%v) became %v (%v)", at, a, errA, b, errB)
			}
			if a.PCRel == 0 && x86asm.GNUSyntax(a, 0, nil) != x86asm.GNUSyntax(b, 0, nil) {
				t.Fatalf("at %d: %v became %v", at, a, b)
			}
			if target, ok := a.Args[0].(x86asm.Rel); ok && from+a.Len+int(target) != to+b.Len+int(b.Args[0].(x86asm.Rel)) {
				t.Fatalf("at %d: %v became %v, which has another target", at, a, b)
			}
			if a.Op == x86asm.JMP {
				break
			}
			at += a.Len
		}
	})
}
