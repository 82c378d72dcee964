//go:build linux && (amd64 || arm64)

package vdso

import (
	"bytes"

	"rift/internal/base/lists"
)

// pad is a landing pad: an instruction at which an indirect call must arrive if the processor
// protects branches. It stays at the start of its function, and the jump to the shim follows it.
// The zero value stands for a function without one.
type pad struct {
	code string
	// If the pad has an effect, undo reverses it. The shim begins with undo, and repeats the pad
	// when it calls the original function.
	undo string
}

// padAt returns the landing pad with which a function begins.
func padAt(function []byte) pad {
	return lists.First(pads, func(p pad) bool { return bytes.HasPrefix(function, []byte(p.code)) })
}
