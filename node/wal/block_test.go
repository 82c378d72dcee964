package wal

import (
	"hash/crc32"
	"testing"
)

func TestBlockSumIsTheCRCOfPlaceAndContent(t *testing.T) {
	block := appendGroup(nil, []byte("payload"), 1, 0x0102, 0x0304)
	summed := append([]byte{0: 2, 1, 8: 4, 3, 15: 0}, block[4:]...)
	if got, want := blockSum(block, 0x0102, 0x0304), crc32.Checksum(summed, castagnoli); got != want {
		t.Errorf("got %x, want %x", got, want)
	}
}
