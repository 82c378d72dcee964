//go:build linux && (amd64 || arm64)

package vdso

import (
	"bytes"
	"fmt"
	"os"
)

// room returns the address for a shim: after the vDSO if it fits there and ownPage is not set, or
// else a page nearby. It maps a page only if there is none from an earlier shim.
func (s *stopped) room(img *image, ownPage bool) (uint64, error) {
	after := img.start + uint64(img.used+63)&^63
	code, err := newShim(img, after)
	if err != nil || !ownPage && img.vacant(after, len(code.bytes)) {
		return after, err
	}
	for _, m := range img.maps {
		if m.permissions == "r-xp" && m.name == "" && m.to-m.from == uint64(os.Getpagesize()) && s.hasShim(m.from) {
			return m.from, nil
		}
	}
	page, free := img.gap()
	if !free {
		return 0, fmt.Errorf("no room for the shim near the vDSO: %w", ErrUnsupported)
	}
	return page, s.mmap(page, img.entry[0])
}

// hasShim reports whether the stopped program has a shim at an address, in use or not.
func (s *stopped) hasShim(address uint64) bool {
	found := make([]byte, len(magic))
	return peek(s.mem, address, found) == nil && string(found) == magic
}

// vacant reports whether the image has size unused bytes at an address. An old shim that is no
// longer in use counts as unused.
func (img *image) vacant(address uint64, size int) bool {
	if address+uint64(size) > img.start+uint64(len(img.bytes)) {
		return false
	}
	space := img.at(address)[:size]
	return bytes.HasPrefix(space, []byte(magic)) || len(bytes.Trim(space, "\x00")) == 0
}

// gap finds an unused page that a jump from the vDSO can reach. It avoids places next to mappings
// that can grow.
func (img *image) gap() (uint64, bool) {
	const room = 1 << 20
	page := uint64(os.Getpagesize())
	for i := 1; i < len(img.maps); i++ {
		low, high := img.maps[i-1].to, img.maps[i].from
		low, high = max(low, img.start-reach), min(high, img.start+reach)
		if high > low && high-low >= room {
			return (low + (high-low)/2) &^ (page - 1), true
		}
	}
	return 0, false
}
