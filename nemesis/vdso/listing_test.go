//go:build linux && (amd64 || arm64)

package vdso

import (
	"regexp"
	"strings"
	"testing"
)

// comment does not match the # of an operand.
var comment = regexp.MustCompile(`#\s.*`)

// The mnemonics in the listing are those that a disassembler finds for its bytes.
func TestListingMatchesDisassembly(t *testing.T) {
	img := selfImage(t)
	for i, entry := range img.entry { // a landing pad would change the code
		img.function[i] = entry
		copy(img.at(entry), jump(entry, img.start))
	}
	const page = 4096
	s, err := newShim(&img, img.start+page)
	if err != nil {
		t.Fatal(err)
	}
	_, labels, _, err := assemble(listing)
	if err != nil {
		t.Fatal(err)
	}
	names := map[uint64]string{
		s.base + sequenceAt: "sequence", s.base + timelineOfAt: "timeline_of", s.base + blocksAt: "blocks",
	}
	for i, name := range hooked {
		names[s.moved[i]] = "true_" + name
	}
	for name, at := range labels {
		names[s.base+codeAt+uint64(at)] = name
	}

	at, lines := uint64(codeAt), 0
	for line := range strings.Lines(listing) {
		line = comment.ReplaceAllString(line, "")
		if strings.TrimSpace(line) == "" || strings.HasSuffix(strings.TrimSpace(line), ":") {
			continue
		}
		got, size, err := disassemble(s.bytes[at:], s.base+at, names)
		if err != nil {
			t.Fatalf("%q: %v", line, err)
		}
		want := strings.TrimSpace(line[strings.Index(line, "  "):])
		if got != want {
			t.Errorf("the listing has %q, but its bytes mean %q", want, got)
		}
		at += uint64(size)
		lines++
	}
	if s.base+at != s.moved[0] {
		t.Errorf("the lines of the listing end at %#x, its code ends at %#x", s.base+at, s.moved[0])
	}
	if lines < 70 {
		t.Errorf("only %d instructions were compared", lines)
	}
	if fits := len(img.bytes) - img.used - 63; len(s.bytes) > fits {
		t.Logf("the shim has %d bytes and needs its own page: only %d are free after the vDSO", len(s.bytes), fits)
	}
}
