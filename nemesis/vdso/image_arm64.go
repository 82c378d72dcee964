//go:build linux

package vdso

import "debug/elf"

const (
	machine      = elf.EM_AARCH64
	symbolPrefix = "__kernel_"
)

// hooked lists the functions of the vDSO that return the time, without symbolPrefix. There is no
// time: the C libraries call clock_gettime for it.
var hooked = [...]string{"clock_gettime", "gettimeofday"}

// The instructions that sign the return address are landing pads too.
var pads = []pad{
	{code: "\x5f\x24\x03\xd5"},                           // bti c
	{code: "\xdf\x24\x03\xd5"},                           // bti jc
	{code: "\x3f\x23\x03\xd5", undo: "\xbf\x23\x03\xd5"}, // paciasp, autiasp
	{code: "\x7f\x23\x03\xd5", undo: "\xff\x23\x03\xd5"}, // pacibsp, autibsp
}
