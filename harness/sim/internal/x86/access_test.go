package x86

import "testing"

func TestAccessOf(t *testing.T) {
	const at, rax, rcx, r9 = 0x1000, 0x2000, 3, 0x3000
	for code, want := range map[string]struct {
		address uint64 // 0 if it has no access
		size    int
		updates bool
	}{
		"\x48\xff\x00":                 {rax, 8, true},             // inc qword [rax]
		"\x83\x44\x88\xfc\x01":         {rax + 4*rcx - 4, 4, true}, // add dword [rax+4*rcx-4], 1
		"\x83\x05\x00\xff\xff\xff\x01": {at + 7 - 256, 4, true},    // add dword [rip-256], 1
		"\x41\x03\x01":                 {r9, 4, false},             // add eax, [r9]
		"\x88\x08":                     {rax, 1, false},            // mov [rax], cl
		"\xff\x44\x24\x08":             {},                         // inc dword [rsp+8]
		"\x64\xff\x00":                 {},                         // inc dword fs:[rax]
		"\x48\x8d\x04\x08":             {},                         // lea rax, [rax+rcx]
		"\x01\xc8":                     {},                         // add eax, ecx
	} {
		a, ok := AccessOf([]byte(code))
		if ok != (want.address != 0) || ok && (a.Address(at, [16]uint64{0: rax, 1: rcx, 9: r9}) != want.address || a.Size != want.size || a.Updates != want.updates) {
			t.Errorf("% x: got %+v, %v", code, a, ok)
		}
	}
}
