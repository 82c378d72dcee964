//go:build linux

package vdso

// clear has nothing to do: a jump replaces one instruction, so no thread can be inside it.
func (s *stopped) clear(img *image, code shim) error { return nil }
