package x86

import "testing"

func TestDecode(t *testing.T) {
	for _, c := range []struct {
		name, code string
		want       Instruction
	}{
		{"mov", "\x48\x89\xe6", Instruction{Kind: Plain, Len: 3}},
		{"lock cmpxchg", "\xf0\x48\x0f\xb1\x0a", Instruction{Kind: CompareSwap, Len: 5}},
		{"lock xadd", "\xf0\x0f\xc1\x02", Instruction{Kind: Atomic, Len: 4}},
		{"xchg with memory", "\x48\x87\x02", Instruction{Kind: Atomic, Len: 3}},
		{"xchg of registers", "\x48\x87\xca", Instruction{Kind: Plain, Len: 3}},
		{"call", "\xe8\xf0\xff\xff\xff", Instruction{Kind: Call, Len: 5, Target: -11}},
		{"call of a register", "\x41\xff\xd4", Instruction{Kind: Call, Len: 3}},
		{"call through a field", "\xff\x90\x00\x01\x00\x00", Instruction{Kind: Call, Len: 6}},
		{"call through a pointer", "\xff\x15\x10\x00\x00\x00", Instruction{Kind: Call, Len: 6, Target: 22, Indirect: true}},
		{"bnd jmp through a pointer", "\xf2\xff\x25\x10\x00\x00\x00", Instruction{Kind: Jump, Len: 7, Target: 23, Indirect: true}},
		{"short jump", "\xeb\xfc", Instruction{Kind: Jump, Len: 2, Target: -2}},
		{"short branch", "\x74\x05", Instruction{Kind: Branch, Len: 2, Target: 7}},
		{"long branch", "\x0f\x86\x00\x01\x00\x00", Instruction{Kind: Branch, Len: 6, Target: 262}},
		{"syscall", "\x0f\x05", Instruction{Kind: Special, Len: 2}},
		{"rdtsc", "\x0f\x31", Instruction{Kind: Special, Len: 2}},
		{"trap", "\xcc", Instruction{Kind: Special, Len: 1}},
		{"cut off", "\xe8\x00", Instruction{}},
		{"nothing", "", Instruction{}},
	} {
		if got := Decode([]byte(c.code)); got != c.want {
			t.Errorf("%s: got %+v, want %+v", c.name, got, c.want)
		}
	}
}
