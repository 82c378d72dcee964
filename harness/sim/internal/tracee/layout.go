//go:build linux && amd64

package tracee

import (
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// Even without randomization, kernels put things at different addresses: their vDSOs have different
// sizes, and some align large mappings, depending on the file system. Addresses affect hash tables
// and allocators, and so the whole run. This file gives every program the same ones everywhere.

const (
	// LargeMapping is the size from which kernels disagree on the address of a mapping.
	LargeMapping = 2 << 20

	lowestAddress  = 64 << 10
	highestAddress = 0x7fff_ffff_f000
	mappingsEnd    = 0x7fff_f7ff_f000 // new mappings go below it, given the stack's limit
	separateHeap   = 0x5555_5555_5000 // for a program that lies among the mappings
)

// FreeAddress returns the address for a new mapping: the hint if there is room, or else the highest
// one with room. It returns 0 if there is none.
func (t *Thread) FreeAddress(hint, size uint64) uint64 {
	all := t.ranges()
	hint, size = hint&^(pageSize-1), (size+pageSize-1)&^(pageSize-1)
	overlaps := func(m Mapping) bool { return m.Start < hint+size && hint < m.End }
	if size < highestAddress && lowestAddress <= hint && hint <= highestAddress-size && !slices.ContainsFunc(all, overlaps) {
		return hint
	}
	at := below(mappingsEnd, size)
	for _, m := range slices.Backward(all) {
		if m.Start < at+size && at < m.End {
			at = below(m.Start, size)
		}
	}
	return at
}

// below returns the highest address of a mapping that ends before another address, or 0. It aligns
// whole huge pages, so that the kernel can use them.
func below(end, size uint64) uint64 {
	switch {
	case size >= end || end-size < LargeMapping:
		return 0
	case size%LargeMapping == 0:
		return (end - size) &^ (LargeMapping - 1)
	}
	return end - size
}

// fixLayout removes the kernel's vDSO from a new program, and moves the loader, or a static
// position-independent program, to its fixed place. It returns the new address for an old one.
func (t *Thread) fixLayout() (moved func(uint64) uint64) {
	var image []Mapping
	for _, m := range t.Mappings() {
		switch {
		case m.Path == "[vdso]" || strings.HasPrefix(m.Path, "[vvar"):
			t.must("unmap the kernel's vDSO", unix.SYS_MUNMAP, m.Start, m.End-m.Start)
		case m.Start > sharedAddress && m.Path != "[stack]" && m.End <= highestAddress:
			image = append(image, m)
		}
	}
	if len(image) == 0 {
		return func(at uint64) uint64 { return at }
	}
	from, size := image[0].Start, image[len(image)-1].End-image[0].Start
	to := below(mappingsEnd, size)
	if to != from { // by way of another place, since the two may overlap
		const aside = vdsoAddress + 1<<32
		t.moveAll(image, from, aside)
		t.moveAll(image, aside, to)
	}
	return func(at uint64) uint64 {
		if from <= at && at < from+size {
			return at - from + to
		}
		return at
	}
}

// moveAll moves mappings that now begin at one address to another.
func (t *Thread) moveAll(all []Mapping, from, to uint64) {
	for _, m := range all {
		offset, size := m.Start-all[0].Start, m.End-m.Start
		t.must("move the program", unix.SYS_MREMAP, from+offset, size, size, unix.MREMAP_MAYMOVE|unix.MREMAP_FIXED, to+offset)
	}
}
