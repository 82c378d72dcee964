//go:build linux

package lossyfs

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"rift/harness/need"
)

func TestARecordedWriteIsUndoneDurably(t *testing.T) {
	need.Root(t, "mounting")
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	for name, undo := range map[string]func(*Recording, *rand.Rand) (Damage, error){"lost": (*Recording).Lose, "misdirected": (*Recording).Misdirect} {
		fs, err := Mount(Options{Backing: t.TempDir(), Mountpoint: t.TempDir(), Tag: "recordtest"})
		must(err)
		defer fs.Close()
		path, random := filepath.Join(fs.Mountpoint(), "db"), rand.New(rand.NewPCG(1, 2))
		block := func(b byte) []byte { return bytes.Repeat([]byte{b}, 512) }
		want := bytes.Repeat(block('o'), 8)
		must(os.WriteFile(path, want, 0o644))
		r := fs.Record("db")
		if _, err := undo(r, random); !errors.Is(err, ErrNoWrite) {
			t.Errorf("%s: without a write: %v", name, err)
		}
		ended, end := context.WithCancel(t.Context())
		if end(); r.AwaitUsable(ended) {
			t.Errorf("%s: a recording without writes is usable", name)
		}
		file, err := os.OpenFile(path, os.O_WRONLY, 0)
		must(err)
		// Only b can be chosen: c overwrites a, and is not in the older half.
		for _, w := range []struct {
			data byte
			at   int64
		}{{'a', 0}, {'b', 1024}, {'d', 0}, {'c', 0}} {
			_, err := file.WriteAt(block(w.data), w.at)
			must(err)
		}
		must(errors.Join(file.Close(), fs.Sync()))
		r.Stop()
		if !r.AwaitUsable(ended) {
			t.Errorf("%s: a recording with four writes to a file is not usable", name)
		}
		d, err := undo(r, random)
		must(err)
		if copy(want, block('c')); d.Offset != 1024 || (d.Landed != d.Offset) != (name == "misdirected") {
			t.Errorf("%s: the write at %d is at %d", name, d.Offset, d.Landed)
		}
		if d.Landed != d.Offset {
			copy(want[d.Landed:], block('b'))
		}
		live, err := os.ReadFile(path)
		must(err)
		_, err = fs.PowerFail(All, random)
		must(errors.Join(err, fs.Remount()))
		durable, err := os.ReadFile(path)
		must(err)
		if !bytes.Equal(live, want) || !bytes.Equal(durable, want) {
			t.Errorf("%s: the file has the runs %q, and %q after a power failure; want %q", name, slices.Compact(live), slices.Compact(durable), slices.Compact(want))
		}
	}
}
