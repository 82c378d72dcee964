package backup

import (
	"bytes"
	"crypto/sha256"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/node/internal/state"
)

func TestEtcdTrailer(t *testing.T) {
	path := filepath.Join(t.TempDir(), "backup")
	verify := func(parts ...[]byte) error {
		if err := os.WriteFile(path, slices.Concat(parts...), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := Verify(path)
		return err
	}
	backup := func(extra int) []byte {
		var b bytes.Buffer
		if err := Write(&b, Info{Node: strings.Repeat("n", extra)}, state.NewBuilder().Finish(0, nil)); err != nil {
			t.Fatal(err)
		}
		return b.Bytes()
	}
	for _, padding := range []int{0, 1, etcdBlock - 1, etcdBlock} {
		padded := append(backup(2*etcdBlock-len(backup(0))-padding), make([]byte, padding)...)
		sum := sha256.Sum256(padded)
		if err := verify(padded, sum[:]); err != nil {
			t.Errorf("%d bytes of padding: %v", padding, err)
		}
		for name, end := range map[string][]byte{"short": sum[:31], "long": append(sum[:], 0), "wrong": make([]byte, 32)} {
			if verify(padded, end) == nil {
				t.Errorf("%d bytes of padding: a %s checksum was accepted", padding, name)
			}
		}
	}
}
