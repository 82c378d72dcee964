//go:build linux && (amd64 || arm64)

package vdso

import (
	"os"
	"testing"
)

// selfImage returns the vDSO of the test itself.
func selfImage(t testing.TB) image {
	t.Helper()
	mem, err := os.Open("/proc/self/mem")
	if err != nil {
		t.Fatal(err)
	}
	defer mem.Close()
	img, err := readImage(os.Getpid(), mem)
	if err != nil {
		t.Fatal(err)
	}
	return img
}

// For any content of the vDSO's pages, parse returns an error or finds functions inside them.
func FuzzParse(f *testing.F) {
	f.Add(selfImage(f).bytes)
	f.Fuzz(func(t *testing.T, pages []byte) {
		img := image{start: 0x7fff_0000_0000, bytes: pages}
		if img.parse() != nil {
			return
		}
		for i := range img.entry {
			if offset := img.entry[i] - img.start; offset+jumpSize > uint64(len(pages)) {
				t.Errorf("%s is at %#x of %#x bytes", hooked[i], offset, len(pages))
			}
		}
		if img.used > len(pages) {
			t.Errorf("%d of %d bytes are used", img.used, len(pages))
		}
	})
}
