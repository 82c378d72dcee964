package storage

import (
	"bytes"
	"encoding/binary"
	"testing"

	"github.com/cespare/xxhash/v2"
)

func TestEndsWithSum(t *testing.T) {
	whole := binary.BigEndian.AppendUint64([]byte("state"), xxhash.Sum64String("state"))
	accepts := func(b []byte) bool { return endsWithSum(bytes.NewReader(b), int64(len(whole))) }
	if !accepts(whole) {
		t.Error("a whole file is refused")
	}
	if accepts(append(whole, 0)) {
		t.Error("a longer file is accepted")
	}
	for i := range whole {
		flipped := bytes.Clone(whole)
		if flipped[i] ^= 1; accepts(flipped) || accepts(whole[:i]) {
			t.Errorf("a file that is changed or cut at byte %d is accepted", i)
		}
	}
}
