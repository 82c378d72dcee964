//go:build linux && (amd64 || arm64)

package vdso

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
)

// The layout of the shim: first the data at fixed offsets, then the code of the listing, then the
// moved functions.
const (
	magic = "RiftClk1" // the last character changes with the layout
	// one byte, which each change increments; the active block is number sequence mod 2
	sequenceAt = 8
	// for each clock ID the offset of its timeline in a block; 0xff: not skewed
	timelineOfAt = 16
	originalsAt  = 32                       // the bytes that the jumps replaced, each in 8 bytes
	blocksAt     = 64                       // two blocks
	blockSize    = timelines * timelineSize //
	timelineSize = 7 * 8                    //
	// clock_gettime is first, so the shim is found by its jump
	codeAt     = blocksAt + 2*blockSize
	noTimeline = 0xff
)

// timelineOf has the timeline of each clock ID; see clock_gettime(2).
var timelineOf = map[int]int{
	0: wall, 5: wall, 8: wall, // REALTIME, its coarse form, its alarm
	1: monotonic, 6: monotonic, // MONOTONIC, its coarse form
	4: raw,           // MONOTONIC_RAW
	7: boot, 9: boot, // BOOTTIME, its alarm
	11: tai, // TAI
}

// shim is the code and data that Attach puts into a process.
type shim struct {
	base   uint64              // its address
	bytes  []byte              // its content
	target [len(hooked)]uint64 // targets of the jumps
	moved  [len(hooked)]uint64 // new addresses of the original functions
	trap   uint64              // return address for the calls of Read
}

// newShim returns a shim for an unpatched vDSO, for the address base. Its clocks are right.
func newShim(img *image, base uint64) (shim, error) {
	code, labels, holes, err := assemble(listing)
	if err != nil {
		return shim{}, err
	}
	for name, at := range labels {
		labels[name] = at + codeAt
	}
	labels["sequence"], labels["timeline_of"], labels["blocks"] = sequenceAt, timelineOfAt, blocksAt

	s := shim{base: base, bytes: append(header(img), code...)}
	for i, name := range hooked {
		at := len(s.bytes)
		if pad := padAt(img.at(img.function[i])); pad.undo != "" {
			copy(s.bytes[labels[name]:], pad.undo) // the listing leaves room
			s.bytes = append(s.bytes, pad.code...)
		}
		function, err := relocate(img.at(img.entry[i]), img.entry[i], base+uint64(len(s.bytes)))
		if err != nil {
			return shim{}, fmt.Errorf("move the start of %s: %w", symbolPrefix+name, err)
		}
		s.bytes = append(s.bytes, function...)
		labels["true_"+name] = at
		s.moved[i], s.target[i] = base+uint64(at), base+uint64(labels[name])
	}
	s.trap = base + uint64(labels["trap"])
	for at, name := range holes {
		to, ok := labels[name]
		if !ok {
			return shim{}, fmt.Errorf("assemble the shim: no label %q", name)
		}
		fill(s.bytes[codeAt+at:], to-(codeAt+at))
	}
	return s, nil
}

// header returns the shim's data, with blocks that skew nothing.
func header(img *image) []byte {
	b := make([]byte, codeAt)
	copy(b, magic)
	for id := range b[timelineOfAt:originalsAt] {
		b[timelineOfAt+id] = noTimeline
		if t, ok := timelineOf[id]; ok {
			b[timelineOfAt+id] = byte(t * timelineSize)
		}
	}
	for i, entry := range img.entry {
		copy(b[originalsAt+8*i:], img.at(entry)[:jumpSize])
	}
	return b
}

// findShim finds the shim to which a patched vDSO jumps, and checks its magic. It restores the
// original bytes in img, but not in the process. If the vDSO is unpatched, the returned base is 0.
// If another program patched it, findShim returns an error.
func findShim(img *image, mem memory) (shim, error) {
	base := img.shimBase(img.at(img.entry[0]))
	if base == 0 {
		return shim{}, nil
	}
	found := make([]byte, codeAt)
	if err := peek(mem, base, found); errors.Is(err, ErrGone) {
		return shim{}, err
	} else if err != nil || !bytes.HasPrefix(found, []byte(magic)) {
		return shim{}, fmt.Errorf("%s is patched, but not by this version of Rift; restart the process", symbolPrefix+hooked[0])
	}
	for i := range hooked {
		copy(img.at(img.entry[i]), found[originalsAt+8*i:][:jumpSize])
	}
	return newShim(img, base)
}

// shimBase returns the address of the shim to which code at the entry of clock_gettime jumps, or 0.
// A jump within the ELF image is the kernel's own tail call.
func (img *image) shimBase(code []byte) uint64 {
	target, jumps := jumpTarget(code, img.entry[0])
	if !jumps || target >= img.start && target < img.start+uint64(img.used) {
		return 0
	}
	return target - codeAt
}

// assemble parses a listing. It returns the code, the offsets of the labels, and the holes: the
// offsets of four bytes that need the distance to a label.
func assemble(listing string) (code []byte, labels map[string]int, holes map[int]string, err error) {
	labels, holes = make(map[string]int), make(map[int]string)
	for line := range strings.Lines(listing) {
		line, _, _ = strings.Cut(line, "#")
		line = strings.TrimSpace(line)
		if label, ok := strings.CutSuffix(line, ":"); ok {
			labels[label] = len(code)
			continue
		}
		line, _, _ = strings.Cut(line, "  ") // the mnemonic follows
		for _, word := range strings.Fields(line) {
			word, label, isHole := strings.Cut(word, "@")
			if isHole {
				holes[len(code)], word = label, cmp.Or(word, "00000000")
			}
			b, err := hex.DecodeString(word)
			if err != nil {
				return nil, nil, nil, fmt.Errorf("assemble the shim: line %q: %w", line, err)
			}
			code = append(code, b...)
		}
	}
	return code, labels, holes, nil
}

// immovableError is an ErrUnsupported whose cause is the kernel's code, not the platform.
type immovableError struct{ inst fmt.Stringer }

func (e immovableError) Error() string {
	return fmt.Sprintf("this kernel's vDSO has an instruction that cannot be moved (%v); use another kernel, or leave the clock faults out of the plan", e.inst)
}

func (immovableError) Is(target error) bool { return target == ErrUnsupported }
