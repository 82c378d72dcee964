//go:build linux

package vdso

import "debug/elf"

const (
	machine      = elf.EM_X86_64
	symbolPrefix = "__vdso_"
)

// hooked lists the functions of the vDSO that return the time, without symbolPrefix.
var hooked = [...]string{"clock_gettime", "gettimeofday", "time"}

var pads = []pad{{code: "\xf3\x0f\x1e\xfa"}} // endbr64
