//go:build linux && amd64

package tracee

// The numbers of two system calls that Linux does not have.
const (
	// HookCall is made by the function at [HookAddress], with that function's arguments.
	HookCall = 0x726a
	// ReturnCall is made when a function of [Thread.Enter] returns, with its result.
	ReturnCall = 0x726b
)

const (
	hookCode   = "\xb8\x6a\x72\x00\x00" + syscallCode + "\xc3"    // mov eax, HookCall; syscall; ret
	returnCode = "\x48\x89\xc7\xb8\x6b\x72\x00\x00" + syscallCode // mov rdi, rax; mov eax, ReturnCall; syscall

	// HookAddress is the address of a function in every traced process.
	HookAddress   = returnAddress - uint64(len(hookCode))
	returnAddress = goAcceptAddress - uint64(len(returnCode))
)

// Enter makes the thread call a C function with up to five arguments when it continues. It must
// stand at the first instruction of another, where only the arguments of that are in use.
func (t *Thread) Enter(function uint64, args ...uint64) {
	const alignment = 16
	var a [5]uint64
	copy(a[:], args)
	r := t.Regs
	r.Rip, r.Rsp = function, r.Rsp&^(alignment-1)-WordSize
	r.Rdi, r.Rsi, r.Rdx, r.Rcx, r.R8 = a[0], a[1], a[2], a[3], a[4]
	Write(t, r.Rsp, returnAddress)
	t.Jump(r)
}
