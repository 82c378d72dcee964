//go:build linux && amd64

package tracee

import (
	"encoding/binary"
	"math"

	"golang.org/x/sys/unix"
)

// A process accepts [Offers] where the instructions before a SYSCALL have been replaced with a
// detour. The SYSCALL itself stays, so a call that declines stops at the same place as before.

const (
	syscallCode = "\x0f\x05"

	// goMoves is how Go, from 1.19 on, moves the arguments of its system calls into place.
	goMoves = "" +
		"\x49\x89\xf2" + // mov r10, rsi
		"\x48\x89\xfa" + // mov rdx, rdi
		"\x48\x89\xce" + // mov rsi, rcx
		"\x48\x89\xdf" //   mov rdi, rbx

	// goAcceptAddress has a copy of goMoves, which the code that accepts offers follows.
	goAcceptAddress = acceptAddress - uint64(len(goMoves))

	jumpSize = 5 // of a JMP, and of the MOV to EAX that it replaces
)

// detourPages are where a process may get a page of detours, so that one is within a jump of a
// program at a fixed address, of a position-independent one, and of the libraries.
var detourPages = [...]uint64{1 << 20, separateHeap - 1<<28, mappingsEnd + 1<<20}

// Detours counts the bytes that a process uses in each of its pages of detours.
type Detours [len(detourPages)]uint64

// DivertGo makes the thread's process accept offers, if its current call comes from the function
// through which Go programs make theirs. It reports whether that is so.
func (t *Thread) DivertGo() bool {
	const code = goMoves + syscallCode
	start := t.Regs.Rip - uint64(len(code))
	if string(ReadAll[byte](t, start, len(code))) != code {
		return false
	}
	const moveToRDX, callRDX = "\x48\xba", "\xff\xd2"
	t.Patch(start, []byte(moveToRDX+string(Bytes([]uint64{goAcceptAddress}))+callRDX))
	return true
}

// Divert makes the thread's process accept offers at the place of its current call, if the previous
// instruction loads the call's number, as in C libraries and in Go's runtime. It reports whether it
// has. It may inject a call.
func (t *Thread) Divert(d *Detours) bool {
	load := binary.LittleEndian.AppendUint32([]byte{0xb8}, uint32(t.Regs.Orig_rax)) // mov eax, number
	end := t.Regs.Rip
	start := end - jumpSize - uint64(len(syscallCode))
	if string(ReadAll[byte](t, start, int(end-start))) != string(load)+syscallCode {
		return false
	}
	for i, page := range detourPages {
		if max(page, start)-min(page, start) > math.MaxInt32-2*pageSize {
			continue
		}
		at := page + d[i]
		code := appendDetour(load, at, end)
		if d[i]+uint64(len(code)) > pageSize || d[i] == 0 && !t.mapDetours(page) {
			return false
		}
		d[i] += uint64(len(code))
		t.Patch(at, code)
		t.Patch(start, appendJump(nil, start, at))
		return true
	}
	return false
}

func (t *Thread) mapDetours(page uint64) bool {
	const flags = unix.MAP_PRIVATE | unix.MAP_ANONYMOUS | unix.MAP_FIXED_NOREPLACE
	return t.Inject(unix.SYS_MMAP, page, pageSize, unix.PROT_READ|unix.PROT_EXEC, flags) == int64(page)
}

// appendDetour completes the code at an address, for the SYSCALL instruction that ends at end.
func appendDetour(code []byte, at, end uint64) []byte {
	const (
		skipRedZone = "\x48\x8d\x64\x24\x80"             // lea rsp, [rsp-128]
		comeBack    = "\x48\x8d\xa4\x24\x80\x00\x00\x00" // lea rsp, [rsp+128]
		moveToR11   = "\x49\xbb"
		callR11     = "\x41\xff\xd3"
		shortJump   = 0xeb
	)
	code = binary.LittleEndian.AppendUint64(append(code, skipRedZone+moveToR11...), acceptAddress)
	code = append(code, callR11...)
	code = append(code, shortJump, byte(len(comeBack)+jumpSize)) // an accepted call skips this
	code = appendJump(append(code, comeBack...), at, end)
	return appendJump(append(code, comeBack...), at, end-uint64(len(syscallCode)))
}

// appendJump appends a jump to the code at an address.
func appendJump(code []byte, at, to uint64) []byte {
	next := at + uint64(len(code)) + jumpSize
	return binary.LittleEndian.AppendUint32(append(code, 0xe9), uint32(to-next))
}
